package manifest

import (
	"path"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// NearestTypes returns the full names of the types that are similar to name. If no full name is close, for
// example because the namespace is wrong or missing, it compares only the last segments.
func NearestTypes(name string, types []string) []string {
	similar := core.Nearest(name, types)
	if len(similar) > 0 {
		return similar
	}
	var parts []string
	for _, t := range types {
		parts = append(parts, path.Base(t))
	}
	best := core.Nearest(path.Base(name), parts)
	for i, t := range types {
		// Applications.Link holds only aliases of other types.
		if len(best) > 0 && parts[i] == best[0] && len(similar) < 3 && !strings.HasPrefix(t, "Applications.Link/") {
			similar = append(similar, t)
		}
	}
	return similar
}
