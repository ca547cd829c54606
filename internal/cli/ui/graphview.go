package ui

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
)

// GraphOptions say which graph a command shows, and how.
type GraphOptions struct {
	Root         core.ID
	HealthInData bool
	// Radius selects the text and the fields of Radius' command rad app graph, instead of trees.
	Radius bool
	// Applications, if it is not nil, has the ids of the only applications to show.
	Applications []string
	// Entries has the ids of the nodes where traffic enters, at which the trees begin.
	Entries []string
	// Unresolved has the addresses without a readable target, which the trees are followed by.
	Unresolved []arm.UnresolvedAddress
}

// ShowsTrees reports whether the terminal's format is that of [TreeText].
func (o GraphOptions) ShowsTrees(term *Terminal) bool {
	return !term.PrintsData() && !o.Radius && term.Output != "mermaid" && term.Output != "dot"
}

// ShowsHealth reports whether the terminal's format includes the health that the server reports, and with it the found edges.
func (o GraphOptions) ShowsHealth(term *Terminal) bool { return !term.PrintsData() || o.HealthInData }

// View returns the view of a graph's nodes in the terminal's format.
func (o GraphOptions) View(term *Terminal, nodes []arm.GraphResource) View {
	nodes = slices.DeleteFunc(nodes, o.omits)
	for i := range nodes {
		n := &nodes[i]
		if !o.ShowsHealth(term) {
			n.Health, n.HealthReason = "", ""
		}
	}
	o.Trim(nodes)

	v := View{Data: arm.Graph{Resources: OrEmpty(nodes)}, Watch: WatchHints{Graph: &o}}
	switch {
	case o.ShowsTrees(term):
		v.Text, v.LineColor = TreeText(o.Root, nodes, o.Entries...)+unresolvedText(o.Unresolved), treeColor
	case !term.PrintsData():
		v.Text = graph.Format(term.Output, o.Root, nodes)
	}
	return v
}

// Trim clears the fields of the nodes that Radius' format lacks, if that format is selected.
func (o GraphOptions) Trim(nodes []arm.GraphResource) {
	if !o.Radius {
		return
	}
	for i := range nodes {
		nodes[i].Application, nodes[i].Technology = "", ""
		nodes[i].Namespace, nodes[i].Owner = "", ""
	}
}

func (o GraphOptions) omits(n arm.GraphResource) bool {
	return o.Applications != nil && !slices.ContainsFunc(o.Applications, func(id string) bool {
		return strings.EqualFold(id, n.Application) || strings.EqualFold(id, n.ID)
	})
}
