package rollout

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// harmOf says why a rollout that nobody has asked for must leave a resource unchanged, or returns "". Readers of the recipe set see the
// result, so it has no text of the resource's own.
func harmOf(f arm.ResourceForecast) string {
	switch {
	case f.Effect == arm.EffectFail:
		return "its run would fail"
	case f.Effect == arm.EffectSkip:
		return "it cannot be refreshed now"
	case f.Effect == arm.EffectUnknown:
		return "its run cannot be predicted"
	case f.Effect != arm.EffectNone && f.Effect != arm.EffectUpdate:
		return "its data would be replaced"
	}

	var harm string
	for _, o := range f.Objects {
		harm = cmp.Or(harm, harmToObject(o))
	}
	if harm == "" && len(f.Outputs)+len(f.Withdrawn) > 0 {
		return "its connection data would change, which restarts its clients"
	}
	return harm
}

// harmlessKinds are the kinds whose change replaces no pod. A CronJob's template only applies to its next Job.
var harmlessKinds = []string{
	"core/configmap", "core/secret", "core/service", "core/serviceaccount", "core/persistentvolumeclaim", "batch/cronjob",
	"policy/poddisruptionbudget",
}

func harmToObject(o arm.ObjectForecast) string {
	action := change.Action(o.Action)
	id, _ := core.ParseID(o.ID) // An object without an ID is in no cluster.
	kind := strings.ToLower(id.Type())
	changes := func(prefix string) bool {
		return slices.ContainsFunc(o.Paths, func(path string) bool { return strings.HasPrefix(path+".", prefix+".") })
	}
	onlyMetadata := !slices.ContainsFunc(o.Paths, func(path string) bool { return !strings.HasPrefix(path, "metadata.") })

	switch {
	case action == change.None, action == change.Ignore:
		return ""
	case !strings.EqualFold(id.Plane.Type, "kubernetes"):
		return "a resource outside the cluster would change"
	case action != change.Create && action != change.Update:
		return "one of its objects would be deleted"
	case slices.Contains(harmlessKinds, kind), action == change.Update && onlyMetadata:
		return ""
	case action == change.Create, kind != "apps/statefulset" && kind != "apps/deployment":
		return "its " + id.Type() + " would change"
	case changes("spec.template"):
		return "its pods would restart"
	case changes("spec.replicas"):
		return "its number of pods would change"
	}
	return ""
}
