//go:build integration

package project_test

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// checkTopology checks the nodes of the ready service "reports" of a project. isStored reports whether the store has an edge.
func (h *harness) checkTopology(project string, isStored func(from, to string) bool) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), wait.Timeout)
	defer cancel()
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, h.url+arm.TopologyPath, nil)
	r.Header.Set("Authorization", "Bearer "+h.tokens["root"])
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		h.t.Fatal(err)
	}
	defer resp.Body.Close()
	var snapshot arm.TopologyEvent
	if err := json.NewDecoder(resp.Body).Decode(&snapshot); err != nil {
		h.t.Fatal(err)
	}
	want := map[string]struct {
		layer, detail string
		edges         int
	}{
		"services/reports":                         {arm.LayerWorkload, "1/1 instances", 2},
		"buckets/reports":                          {arm.LayerResource, "", 2},
		"credentials/reports":                      {arm.LayerCredential, "generation 1", 2},
		"CloudResource/reports-bucket":             {arm.LayerCloudRequest, "", 0},
		"CloudResource/reports-storage-credential": {arm.LayerCloudRequest, "", 0},
		"Secret/reports-cloud-storage":             {arm.LayerObject, "not watched", 0},
	}
	for _, n := range snapshot.Nodes {
		name := n.Type[strings.LastIndexByte(n.Type, '/')+1:] + "/" + n.Name
		w, ok := want[name]
		if !ok || n.Group != "ankka-"+project {
			continue
		}
		delete(want, name)
		if n.Layer != w.layer || n.Detail != w.detail || len(n.Edges) != w.edges ||
			w.layer != arm.LayerCloudRequest && n.Health != arm.HealthReady {
			h.t.Errorf("the topology has %+v, want it ready with %+v", n, w)
		}
		for _, e := range n.Edges {
			if !isStored(n.ID, e.To) {
				h.t.Errorf("the topology has an edge from %s to %s, which the graph lacks", n.ID, e.To)
			}
		}
	}
	if len(want) > 0 {
		h.t.Errorf("the topology lacks %v", want)
	}
}
