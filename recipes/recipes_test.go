package recipes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/template"
)

// Each recipe must parse, plan with only the context parameter, and have object names that are known before
// deployment.
func TestLocalRecipesPlanWithDefaults(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range Local() {
		if !r.Storage {
			continue
		}
		key := r.Type + "/" + r.Name
		if seen[key] {
			t.Errorf("%s is listed twice", key)
		}
		seen[key] = true
		tpl, err := template.Parse(r.Template())
		if err != nil {
			t.Errorf("cannot parse %s: %v", r.Dir, err)
			continue
		}
		context := map[string]any{
			"resource":    map[string]any{"id": "/planes/radius/local/resourceGroups/g/providers/" + r.Type + "/Db", "name": "Db", "type": r.Type},
			"application": map[string]any{"id": "", "name": ""},
			"environment": map[string]any{"id": "/e", "name": "e"},
			"runtime":     map[string]any{"kubernetes": map[string]any{"namespace": "ns", "environmentNamespace": "env"}},
		}
		for _, p := range tpl.Parameters() {
			if p.Name != "context" && p.Required {
				t.Errorf("%s: the parameter %q has no default", r.Dir, p.Name)
			}
			if !strings.Contains(string(p.Definition), `"description"`) {
				t.Errorf("%s: the parameter %q has no description", r.Dir, p.Name)
			}
		}
		plan, err := tpl.Plan(template.Options{Parameters: map[string]any{"context": context}, NewGUID: func() string { return "guid" }})
		if err != nil {
			t.Errorf("cannot plan %s: %v", r.Dir, err)
			continue
		}
		for _, res := range plan.Resources {
			props, unknown, err := plan.Known(res)
			if err != nil || len(unknown) > 0 {
				t.Errorf("%s: %s is not known before the deployment: %v, %v", r.Dir, res.Symbol, unknown, err)
				continue
			}
			if name := props["metadata"].(map[string]any)["name"]; name != plan.Resources[0].Symbol && !strings.Contains(name.(string), "-") {
				t.Errorf("%s: %s has the name %v, want a generated name", r.Dir, res.Symbol, name)
			}
		}
	}
}

// By default the kubelet makes a volume's files group-writable at every mount, and RabbitMQ refuses such a cookie.
// Without a volume the field stays unset, because a changed pod template would cost a running server its data.
func TestPersistentVolumesKeepTheirFileModes(t *testing.T) {
	context := map[string]any{
		"resource": map[string]any{"id": "/db"}, "runtime": map[string]any{"kubernetes": map[string]any{"namespace": "ns"}},
	}
	for _, r := range Local() {
		if !r.Storage {
			continue
		}
		if r.Dir == "redis" {
			continue
		}
		tpl, err := template.Parse(r.Template())
		if err != nil {
			t.Fatal(err)
		}
		for storage, want := range map[string]bool{"": false, "1Gi": true} {
			plan, err := tpl.Plan(template.Options{Parameters: map[string]any{"context": context, "storage": storage, "generated": "p"}})
			if err != nil {
				t.Fatal(err)
			}
			objects := ""
			for _, res := range plan.Resources {
				objects += fmt.Sprint(plan.Known(res))
			}
			if strings.Contains(objects, "fsGroupChangePolicy:OnRootMismatch") != want {
				t.Errorf("%s with storage %q: got %s, want fsGroupChangePolicy set exactly if there is storage", r.Dir, storage, objects)
			}
		}
	}
}
