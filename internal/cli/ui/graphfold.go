package ui

// This file folds the workloads of a long tree that have equal edges, by the rule of the dashboard's web/src/graph/peers.ts.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
)

// screenLines is the height of a terminal. It is fixed, so that the text is the same in a file.
const screenLines = 24

// foldDense returns the rows of a section. If they do not fit a screen, one row stands for each set of workloads with equal incoming and
// outgoing edges, and the edges of the section lead to that.
func foldDense(rows []*treeRow) []*treeRow {
	if linesOf(rows) <= screenLines {
		return rows
	}

	folds := map[*treeRow]*treeRow{}
	var shown []*treeRow
	for _, peers := range peersOf(rows) {
		if len(peers) == 1 {
			shown = append(shown, peers[0])
			continue
		}

		fold := newFold(peers)
		shown = append(shown, fold)
		for _, r := range peers {
			folds[r] = fold
		}
	}

	for _, r := range shown {
		edges := r.edges
		r.edges = nil
		for _, e := range edges {
			if fold := folds[e.to]; fold != nil {
				e.to = fold
			}
			r.addEdge(e)
		}
	}
	return shown
}

// linesOf estimates the lines of a section's table. It takes the first edge to each row for a branch.
func linesOf(rows []*treeRow) (lines int) {
	reached := map[*treeRow]bool{}
	for _, r := range rows {
		var names []string
		for _, e := range r.edges {
			if r.mayBranch(e) && !reached[e.to] {
				reached[e.to] = true
				continue
			}
			names = append(names, r.target(e))
		}
		lines += len(wrapNames(names, usesWidth))
	}
	return lines
}

// peersOf divides the rows of a section into the sets that can share a row, and preserves their order.
func peersOf(rows []*treeRow) (sets [][]*treeRow) {
	ends := map[*treeRow][]string{}
	for _, r := range rows {
		for _, e := range r.edges {
			target := strings.ToLower(e.id)
			if e.to != nil {
				target = fmt.Sprintf("%p", e.to)
				ends[e.to] = append(ends[e.to], fmt.Sprintf("from %p %t", r, e.found))
			}
			ends[r] = append(ends[r], fmt.Sprintf("to %s %t", target, e.found))
		}
	}

	position := map[string]int{}
	for _, r := range rows {
		slices.Sort(ends[r])
		signature := fmt.Sprint(ends[r], r.isEntry, r.Application, " ", r.Namespace)
		i, found := position[signature]
		switch {
		case len(ends[r]) == 0, r.staysApart():
			sets = append(sets, []*treeRow{r})
		case found:
			sets[i] = append(sets[i], r)
		default:
			position[signature] = len(sets)
			sets = append(sets, []*treeRow{r})
		}
	}
	return sets
}

// staysApart reports whether a row is anything but a workload, has failed, or may be a database. Radial does not recognize every database,
// and an outline does not say whether it is one.
func (r *treeRow) staysApart() bool {
	mayHoldData := len(r.edges) == 0 && (r.Outline || r.kind == "StatefulSet")
	return !graph.IsContainer(r.Type) || r.Technology != "" || mayHoldData || r.Health == arm.HealthFailed
}

// newFold returns the row for several workloads, which counts those that are not ready.
func newFold(peers []*treeRow) *treeRow {
	fold := *peers[0]
	fold.folded = peers
	fold.Name = andMore(fold.Name, len(peers)-1)
	if slices.ContainsFunc(peers, func(r *treeRow) bool { return r.kind != fold.kind }) {
		fold.kind = "workload"
	}
	fold.kind = Pluralize(len(peers), fold.kind)

	counts := map[string]int{}
	for _, r := range peers {
		counts[healthInTree(r.GraphResource)]++
	}
	if len(counts) > 1 {
		fold.Health, fold.Stopped = mixedHealth(counts), false
	}
	return &fold
}

// mixedHealth lists the values of health other than Ready, as in "Degraded (2), Progressing (1)".
func mixedHealth(counts map[string]int) string {
	var parts []string
	for health, n := range counts {
		if health != arm.HealthReady {
			parts = append(parts, fmt.Sprintf("%s (%d)", health, n))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

// andMore adds the number of others to a name, if there are any.
func andMore(name string, others int) string {
	if others == 0 {
		return name
	}
	return fmt.Sprintf("%s and %d more", name, others)
}
