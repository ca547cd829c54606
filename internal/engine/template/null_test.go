package template

import (
	"encoding/json"
	"testing"
)

func TestNullPropertiesOfImportsAreAbsent(t *testing.T) {
	const properties = `{"metadata":{"name":"r","labels":{"a":null}},"written":null,"computed":"[null()]",
		"list":[{"a":"[null()]","b":null},null],"whole":"[json('{a:{b:null}}')]"}`
	for name, c := range map[string]struct{ provider, kind, properties, want string }{
		"a kind of Kubernetes": {"Kubernetes", "core/Service", properties, `{"list":[{}],"metadata":{"labels":{},"name":"r"},"whole":{"a":{}}}`},
		"a custom resource": {"Kubernetes", "example.com/Release", properties,
			`{"list":[{"b":null},null],"metadata":{"labels":{},"name":"r"},"whole":{"a":{}},"written":null}`},
		"another extension": {"Files", "File", properties, `{"list":[{},null],"metadata":{"labels":{},"name":"r"},"whole":{"a":{}}}`},
		"the control plane": {"Radius", "Test.X/things", `{"a":null}`, `{"a":null}`},
		"unknown items keep their positions": {"Kubernetes", "core/Pod", `{"a":[null,"[reference('other').x]"],"b":[null,1],"c":null}`,
			`{"a":[null,null],"b":[1]}`},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := planOf(t, `{"contentVersion":"1","languageVersion":"2.0","imports":{"x":{"provider":"`+c.provider+`","version":"1"}},
				"resources":{"r":{"import":"x","type":"`+c.kind+`@v1","properties":`+c.properties+`},
				"other":{"import":"x","type":"`+c.kind+`@v1","properties":{}}}}`, Options{})
			if err != nil {
				t.Fatal(err)
			}
			props, _, err := p.Known(p.find("r")[0])
			if got, _ := json.Marshal(props); err != nil || string(got) != c.want {
				t.Errorf("got %s, %v; want %s", got, err, c.want)
			}
		})
	}
}
