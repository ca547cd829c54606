package radius

import (
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/api/radapp"
)

func TestOnlyAStatusOfRadiusCountsAsProvisioned(t *testing.T) {
	for name, c := range map[string]struct {
		status string
		want   bool
	}{
		"new":                         {`{}`, false},
		"Radius, without environment": {`{"observedGeneration":1,"secret":{}}`, false},
		"Radius, ready":               {`{"scope":"s","resource":"r","phrase":"Ready"}`, true},
		"Radius, running or failed":   {`{"scope":"s"}`, true},
		"Radius, already reported":    {`{"scope":"s","conditions":[{"type":"Ready","reason":"ProvisionedByRadius"}]}`, true},
		"Radial, before its request":  {`{"scope":"s","conditions":[{"type":"Ready","reason":"ResourceTypeNotFound"}]}`, false},
		"Radial, without its pairing": {`{"scope":"s","resource":"r","conditions":[{"type":"Ready","reason":"Ready"}]}`, false},
		"Radial, without conditions":  {`{"scope":"s","resource":"r","pairing":{"requested":"r"}}`, false},
	} {
		var r radapp.Recipe
		if err := json.Unmarshal([]byte(c.status), &r.Status); err != nil {
			t.Fatal(err)
		}
		if got := Provisioned(&r); got != c.want {
			t.Errorf("%s: provisioned by Radius = %t, want %t", name, got, c.want)
		}
	}
}
