package template

import (
	"fmt"
	"strings"
	"testing"
)

// This test covers the deletedResources features that stacks use: ordering, identifiers, control plane
// resources and detaching.
func TestDeletedResourcesSupportOrderingAndDetaching(t *testing.T) {
	const id = "/planes/Kubernetes/import.namespace/default/type/core%2FConfigMap/properties.metadata.name/"
	entry := func(name, more string) string { return `{"import":"k8s","id":"` + id + name + `"` + more + `}` }
	const cache = "/planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/cache"
	p, err := planOf(t, fmt.Sprintf(deletionTemplate, "", "", strings.Join([]string{
		entry("a", `,"apiVersion":"v1","dependsOn":["`+id+`b","k8s`+id+`C","`+cache+`"]`),
		entry("b", `,"unmanage":"detach","identifiers":{"x":1}`),
		entry("C", ""),
		`{"id":"` + cache + `","apiVersion":"2023-10-01-preview","dependsOn":["k8s` + id + `b"]}`,
	}, ",")), Options{})
	if err != nil {
		t.Fatal(err)
	}
	a, b, c, r := p.Deleted[0], p.Deleted[1], p.Deleted[2], p.Deleted[3]
	if len(a.DependsOn) != 3 || a.DependsOn[0] != b || a.DependsOn[1] != c || a.DependsOn[2] != r || len(r.DependsOn) != 1 ||
		r.DependsOn[0] != b {
		t.Errorf("got dependencies %v and %v, want [b C cache] and [b]", a.DependsOn, r.DependsOn)
	}
	if a.Detach || !b.Detach || b.Identifiers["x"] != int64(1) || a.APIVersion != "v1" {
		t.Errorf("got a = %+v, b = %+v; want a deleted at v1 and b detached with identifier x = 1", a, b)
	}
	if r.Extension != nil || r.Resource.Name() != "cache" || r.Type != "Applications.Datastores/redisCaches" ||
		r.APIVersion != "2023-10-01-preview" || r.Text() != cache {
		t.Errorf("got %+v, want the control plane resource %s at 2023-10-01-preview", r, cache)
	}
	for name, c := range map[string]struct{ text, want string }{
		"unknown dependency":    {entry("a", `,"dependsOn":["`+id+`x"]`), "is not in deletedResources"},
		"dependsOn is a string": {entry("a", `,"dependsOn":"b"`), "dependsOn must be an array"},
		"unmanage":              {entry("a", `,"unmanage":"keep"`), "unmanage must be delete or detach"},
		"unknown field":         {entry("a", `,"uid":"x"`), `has no field "uid"`},
		"no import":             {`{"id":"` + id + `a"}`, "set import for a resource of an extension"},
		"twice":                 {`{"id":"` + cache + `"},{"id":"` + strings.ToLower(cache) + `"}`, "appears twice"},
		"not an object":         {entry("a", `,"identifiers":"x"`), "identifiers must be an object"},
		"identity is an array":  {entry("a", `,"identity":[]`), "the identity must be an object"},
	} {
		_, err := planOf(t, fmt.Sprintf(deletionTemplate, "", "", c.text), Options{})
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "(line ") {
			t.Errorf("%s: got %v, want %q with a position", name, err, c.want)
		}
	}
}
