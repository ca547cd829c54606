package graph

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// diagram is the content that Mermaid and DOT share. Boxes are identified by number, so that users' text appears
// only in labels.
type diagram struct {
	// groups holds the boxes by resource group. The key "" is for the boxes outside any group.
	groups map[string][]box
	arrows []arrow
	colors map[string]string
}

type box struct {
	number             int
	name, kind, health string
}

type arrow struct {
	from, to int
	label    string
	// dashed marks a found edge.
	dashed bool
}

// sharedClass takes the place of health for the box of shared settings.
const sharedClass = "Shared"

var healthColors = map[string]string{
	arm.HealthReady: "#d3f0d8", arm.HealthProgressing: "#d6e8fb", arm.HealthDegraded: "#fdeab8",
	arm.HealthFailed: "#f9cfcf", arm.HealthUnknown: "#e8e8e8",
}

// These labels take the place of health in the graph of a template, and in its comparison with the deployed graph.
const (
	Planned   = "Planned"
	Existing  = "Existing"
	Added     = "Added"
	Removed   = "Removed"
	Modified  = "Modified"
	Unchanged = "Unchanged"
)

var planColors = map[string]string{
	Planned: "#d6e8fb", Existing: "#e8e8e8", Added: "#d3f0d8", Removed: "#f9cfcf", Modified: "#fdeab8", Unchanged: "#e8e8e8",
}

// newDiagram returns a box for each node, for each other target of a connection, and for each of the shared settings.
func newDiagram(nodes []arm.GraphResource) diagram {
	d := diagram{groups: map[string][]box{}, colors: maps.Clone(healthColors)}
	numbers := make(map[string]int, len(nodes))
	add := func(id, owner, health string) int {
		key := strings.ToLower(id)
		if _, exists := numbers[key]; !exists {
			name, kind, err := NameAndType(id)
			if err != nil {
				name = id
			}
			if ownerKind, _, isOwned := strings.Cut(owner, "/"); isOwned && IsContainer(kind) {
				kind = ownerKind
			}
			group, number := groupOf(key), len(numbers)
			d.groups[group], numbers[key] = append(d.groups[group], box{number, name, kind, health}), number
		}
		return numbers[key]
	}
	for _, n := range nodes {
		add(n.ID, n.Owner, healthOf(n))
		if color, ok := planColors[n.Health]; ok {
			d.colors[n.Health] = color
		}
	}

	drawn := map[arrow]bool{}
	for i, n := range nodes {
		for _, c := range n.Connections {
			if c.Direction != Outbound {
				continue
			}
			to := add(c.ID, "", arm.HealthUnknown)
			if c.Shared.IsZero() {
				d.arrows = append(d.arrows, arrow{i, to, c.Name, c.Kind == arm.EdgeFound})
				continue
			}

			settings := d.addSettings(numbers, groupOf(strings.ToLower(n.ID)), c.Shared)
			for _, a := range []arrow{{from: i, to: settings, dashed: true}, {from: settings, to: to, dashed: true}} {
				if !drawn[a] {
					d.arrows, drawn[a] = append(d.arrows, a), true
				}
			}
		}
	}
	return d
}

// addSettings returns the number of the box of shared settings, which it adds to a group unless numbers has it.
func (d diagram) addSettings(numbers map[string]int, group string, s arm.SharedSettings) int {
	key := "settings " + s.ID
	if _, exists := numbers[key]; !exists {
		number := len(numbers)
		d.groups[group] = append(d.groups[group], box{number, "settings", cmp.Or(s.Name, "of several workloads"), sharedClass})
		d.colors[sharedClass], numbers[key] = "#ffffff", number
	}
	return numbers[key]
}

// formatMermaid formats nodes as a Mermaid flowchart.
func formatMermaid(nodes []arm.GraphResource) string {
	d := newDiagram(nodes)
	var b strings.Builder
	b.WriteString("flowchart LR\n")
	for i, group := range slices.Sorted(maps.Keys(d.groups)) {
		if group != "" {
			fmt.Fprintf(&b, "  subgraph g%d[\"%s\"]\n", i, mermaidText(group))
		}
		for _, n := range d.groups[group] {
			fmt.Fprintf(&b, "    n%d[\"%s<br>%s<br>%s\"]:::%[4]s\n", n.number, mermaidText(n.name), mermaidText(n.kind), n.health)
		}
		if group != "" {
			b.WriteString("  end\n")
		}
	}
	for _, a := range d.arrows {
		label := ""
		if a.label != "" {
			label = `|"` + mermaidText(a.label) + `"|`
		}
		line := "-->"
		if a.dashed {
			line = "-.->"
		}
		fmt.Fprintf(&b, "  n%d %s%s n%d\n", a.from, line, label, a.to)
	}
	for _, health := range slices.Sorted(maps.Keys(d.colors)) {
		fmt.Fprintf(&b, "  classDef %s fill:%s,color:#000\n", health, d.colors[health])
	}
	return b.String()
}

// formatDOT formats nodes in the language of Graphviz.
func formatDOT(nodes []arm.GraphResource) string {
	d := newDiagram(nodes)
	var b strings.Builder
	b.WriteString("digraph {\n  rankdir=LR\n  node [shape=box, style=filled]\n")
	for i, group := range slices.Sorted(maps.Keys(d.groups)) {
		if group != "" {
			fmt.Fprintf(&b, "  subgraph cluster_%d {\n    label=\"%s\"\n", i, dotText(group))
		}
		for _, n := range d.groups[group] {
			fmt.Fprintf(&b, `    n%d [label="%s\n%s\n%s", fillcolor=%q]`+"\n",
				n.number, dotText(n.name), dotText(n.kind), n.health, d.colors[n.health])
		}
		if group != "" {
			b.WriteString("  }\n")
		}
	}
	for _, a := range d.arrows {
		style := ""
		if a.dashed {
			style = ", style=dashed"
		}
		fmt.Fprintf(&b, "  n%d -> n%d [label=\"%s\"%s]\n", a.from, a.to, dotText(a.label), style)
	}
	return b.String() + "}\n"
}

// maxLabel is the number of characters after which a label is cut, because Graphviz rejects very long strings.
const maxLabel = 256

// labelText shortens text and replaces the characters that cannot be displayed, such as line breaks.
func labelText(text string) string {
	text = core.TruncateRunes(text, maxLabel)
	return strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) {
			return r
		}
		return unicode.ReplacementChar
	}, text)
}

var dotEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `&`, `&amp;`)

func dotText(text string) string { return dotEscaper.Replace(labelText(text)) }

// mermaidText escapes a label. Mermaid interprets HTML, Markdown and some statements even between quotes, so only
// letters, digits and the separators that cannot start a list or a link are written literally.
func mermaidText(text string) string {
	text = labelText(text)
	var b strings.Builder
	for i, r := range text {
		separator := strings.ContainsRune("./-", r) && i > 0 && i < len(text)-1 && !strings.EqualFold(text[max(0, i-3):i], "www")
		if separator || unicode.IsLetter(r) || unicode.IsDigit(r) {
			b.WriteRune(r)
		} else {
			fmt.Fprintf(&b, "#%d;", r)
		}
	}
	return b.String()
}
