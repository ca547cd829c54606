package graph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Format returns the nodes of root, whose health must be set, in the format "mermaid" or "dot", or else as text.
func Format(format string, root core.ID, nodes []arm.GraphResource) string {
	switch format {
	case "mermaid":
		return formatMermaid(nodes)
	case "dot":
		return formatDOT(nodes)
	}
	switch kind := strings.ToLower(root.Type()); {
	case strings.HasSuffix(kind, "/applications"):
		return formatText("application: "+root.Name(), nodes, false)
	case strings.HasSuffix(kind, "/environments"):
		return formatText("environment: "+root.Name(), nodes, true)
	case root.Group() != "":
		return formatText("resource group: "+root.Group(), nodes, true)
	}
	return formatText("the installation", nodes, true)
}

// formatText lists containers first, and sorts resources by type and name. Unless detailed is set, it omits
// resource groups and the health Provisioned.
func formatText(title string, nodes []arm.GraphResource, detailed bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Displaying %s\n\n", title)
	if len(nodes) == 0 {
		return b.String() + "(empty)\n"
	}
	resources := slices.Clone(nodes)
	slices.SortStableFunc(resources, func(a, b arm.GraphResource) int {
		return cmp.Or(cmp.Compare(graphRank(a), graphRank(b)), cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	for i, r := range resources {
		if i > 0 {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "Name: %s (%s)%s\n", r.Name, r.Type, stateSuffix(r.ProvisioningState))
		if detailed {
			fmt.Fprintf(&b, "Group: %s\n", cmp.Or(groupOf(r.ID), "(none)"))
		}
		if r.HealthReason != "" {
			fmt.Fprintf(&b, "Health: %s: %s\n", r.Health, r.HealthReason)
		} else if detailed {
			fmt.Fprintf(&b, "Health: %s\n", r.Health)
		}
		b.WriteString(section("Connections", connectionLines(r, detailed)))
		var outputs []string
		for _, o := range r.OutputResources {
			outputs = append(outputs, fmt.Sprintf("%s (%s)%s", o.Name, o.Type, clusterSuffix(o.ID)))
		}
		slices.Sort(outputs)
		b.WriteString(section("Resources", outputs))
	}
	return b.String()
}

// clusterSuffix names the cluster of a Kubernetes object. It returns "" for the local cluster and for other
// ids.
func clusterSuffix(id string) string {
	p, err := core.ParseID(id)
	if err != nil || !strings.EqualFold(p.Plane.Type, "kubernetes") || strings.EqualFold(p.Plane.Name, core.LocalCluster) {
		return ""
	}
	return " in cluster " + p.Plane.Name
}

func graphRank(r arm.GraphResource) int {
	if _, short, _ := strings.Cut(r.Type, "/"); strings.EqualFold(short, "containers") {
		return 0
	}
	return 1
}

// stateSuffix formats any provisioning state other than Succeeded.
func stateSuffix(s string) string {
	if s == "" || s == string(core.StateSucceeded) {
		return ""
	}
	return " [" + s + "]"
}

// connectionLines lists a resource's outbound connections, followed by its inbound connections.
func connectionLines(r arm.GraphResource, withGroups bool) []string {
	var uses, used []string
	for _, c := range r.Connections {
		other := Describe(c.ID)
		if withGroups {
			other += groupSuffix(c.ID, r.ID)
		}
		if c.Direction == Inbound {
			used = append(used, fmt.Sprintf("%s -> %s", other, r.Name))
		} else {
			uses = append(uses, fmt.Sprintf("%s -> %s", r.Name, other))
		}
	}
	slices.Sort(uses)
	slices.Sort(used)
	return append(uses, used...)
}

// groupSuffix names the resource group of id if it differs from that of the resource from.
func groupSuffix(id, from string) string {
	if group := groupOf(id); group != "" && !strings.EqualFold(group, groupOf(from)) {
		return " in group " + group
	}
	return ""
}

// Describe returns "name (type)", or an invalid id unchanged.
func Describe(id string) string {
	name, kind, err := nameAndType(id)
	if err != nil {
		return id
	}
	return name + " (" + kind + ")"
}

func section(name string, lines []string) string {
	if len(lines) == 0 {
		return name + ": (none)\n"
	}
	return name + ":\n  " + strings.Join(lines, "\n  ") + "\n"
}
