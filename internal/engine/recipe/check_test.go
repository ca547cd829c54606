package recipe

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
)

func TestMisspeltPropertyGetsASuggestion(t *testing.T) {
	s, err := schema.Compile([]byte(`{"type":"object","properties":{"instances":{"type":"integer"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	for parameter, want := range map[string]string{"instanses": `did you mean the property "instances"`, "color": "refused"} {
		r := request()
		r.Schema, r.Properties = s, map[string]any{"recipe": map[string]any{"parameters": map[string]any{parameter: 2}}}
		_, err := engine(&fakeDriver{err: core.Errorf(core.CodeRecipeInvalid, "refused")}).Execute(t.Context(), r)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", parameter, err, want)
		}
	}
}
