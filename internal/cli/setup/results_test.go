package setup

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestRegisteringAChartAgainKeepsItsResults(t *testing.T) {
	const registered = `{"host":"a","secrets":{"key":"b","sealed":null}}`
	for name, c := range map[string]struct{ kind, given, unset, want string }{
		"no results":           {"helm", `null`, "", registered},
		"one more":             {"helm", `{"port":1}`, "", `{"host":"a","port":1,"secrets":{"key":"b","sealed":null}}`},
		"a value turns secret": {"helm", `{"secrets":{"host":"c"}}`, "", `{"secrets":{"host":"c","key":"b","sealed":null}}`},
		"some are unset":       {"helm", `null`, "secrets.key sealed", `{"host":"a"}`},
		"all are unset":        {"helm", `null`, "*", `null`},
		"all are replaced":     {"helm", `{"port":1}`, "*", `{"port":1}`},
		"another kind":         {"terraform", `null`, "", `null`},
	} {
		env := &arm.Resource{Properties: map[string]any{}}
		register := func(kind, outputs string, unset ...string) {
			r := Registration{ResourceType: "A.B/c", Name: "default", Template: Template{Kind: kind}, UnsetResults: unset}
			if err := json.Unmarshal([]byte(outputs), &r.Outputs); err != nil {
				t.Fatal(err)
			}
			Register(env, r, true)
		}
		register("helm", registered)
		register(c.kind, c.given, strings.Fields(c.unset)...)

		got, _ := json.Marshal(Object(Object(Object(env.Properties, "recipes"), "A.B/c"), "default")["outputs"])
		if string(got) != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
