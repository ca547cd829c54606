package appgraph

import (
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
)

var signs = map[string]string{graph.Added: "+", graph.Removed: "-", graph.Modified: "~", graph.Unchanged: "="}

// FormatDiff returns the result of [Declared.Diff] in the format "mermaid" or "dot", or else as text.
func (p *Declared) FormatDiff(format string, changes []Change) string {
	if format != "mermaid" && format != "dot" {
		return diffText(changes)
	}
	nodes := make([]arm.GraphResource, len(changes))
	for i, change := range changes {
		nodes[i] = arm.GraphResource{ID: change.ID, Health: change.Change}
		for _, c := range change.Connections {
			if c.Change != graph.Unchanged {
				c.Name = strings.TrimSpace(c.Name + " " + strings.ToLower(c.Change))
			}
			nodes[i].Connections = append(nodes[i].Connections, c.GraphConnection)
		}
	}
	return graph.Format(format, p.Root(), nodes)
}

func diffText(changes []Change) string {
	var b strings.Builder
	counts := map[string]int{}
	for _, change := range changes {
		counts[change.Change]++
		ui.Layoutf(&b, "%s %s (%s)\n", signs[change.Change], change.Name, change.Type)
		for _, c := range change.Connections {
			if c.Change != graph.Unchanged {
				ui.Layoutf(&b, "    %s %s -> %s\n", signs[c.Change], change.Name, graph.Describe(c.ID))
			}
		}
		for _, path := range change.Properties {
			ui.Layoutf(&b, "    ~ %s\n", path)
		}
	}
	ui.Layoutf(&b, "\n%d added, %d modified, %d removed, %d unchanged.\n",
		counts[graph.Added], counts[graph.Modified], counts[graph.Removed], counts[graph.Unchanged])
	if counts[graph.Removed] > 0 {
		b.WriteString("Removed resources are not in the file. A stack that manages them can delete them; radial deploy does not.\n")
	}
	return b.String()
}
