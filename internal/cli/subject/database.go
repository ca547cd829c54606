package subject

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// adoptedDatabase returns the two resources of an adopted database, if those are all the namesakes: the Recipe that describes it, and
// the workload that runs it.
func adoptedDatabase(namesakes []resolve.Resource) (recipe, server core.ID, ok bool) {
	isWorkload := func(r resolve.Resource) bool { return strings.EqualFold(r.Type, "Applications.Core/containers") }
	i := slices.IndexFunc(namesakes, isWorkload)
	if len(namesakes) != 2 || i < 0 {
		return core.ID{}, core.ID{}, false
	}

	other := namesakes[1-i]
	server = namesakes[i].ParsedID
	if !other.ParsedID.Scope().Equal(server.Scope()) {
		return core.ID{}, core.ID{}, false
	}

	source := workload.Connection{Recipe: workload.UsesWorkload + server.Name()}.WorkloadURL()
	connections, _ := other.Properties["connections"].(map[string]any)
	for name := range connections {
		if core.StringAt(connections, name, "source") == source {
			return other.ParsedID, server, true
		}
	}
	return core.ID{}, core.ID{}, false
}
