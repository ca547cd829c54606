package recipe

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestKindOfARecipeDecidesHowItsParametersAreRead(t *testing.T) {
	set := []string{"image.tag=16.10", "user=null", "auth.pin=null"}
	for _, c := range []struct {
		kind  string
		files []string
		want  string
	}{
		{"helm", []string{"-"}, `{"auth":{"pin":null},"image":{"name":"db","tag":"16.10"},"user":"[null]"}`},
		{"template", nil, `{"auth":{"pin":null},"image":{"tag":16.10},"user":null}`},
		{"terraform", []string{"-"}, "--values is for Helm charts"},
	} {
		flags := parameterFlags{files: c.files, assignments: set}
		parameters, err := flags.apply(c.kind, map[string]any{}, strings.NewReader("image: {name: db, tag: old}"))
		if got, _ := json.Marshal(parameters); err == nil && string(got) != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %s and the error %v, want %s", c.kind, got, err, c.want)
		}
	}
}
