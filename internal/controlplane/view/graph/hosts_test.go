package graph

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func TestURLBecomesEdgeOnlyIfHostIsContainer(t *testing.T) {
	api := scope.Resource("Applications.Core/containers", "Api")
	edge := scope.Resource("Applications.Core/gateways", "edge")
	twin := core.GroupID("other").Resource("Applications.Core/containers", "twin")
	properties := func(text string) json.RawMessage { return json.RawMessage(text) }
	g := storeGraph([]store.Node{
		{ID: api.String()},
		{ID: edge.String(),
			Properties: properties(`{"routes":[{"destination":"http://web"},{"destination":"http://api:8080"},
				{"destination":"https://example.com"}]}`)},
		{ID: twin.String()}, {ID: scope.Resource("Applications.Core/containers", "twin").String()},
		{ID: web.String(),
			Properties: properties(`{"connections":{"a":{"source":"http://api:8080/v1"},
				"b":{"source":"http://db.example:5432"},"t":{"source":"http://twin"},"w":{"source":"http://web"},
			"s":{"source":"redis://user:needle@cache"},"bad":{"source":"://"}}}`)},
		{ID: cache.String(), Properties: properties(`{"connections":["http://api"]}`)},
	}, nil, nil)
	got := map[string][]wire.GraphConnection{}
	for _, r := range build(t, g, app).Resources {
		if len(r.Connections) > 0 {
			got[r.Name] = r.Connections
		}
	}
	want := map[string][]wire.GraphConnection{
		"web": {
			{ID: api.String(), Direction: "Outbound", Kind: "Connection", Name: "a"},
			{ID: scope.Resource("Applications.Core/containers", "twin").String(), Direction: "Outbound", Kind: "Connection", Name: "t"},
			{ID: edge.String(), Direction: "Inbound", Kind: "Connection"},
		},
		"twin": {{ID: web.String(), Direction: "Inbound", Kind: "Connection", Name: "t"}},
		"edge": {
			{ID: api.String(), Direction: "Outbound", Kind: "Connection"},
			{ID: web.String(), Direction: "Outbound", Kind: "Connection"},
		},
		"Api": {
			{ID: edge.String(), Direction: "Inbound", Kind: "Connection"},
			{ID: web.String(), Direction: "Inbound", Kind: "Connection", Name: "a"},
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestURLsOfInstallationResolveWithinTheirGroup(t *testing.T) {
	container := func(group, name string) string { return core.GroupID(group).Resource(web.Type(), name).String() }
	nodes := []store.Node{{ID: container("a", "api")}, {ID: container("B", "api")}, {ID: container("c", "db")}}
	for _, group := range []string{"a", "b"} {
		nodes = append(nodes, store.Node{
			ID: container(group, "web"), Properties: json.RawMessage(`{"routes":[{"destination":"http://api"},{"destination":"tcp://db"}]}`),
		})
	}
	var got [][2]string
	for _, n := range build(t, storeGraph(nodes, nil, nil), core.ID{Plane: scope.Plane}).Resources {
		for _, c := range n.Connections {
			if c.Direction == Outbound {
				got = append(got, [2]string{n.ID, c.ID})
			}
		}
	}
	want := [][2]string{{container("a", "web"), container("a", "api")}, {container("b", "web"), container("B", "api")}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("edges (-want +got):\n%s", diff)
	}
}

func TestNameResolvesInTheNamespaceThenTheGroupThenTheApplication(t *testing.T) {
	// A container is written as GROUP/NAME, and then its cluster, namespace and application, or a hyphen for none.
	node := func(text string) store.Node {
		f := strings.Fields(strings.ReplaceAll(text, "/", " ") + " - - -")
		n := store.Node{ID: core.GroupID(f[0]).Resource(web.Type(), f[1]).String()}
		if f[2] != "-" {
			n.Namespace = core.Namespace{Cluster: f[2], Name: f[3]}
		}
		n.Application = strings.Trim(f[4], "-")
		return n
	}

	for name, c := range map[string]struct {
		url, want string
		others    []string
	}{
		"namesake of another team":     {"http://api", "a/api", []string{"a/api local shop", "b/api local bank"}},
		"namespace before group":       {"http://api", "b/api", []string{"a/api local bank", "b/api local shop"}},
		"namespace of another cluster": {"http://api", "", []string{"b/api east shop"}},
		"ambiguous namespace":          {"http://api", "a/api", []string{"a/api local shop", "b/api local shop"}},
		"hidden namesake":              {"http://api", "b/api", []string{"hidden/api local shop", "b/api local shop"}},
		"group before application":     {"http://api", "a/api", []string{"a/api", "b/api - - app"}},
		"application":                  {"http://api", "b/api", []string{"b/api - - app", "c/api - - other"}},
		"only another team has it":     {"http://api", "", []string{"b/api local bank"}},
		"qualified":                    {"workload://api.bank", "b/api", []string{"a/api local shop", "b/api local bank", "c/api east bank"}},
		"qualified and hidden":         {"workload://api.bank", "", []string{"a/api local shop", "hidden/api local bank"}},
	} {
		source := node("a/web local shop app")
		source.Properties = json.RawMessage(`{"connections":{"c":{"source":"` + c.url + `"}}}`)
		g := store.Graph{Nodes: []store.Node{source}}
		for _, other := range c.others {
			g.Nodes = append(g.Nodes, node(other))
		}

		var got, want string
		err := Each(g, app, func(id string) bool { return groupOf(id) != "hidden" }, func(n wire.GraphResource) error {
			if n.ID == source.ID && len(n.Connections) > 0 {
				got = n.Connections[0].ID
			}
			return nil
		})
		if c.want != "" {
			want = node(c.want).ID
		}
		if err != nil || got != want {
			t.Errorf("%s: got an edge to %q (error: %v), want %q", name, got, err, want)
		}
	}
}
