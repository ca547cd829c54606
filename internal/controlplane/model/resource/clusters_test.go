package resource

import (
	"context"
	"errors"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
)

// inventories is a store that has only outputs, by the name of their resource.
type inventories struct {
	Store
	of map[string][]core.Output
}

func (s inventories) Outputs(_ context.Context, id core.ID) ([]core.Output, error) {
	return s.of[id.Name()], nil
}

func TestOnlyNewResourcesGetAHomeThatTheirWorkloadsReach(t *testing.T) {
	types := manifest.NewRegistry(manifest.Builtin()...)
	group, shop := core.GroupID("g"), core.Namespace{Cluster: "east", Name: "shop"}
	cache, queue := group.Resource("Radius.Data/redisCaches", "cache"), group.Resource("Radius.Data/redisCaches", "queue")
	web := group.Resource("Radius.Compute/containers", "web")
	admits := func(_ core.Resource, n core.Namespace) error {
		if n.Name != shop.Name {
			return errors.New("it is not allowed")
		}
		return nil
	}

	for name, c := range map[string]struct {
		// central has objects in the server's cluster.
		written, central core.ID
		connects         bool
		cluster          string
		requester, want  core.Namespace
	}{
		"a new resource":                        {written: cache, requester: shop, want: shop},
		"an environment in another member":      {written: cache, cluster: "west", requester: shop, want: shop},
		"an environment in the same member":     {written: cache, cluster: "east", requester: shop},
		"a template in the server's cluster":    {written: cache, cluster: "east", requester: core.Namespace{Cluster: "local", Name: "shop"}},
		"a namespace that is not allowed":       {written: cache, requester: core.Namespace{Cluster: "east", Name: "other"}},
		"a person":                              {written: cache},
		"an existing resource":                  {written: cache, central: cache, requester: shop},
		"beside an existing database":           {written: cache, central: queue, requester: shop, want: shop},
		"connected to an existing database":     {written: cache, central: queue, connects: true, requester: shop},
		"beside an existing container":          {written: cache, central: web, requester: shop},
		"a container beside an existing server": {written: web, central: cache, requester: shop},
	} {
		stored := inventories{of: map[string][]core.Output{"stack": {{ID: cache}, {ID: queue}, {ID: web}}}}
		stored.of[c.central.Name()] = []core.Output{{ID: core.KubernetesID("local", "production", "", "Service", "s"), Managed: true}}
		p := &Provider{Options: Options{Store: stored, Types: types, Admits: admits}}
		tv, err := types.Default(c.written.Type())
		if err != nil {
			t.Fatal(err)
		}

		requester := Requester{c.requester, group.Resource("Microsoft.Resources/deploymentStacks", "stack")}
		w := p.newWrite(c.written, tv, Request{requester: requester}, core.VerbPut)
		w.subject.Placement.StoredEnvironment = core.Resource{
			ID:         group.Resource("Applications.Core/environments", "production"),
			Properties: []byte(`{"compute":{"kind":"kubernetes","namespace":"production","cluster":"` + c.cluster + `"}}`),
		}
		if c.connects {
			w.Write.Edges = []core.Edge{{To: c.central}}
		}

		if home, err := w.chooseHome(t.Context()); home != c.want || err != nil {
			t.Errorf("%s: got the home %+v and error %v, want %+v", name, home, err, c.want)
		}
	}
}

func TestResourceInAnotherClusterThanItsTemplateWarns(t *testing.T) {
	p := &Provider{Options: Options{NamespaceNamed: func(author string) (core.Namespace, bool) {
		return core.Namespace{Cluster: "east", Name: "shop"}, author == "template"
	}}}
	for _, c := range []struct {
		author, location string
		warns            bool
	}{{"template", "local/production", true}, {"template", "east/production", false}, {"person", "local/production", false}} {
		r := core.Resource{SystemData: core.SystemData{LastModifiedBy: c.author}}
		if warning := p.misplacement(r, Status{Inputs: &Inputs{Location: c.location}}); (warning != "") != c.warns {
			t.Errorf("%+v: got the warning %q", c, warning)
		}
	}
}
