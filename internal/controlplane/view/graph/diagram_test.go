package graph

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestDiagramsEscapeEveryLabel(t *testing.T) {
	for _, c := range []struct{ text, mermaid, dot string }{
		{"größe-1.x", "größe-1.x", "größe-1.x"},
		{`a"]\n\`, `a#34;#93;#92;n#92;`, `a\"]\\n\\`},
		{"<b>&lt;#1;", "#60;b#62;#38;lt#59;#35;1#59;", "<b>&amp;lt;#1;"},
		{"`_a_`%%", "#96;#95;a#95;#96;#37;#37;", "`_a_`%%"},
		{"direction tb", "direction#32;tb", "direction tb"},
		{"-www.a.", "#45;www#46;a#46;", "-www.a."},
		{"a\u202eb", "a#65533;b", "a\ufffdb"},
	} {
		id := core.GroupID(c.text).Resource("My.Types/"+c.text, c.text).String()
		nodes := []arm.GraphResource{{ID: id, Connections: []arm.GraphConnection{{ID: id, Direction: Outbound, Name: c.text}}}}
		for format, want := range map[string]string{"mermaid": c.mermaid, "dot": c.dot} {
			got := Format(format, app, nodes)
			if strings.Count(got, `"`+want) != 3 || want != c.text && strings.Contains(got, c.text) {
				t.Errorf("want %q as group, name and connection, and no unescaped text, in:\n%s", want, got)
			}
		}
	}
}

func TestDiagramDrawsSharedSettingsOnce(t *testing.T) {
	id := func(name string) string {
		return core.GroupID("g").Resource("Applications.Core/containers", name).String()
	}
	var nodes []arm.GraphResource
	for _, name := range []string{"a", "b", "c"} {
		n := arm.GraphResource{ID: id(name)}
		for _, target := range []string{"t1", "t2", "t3", "t4", "t5"} {
			n.Connections = append(n.Connections, arm.GraphConnection{
				ID: id(target), Direction: Outbound, Kind: arm.EdgeFound, Shared: arm.SharedSettings{ID: "1", Name: "file x"},
			})
		}
		nodes = append(nodes, n)
	}

	if got := Format("dot", app, nodes); strings.Count(got, " -> ") != 3+5 || strings.Count(got, "file x") != 1 {
		t.Errorf("want one box for the settings, with an arrow for each workload and each target, in:\n%s", got)
	}
}

func TestLabelIsOneShortLine(t *testing.T) {
	got := labelText("\n\x1b" + strings.Repeat("ä", 20_000))
	if want := "\ufffd\ufffd" + strings.Repeat("ä", maxLabel-2) + "…"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
