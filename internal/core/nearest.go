package core

import (
	"cmp"
	"slices"
	"strings"
)

// Nearest returns up to three suggestions for a misspelled name, closest first and ignoring case. The result is
// empty if no candidate is close.
func Nearest(name string, candidates []string) []string {
	type guess struct {
		name     string
		distance int
	}
	lower := strings.ToLower(name)
	limit := max(2, len(lower)/3)
	var guesses []guess
	for _, c := range candidates {
		lc := strings.ToLower(c)
		if d := Distance(lower, lc, limit); d <= limit && d < len(lc) {
			guesses = append(guesses, guess{c, d})
		}
	}
	slices.SortFunc(guesses, func(a, b guess) int {
		return cmp.Or(cmp.Compare(a.distance, b.distance), cmp.Compare(a.name, b.name))
	})
	var out []string
	for _, g := range guesses[:min(3, len(guesses))] {
		out = append(out, g.name)
	}
	return out
}

// Misspelt returns the known name of which name is almost certainly a misspelling, or "". Readers that ignore unknown names
// refuse such a one, because its author relies on its effect.
func Misspelt(name string, known []string) string {
	for _, near := range Nearest(Truncate(name, 128), known) {
		limit := 1 + min(1, len(near)/8)
		if len(near) > 2 && Distance(strings.ToLower(name), strings.ToLower(near), limit) <= limit {
			return near
		}
	}
	return ""
}

// Distance returns the edit distance between a and b, counting inserted, deleted, replaced and transposed
// bytes. If the distance exceeds limit, it may stop early and return limit+1.
func Distance(a, b string, limit int) int {
	if len(a)-len(b) > limit || len(b)-len(a) > limit {
		return limit + 1
	}
	before, prev, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range prev {
		prev[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row[0] = i
		rowMin := i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			row[j] = min(prev[j]+1, row[j-1]+1, prev[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
			rowMin = min(rowMin, row[j])
		}
		if rowMin > limit {
			return limit + 1
		}
		before, prev, row = prev, row, before
	}
	return prev[len(b)]
}
