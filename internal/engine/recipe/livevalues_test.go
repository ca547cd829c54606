package recipe

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

func TestGeneratedValuesAreReadBackOrRefused(t *testing.T) {
	g := Generation{
		Texts: []string{"new-first", "new-other"}, Stored: []string{"stored-one"},
		Derives: func(_ extension.Write, v extension.Value) bool {
			return !InputsOf(map[string]any{"a": "my word"}).Explain(v)
		},
	}
	type values = []extension.Value
	for name, c := range map[string]struct {
		values   values
		readBack string
		refused  bool
	}{
		"a whole key":   {values{{Live: "old", Desired: "new-first"}}, "new-first:old", true},
		"within a text": {values{{Live: "u:old@h", Desired: "u:new-first@h"}}, "new-first:old", true},
		"two in a text": {
			values{{Live: "123456789 abcdefghi", Desired: "new-first new-other"}}, "new-first:123456789 new-other:abcdefghi", true,
		},
		"in another text":       {values{{Live: "u:old@a", Desired: "u:new-first@b"}}, "", true},
		"places that disagree":  {values{{Live: "a", Desired: "new-first"}, {Live: "b", Desired: "new-first"}}, "", true},
		"a text that is in use": {values{{Live: "a", Desired: "new-first"}, {Live: "new-first", Desired: "new-first"}}, "", true},
		"a digest":              {values{{Live: "1f2e", Desired: "9a8b"}}, "", true},
		"a removed key":         {values{{Live: "old"}}, "", true},
		"a new key":             {values{{Desired: "new-first"}}, "", false},
		"a recorded value":      {values{{Live: "old", Desired: "new-first", Recorded: true}}, "", false},
		"a rotation":            {values{{Live: "stored-one", Desired: "new-first"}}, "", false},
		"a parameter":           {values{{Live: "u:old", Desired: "u:my%20word"}}, "", false},
		"only another host":     {values{{Live: "new-first@a", Desired: "new-first@b"}}, "", false},
	} {
		live, w := NewLiveValues(Run{}), extension.Write{Kind: "Secret", Values: c.values}
		_ = live.Check(w)
		if got := fmt.Sprint(live.ReadBack(g)); got != "map["+c.readBack+"]" {
			t.Errorf("%s: read back %s, want %s", name, got, c.readBack)
		}
		if err := g.Refusal(w); (err != nil) != c.refused {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, c.refused)
		}
	}
}

func TestOnlyANewPasswordForAnExistingClaimIsWarnedOf(t *testing.T) {
	claim := core.KubernetesID("local", "n", "", "PersistentVolumeClaim", "data-db-0")
	g := Generation{Texts: []string{"generated", "recovered"}, Stored: []string{"recovered"}}
	for name, c := range map[string]struct {
		value           extension.Value
		newClaim, warns bool
	}{
		"a new password":       {value: extension.Value{Desired: "generated"}, warns: true},
		"a claim of the run":   {value: extension.Value{Desired: "generated"}, newClaim: true},
		"a recovered password": {value: extension.Value{Desired: "recovered"}},
		"a kept password":      {value: extension.Value{Live: "generated", Desired: "generated"}},
		"a given password":     {value: extension.Value{Desired: "given"}},
	} {
		live := NewLiveValues(Run{})
		_ = live.Check(extension.Write{Values: []extension.Value{c.value}, Claims: []core.ID{claim}})
		_ = live.Check(extension.Write{Object: claim, New: c.newClaim})
		if got := live.Warning(g); strings.Contains(got, "data-db-0") != c.warns {
			t.Errorf("%s: got %q, want a warning: %t", name, got, c.warns)
		}
	}
}
