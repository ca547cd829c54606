package plan

import (
	"maps"
	"reflect"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// releasesRole reports whether a container gives up a role from the recipe for identities, which needs no approval.
func releasesRole(o arm.ObjectForecast) bool { return deletes(o) && grant.IsHeldRole(o.ID) }

// onlyReleasesRoles reports whether the write for an adopted workload does nothing but give up such roles. Its controller first stops
// asking for them, as when a Job has finished, and then confirms that no pod uses them. The run is still checked for other changes.
func onlyReleasesRoles(stored, next core.Resource) bool {
	status, err := resource.ReadStatus(next)
	holds := status.Identity != nil && status.Identity.Kind == identity.GrantRecipe
	confirms := slices.ContainsFunc(status.UnusedOutputs, grant.IsHeldRole)
	if err != nil || (!holds && !confirms) || stored.Owner != next.Owner || !maps.Equal(stored.Tags, next.Tags) {
		return false
	}

	before, _ := jsonvalue.Decode(stored.Properties) // The server has encoded both.
	after, _ := jsonvalue.Decode(next.Properties)
	if reflect.DeepEqual(before, after) {
		return confirms
	}
	if identity.AccountOf(stored.ID.Type(), before) == "" {
		return false
	}

	delete(before, "identity")
	connections, _ := before["connections"].(map[string]any)
	for _, connection := range connections {
		fields, _ := connection.(map[string]any)
		delete(fields, "iam")
	}
	return reflect.DeepEqual(before, after)
}
