package diag

import (
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Suggest returns the candidate that is nearest to a misspelled name, or "".
func Suggest(name string, candidates []string) (best string) {
	limit := len(name) * 34 / 100
	for _, candidate := range candidates {
		if d := core.Distance(strings.ToLower(name), strings.ToLower(candidate), limit); d <= limit {
			best, limit = candidate, d-1
		}
	}
	return best
}
