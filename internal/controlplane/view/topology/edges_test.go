package topology

import (
	"slices"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestNameResolvesInTheNamespaceWhileHealthFollowsItOnlyInTheGroup(t *testing.T) {
	container := func(group, name, namespace string, state core.State) stored {
		return stored{Resource: core.Resource{
			ID: core.GroupID(group).Resource("Applications.Core/containers", name), State: state,
			Owner: core.Owner{Cluster: core.LocalCluster, Namespace: namespace, Kind: "Deployment", Name: name},
		}}
	}
	web := container("shop", "web", "shop", core.StateSucceeded)
	web.Properties = []byte(`{"connections":{"a":{"source":"http://api"},"l":{"source":"workload://ledger.bank"}}}`)
	api, ledger := container("blog", "api", "shop", core.StateFailed), container("shop", "ledger", "bank", core.StateFailed)

	b := newBench(0)
	for _, s := range []stored{web, api, ledger} {
		b.put(s)
	}
	b.publish(b.stopped)

	toAPI := arm.TopologyEdge{To: api.ID.String(), Kind: string(core.EdgeConnection), Name: "a"}
	toLedger := arm.TopologyEdge{To: ledger.ID.String(), Kind: string(core.EdgeConnection), Name: "l"}
	readsNothing := func(core.ID) bool { return false }
	for name, c := range map[string]struct {
		rights rights
		want   []arm.TopologyEdge
	}{
		"a reader of the plane":        {rights{plane: true}, []arm.TopologyEdge{toAPI, toLedger}},
		"a reader of its group":        {readerOfShop, []arm.TopologyEdge{toLedger}},
		"a reader of only the targets": {rights{mayRead: func(id core.ID) bool { return !id.Equal(web.ID) }}, nil},
		"a GraphReader, without labels": {
			rights{graph: true, mayRead: readsNothing}, []arm.TopologyEdge{{To: toAPI.To, Kind: toAPI.Kind}, {To: toLedger.To, Kind: toLedger.Kind}},
		},
	} {
		if got := c.rights.derivedEdges(b.nodes[web.ID.Key()], false).edges; !slices.Equal(got, c.want) {
			t.Errorf("%s sees %v, want %v", name, got, c.want)
		}
	}
	if h := b.nodes[web.ID.Key()].overall; h.Value == arm.HealthDegraded {
		t.Errorf("got %+v, want no effect of either target", h)
	}

	b.put(container("shop", "api", "other", core.StateFailed))
	b.publish(b.stopped)
	if h := b.nodes[web.ID.Key()].overall; h.Value != arm.HealthDegraded {
		t.Errorf("got %+v, want Degraded by the container of that name in its group", h)
	}
}
