package kubernetes

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core/workload"
)

// dropOverriddenVariables removes each variable that a workload's container defines again. The kubelet would use the last
// definition too, but a server-side apply refuses the list.
func dropOverriddenVariables(o *unstructured.Unstructured) {
	kind := o.GroupVersionKind()
	i := slices.IndexFunc(workload.Kinds, func(k *workload.Kind) bool { return k.Group == kind.Group && k.Name == kind.Kind })
	if i < 0 {
		return
	}
	for _, list := range []string{"initContainers", "containers"} {
		for _, container := range objectsAt(o.Object, slices.Concat(workload.Kinds[i].Template, []string{"spec", list})...) {
			if variables, ok := container["env"].([]any); ok {
				container["env"] = lastByName(variables)
			}
		}
	}
}

// lastByName returns the items of a list that no later item shares a name with.
func lastByName(items []any) []any {
	last, seen := make([]any, 0, len(items)), map[string]bool{}
	for _, item := range slices.Backward(items) {
		fields, _ := item.(map[string]any)
		name, named := fields["name"].(string)
		if !named || !seen[name] {
			last, seen[name] = append(last, item), true
		}
	}
	slices.Reverse(last)
	return last
}
