package diag

import (
	"slices"
	"strings"
)

// maxSuggestedLength bounds the names that are compared, because the cost grows with its square.
const maxSuggestedLength = 255

// Suggest returns the candidate that is nearest to a misspelled name, or "". About a third of the characters may
// differ, case aside. The threshold is Bicep's, because a diagnostic with a suggestion has a code of its own.
func Suggest(name string, candidates []string) (best string) {
	if len(name) > maxSuggestedLength {
		return ""
	}
	limit := len(name) * 34 / 100
	lower, slack := strings.ToLower(name), min(limit, 2)
	for _, candidate := range candidates {
		if strings.EqualFold(name, candidate) {
			return candidate
		}
		if len(candidate) < max(3, len(name)-slack) || len(candidate) > len(name)+slack || limit < 1 {
			continue
		}
		if d := editDistance(lower, strings.ToLower(candidate)); d <= limit {
			best, limit = candidate, d-1
		}
	}
	return best
}

// SuggestSwapped returns the candidate from which a name differs by two swapped neighbours, or "". [Suggest] misses
// this slip in short names.
func SuggestSwapped(name string, candidates []string) string {
	for i := 1; i < len(name) && len(name) <= maxSuggestedLength; i++ {
		if swapped := name[:i-1] + name[i:i+1] + name[i-1:i] + name[i+1:]; slices.Contains(candidates, swapped) {
			return swapped
		}
	}
	return ""
}

// editDistance counts the bytes that must be inserted, deleted or replaced to turn a into b. Unlike core.Distance,
// it counts swapped neighbours as two edits, because the distance decides which of Bicep's codes is reported.
func editDistance(a, b string) int {
	row := make([]int, 0, 64)
	for j := range len(b) + 1 {
		row = append(row, j)
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0]++
		for j := range len(b) {
			if a[i] != b[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
