package confine

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
)

func TestNamespaceOfAnApplicationIsClosedToOtherGroups(t *testing.T) {
	for name, c := range map[string]struct {
		// holder is the group of an application that names the namespace shop, and granted is the namespace's annotation.
		holder, granted, group string
		implicit, allowed      bool
	}{
		"the group of the same name":          {holder: "shop", group: "shop", allowed: true},
		"a granted group":                     {holder: "team", granted: "team", group: "team", allowed: true},
		"a second granted group":              {holder: "shop", granted: "shop,blog", group: "blog", allowed: true},
		"another group":                       {holder: "shop", group: "blog"},
		"an application without a grant":      {holder: "blog", group: "blog"},
		"a group beside one without a grant":  {holder: "blog", group: "team", allowed: true},
		"a namespace without an application":  {group: "blog", allowed: true},
		"the application of a chart's object": {holder: "shop", implicit: true, group: "blog", allowed: true},
	} {
		w := newWorld(t)
		w.must(w.write("root", platformEnvironment, `{"compute":{"kind":"kubernetes","namespace":"platform"},"allowedNamespaces":["shop"]}`))
		if c.holder != "" {
			id := core.GroupID(c.holder).Resource(application.TypeApplicationNext, "a")
			w.rows[id.Key()] = core.Resource{
				ID: id, Environment: platformEnvironment, Implicit: c.implicit,
				Properties: []byte(`{"extensions":[{"kind":"kubernetesNamespace","namespace":"shop"}]}`),
			}
		}
		rights, err := w.policy.ForRecipe(t.Context(), authority.Subject{
			Resource:    core.Resource{ID: core.GroupID(c.group).Resource(thing.Type(), "x"), Environment: platformEnvironment},
			Environment: w.rows[platformEnvironment.Key()], Confined: true,
		})
		w.must(err)
		for namespace, want := range map[string]bool{"shop": c.allowed, "platform": true} {
			access := extension.Access{Cluster: "local", Kind: "ConfigMap", Namespace: namespace, Name: "a"}
			access.Lookup = func(_ context.Context, resource, _, _ string) (*extension.Metadata, error) {
				if resource != "namespaces" || c.granted == "" {
					return nil, nil
				}
				return &extension.Metadata{Annotations: map[string]string{GroupsAnnotation: c.granted}}, nil
			}
			if err := extension.Check(t.Context(), rights.Guard, access); (err == nil) != want {
				t.Errorf("%s, in namespace %s: got %v, want allowed: %t", name, namespace, err, want)
			}
		}
	}
}
