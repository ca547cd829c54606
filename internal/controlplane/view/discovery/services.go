package discovery

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
)

// serviceOverhead and portOverhead estimate the bytes of a Service and of one of its ports without their strings.
const serviceOverhead, portOverhead = 1000, 100

// service has the fields of a Service that decide where its name leads. It is immutable.
type service struct {
	corev1.Service
	// keys are those of the ids of the Service and of the object that controls it.
	keys []string
	size int
}

func newService(cluster string, u *unstructured.Unstructured) *service {
	s := &service{size: serviceOverhead}
	s.Namespace, s.Name = u.GetNamespace(), u.GetName()
	s.Spec.ClusterIP, _, _ = unstructured.NestedString(u.Object, "spec", "clusterIP")
	s.Spec.ExternalName, _, _ = unstructured.NestedString(u.Object, "spec", "externalName")
	s.Spec.Selector, _, _ = unstructured.NestedStringMap(u.Object, "spec", "selector")
	for key, value := range s.Spec.Selector {
		s.size += entryOverhead + len(key) + len(value)
	}

	value, _, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "ports")
	ports, _ := value.([]any)
	for _, p := range ports {
		fields, _ := p.(map[string]any)
		number, _ := fields["port"].(int64)
		s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Port: int32(number)})
		s.size += portOverhead
	}

	s.keys = []string{core.KubernetesID(cluster, s.Namespace, "", u.GetKind(), s.Name).Key()}
	if c := metav1.GetControllerOfNoCopy(u); c != nil { // An operator creates the Services of a database that a recipe has asked for.
		group := schema.FromAPIVersionAndKind(c.APIVersion, c.Kind).Group
		s.keys = append(s.keys, core.KubernetesID(cluster, s.Namespace, group, c.Kind, c.Name).Key())
		s.size += len(s.keys[1])
	}
	return s
}
