package graph

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func TestHealthFollowsStatesAndConnections(t *testing.T) {
	id := func(name string) core.ID { return scope.Resource("My.Types/things", name) }
	cases := map[string]struct {
		state          core.State
		uses           []core.ID
		health, reason string
	}{
		"failed":   {core.StateFailed, []core.ID{id("base")}, "Failed", "state is Failed"},
		"canceled": {core.StateCanceled, nil, "Failed", "state is Canceled"},
		"updating": {core.StateUpdating, []core.ID{id("failed")}, "Progressing", "state is Updating"},
		"deleting": {core.StateDeleting, nil, "Progressing", "state is Deleting"},
		"direct":   {"", []core.ID{id("FAILED"), id("cycle"), lost}, "Degraded", "failed (My.Types/things), which is Failed"},
		"cycle":    {"", []core.ID{id("direct"), id("cycle")}, "Degraded", "direct (My.Types/things), which is Degraded"},
		"dangling": {"", []core.ID{lost}, "Unknown", "it uses lost"},
		"base":     {core.StateSucceeded, []core.ID{pod, app, id("updating")}, "Provisioned", ""},
	}
	var stored []store.Node
	var edges []core.Edge
	for name, c := range cases {
		stored = append(stored, store.Node{ID: id(name).String(), State: c.state})
		for _, to := range c.uses {
			edges = append(edges, core.Edge{From: id(name), To: to, Kind: core.EdgeConnection})
		}
	}
	nodes := build(t, storeGraph(stored, edges, nil), app).Resources
	if len(nodes) != len(cases) {
		t.Fatalf("got %d nodes, want %d", len(nodes), len(cases))
	}
	SetHealth(app, nodes)
	for _, n := range nodes {
		if c := cases[n.Name]; n.Health != c.health || !strings.Contains(n.HealthReason, c.reason) {
			t.Errorf("%s is %s (%s), want %s (%s)", n.Name, n.Health, n.HealthReason, c.health, c.reason)
		}
	}
}
