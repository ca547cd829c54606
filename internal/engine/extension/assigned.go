package extension

import (
	"strconv"

	"github.com/radial-project/radial/internal/core"
)

// Assigned returns the values that the cluster has chosen for a Kubernetes object, by their JSON pointers. A new object of the same name
// gets others.
func Assigned(object map[string]any) map[string]any {
	assigned := map[string]any{}
	add := func(pointers ...string) {
		for _, pointer := range pointers {
			if v, _, _ := core.LookupPointer(object, pointer); v != nil && v != "" && v != "None" {
				assigned[pointer] = v
			}
		}
	}
	addOfItems := func(list, field string) {
		v, _, _ := core.LookupPointer(object, list)
		items, _ := v.([]any)
		for i := range items {
			add(list + "/" + strconv.Itoa(i) + "/" + field)
		}
	}
	add("/metadata/uid")
	if object["kind"] == "Service" && object["apiVersion"] == "v1" {
		add("/spec/clusterIP", "/spec/clusterIPs/0", "/spec/clusterIPs/1", "/spec/healthCheckNodePort")
		addOfItems("/spec/ports", "nodePort")
	}
	addOfItems("/status/loadBalancer/ingress", "ip")
	addOfItems("/status/loadBalancer/ingress", "hostname")
	return assigned
}
