package walkthrough

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
)

// checkDashboard verifies that the server has the dashboard's page, and follows the stream from which the page draws
// its picture until the whole application is ready in it.
func (w *Walk) checkDashboard(ctx context.Context) error {
	if err := w.radialCommand(ctx, "dashboard", "--no-browser"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, w.radial.URL()+arm.TopologyPath, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	nodes := map[string]arm.TopologyNode{}
	for stream := json.NewDecoder(response.Body); len(w.unreadyLayers(nodes)) > 0; {
		var event arm.TopologyEvent
		if err := stream.Decode(&event); err != nil {
			return fmt.Errorf("the dashboard does not show these layers as ready: %v: %w", w.unreadyLayers(nodes), err)
		}
		if event.Reset {
			clear(nodes)
		}
		for _, id := range event.Removed {
			delete(nodes, strings.ToLower(id))
		}
		for _, node := range event.Nodes {
			nodes[strings.ToLower(node.ID)] = node
		}
	}
	w.reportCheck("the dashboard shows the website, Redis, its recipe and their objects as ready")
	return nil
}

// unreadyLayers returns the layers in which the application has no node, or one that is not ready.
func (w *Walk) unreadyLayers(nodes map[string]arm.TopologyNode) []string {
	return slices.DeleteFunc([]string{arm.LayerWorkload, arm.LayerResource, arm.LayerRecipe, arm.LayerObject}, func(layer string) bool {
		found := false
		for _, node := range nodes {
			if node.Layer == layer && strings.HasSuffix(node.Application, "/"+w.Namespace) {
				if found = true; node.Health != arm.HealthReady {
					return false
				}
			}
		}
		return found
	})
}
