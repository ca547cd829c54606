package kubernetes

import (
	"context"
	"maps"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// recreate creates a missing object. A Service gets its earlier address and ports unless they are taken, because pods, other objects and
// the outputs of templates may have them.
func (t *Target) recreate(
	ctx context.Context, a objectHandle, desired *unstructured.Unstructured, assigned map[string]any,
) (*unstructured.Unstructured, error) {
	o := desired.DeepCopy()
	o.SetResourceVersion(onlyIfAbsent)
	if pinned := withAddresses(o, assigned); pinned != nil {
		created, _, err := t.apply(ctx, a, pinned)
		if err == nil { // A second apply gives up the fields that no template has set. The cluster keeps their values.
			o.SetResourceVersion("")
			o.SetUID(created.GetUID())
		} else if !apierrors.IsInvalid(err) {
			return nil, err
		}
	}
	result, _, err := t.apply(ctx, a, o)
	return result, err
}

// withAddresses returns a copy of a Service with its assigned addresses and ports, or nil for an object that has none.
func withAddresses(o *unstructured.Unstructured, assigned map[string]any) *unstructured.Unstructured {
	o = o.DeepCopy()
	spec, _ := o.Object["spec"].(map[string]any)
	if spec == nil || assigned["/spec/clusterIP"] == nil {
		return nil
	}
	addresses := []any{assigned["/spec/clusterIP"]}
	if second := assigned["/spec/clusterIPs/1"]; second != nil {
		addresses = append(addresses, second)
	}
	maps.Copy(spec, map[string]any{"clusterIP": addresses[0], "clusterIPs": addresses})
	if port := assigned["/spec/healthCheckNodePort"]; port != nil {
		spec["healthCheckNodePort"] = port
	}
	for i, port := range objectsAt(spec, "ports") {
		if number := assigned["/spec/ports/"+strconv.Itoa(i)+"/nodePort"]; number != nil {
			port["nodePort"] = number
		}
	}
	return o
}
