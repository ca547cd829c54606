package manifest

import (
	"path"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// NearestTypes returns the whole names of the types that a mistaken name may mean. If no whole name is close, as
// when the namespace is wrong or missing, it compares the last parts.
func NearestTypes(name string, types []string) []string {
	near := core.Nearest(name, types)
	if len(near) > 0 {
		return near
	}
	var parts []string
	for _, t := range types {
		parts = append(parts, path.Base(t))
	}
	best := core.Nearest(path.Base(name), parts)
	for i, t := range types {
		// Applications.Link holds only aliases of other types.
		if len(best) > 0 && parts[i] == best[0] && len(near) < 3 && !strings.HasPrefix(t, "Applications.Link/") {
			near = append(near, t)
		}
	}
	return near
}
