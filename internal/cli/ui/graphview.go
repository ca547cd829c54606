package ui

import (
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
)

// GraphOptions say which graph a command shows, and how.
type GraphOptions struct {
	Root         core.ID
	HealthInData bool
}

// ShowsHealth reports whether the terminal's format includes the health that the server reports, and with it the found edges.
func (o GraphOptions) ShowsHealth(term *Terminal) bool { return !term.PrintsData() || o.HealthInData }

// View returns the view of a graph's nodes in the terminal's format.
func (o GraphOptions) View(term *Terminal, nodes []arm.GraphResource) View {
	v := View{Data: arm.Graph{Resources: OrEmpty(nodes)}, Watch: WatchHints{Graph: &o}}
	if !o.ShowsHealth(term) {
		for i := range nodes {
			nodes[i].Health, nodes[i].HealthReason = "", ""
		}
	}
	if !term.PrintsData() {
		v.Text = graph.Format(term.Output, o.Root, nodes)
	}
	return v
}
