package application

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

func TestOnlyAnExplicitValueChangesKeepData(t *testing.T) {
	const on, off = `{"recovery":{"keepData":true}}`, `{"recovery":{"keepData":false}}`
	for name, c := range map[string]struct {
		installation          bool
		stored, written, want string
	}{
		"new":                        {false, "", `{}`, `{}`},
		"new, with the chart value":  {true, "", `{}`, on},
		"new, and says otherwise":    {true, "", off, off},
		"older than the chart value": {true, `{}`, `{}`, `{}`},
		"without recovery":           {false, on, `{}`, on},
		"with null":                  {false, on, `{"recovery":{"keepData":null}}`, on},
		"with another setting":       {false, on, `{"recovery":{"window":"1d"}}`, `{"recovery":{"keepData":true,"window":"1d"}}`},
		"ended":                      {true, on, off, off},
		"ended earlier":              {true, off, `{}`, `{}`},
	} {
		var w resource.Revision
		w.Properties, _ = jsonvalue.Decode([]byte(c.written))
		if c.stored != "" {
			w.Stored = core.Resource{ID: core.GroupID("g").Resource(TypeEnvironment, "e"), Properties: []byte(c.stored)}
		}

		_, err := (&Rules{KeepData: c.installation}).reviewEnvironment(t.Context(), w)
		if got, _ := jsonvalue.Encode(w.Properties); err != nil || string(got) != c.want {
			t.Errorf("%s: got %s and %v, want %s", name, got, err, c.want)
		}
	}
}
