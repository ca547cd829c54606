// Package freetext finds and hides the values of a Kubernetes object that its author chooses freely, and that may thus be secrets.
package freetext

import (
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// hidden replaces a value that may be a secret.
const hidden = "(hidden)"

var (
	// knownKinds lists the kinds that, like workloads, can hold a secret only in freeFields. In any other kind, every value may be a
	// secret.
	knownKinds = []string{
		"Pod", "Service", "ServiceAccount", "PersistentVolumeClaim", "ReplicaSet.apps", "HorizontalPodAutoscaler.autoscaling",
		"PodDisruptionBudget.policy", "NetworkPolicy.networking.k8s.io", "HTTPRoute.gateway.networking.k8s.io",
		"TLSRoute.gateway.networking.k8s.io", "TCPRoute.gateway.networking.k8s.io", "UDPRoute.gateway.networking.k8s.io",
	}
	// freeFields hold the values of variables and headers, arguments, the settings of volume drivers, and messages that quote them.
	freeFields = []string{"value", "args", "command", "message", "options", "volumeAttributes", "repository", "userAnnotations"}
	// plainFields are the fields of other kinds that hold no secret, by their paths without indexes.
	plainFields = []string{
		"apiVersion", "kind", "spec.type", "status.phase", "status.observedGeneration", "status.conditions.type", "status.conditions.status",
		"status.conditions.reason", "status.conditions.lastTransitionTime", "status.conditions.observedGeneration",
	}
	// plainAnnotations are the prefixes of the annotations that hold no secret. Others may have a copy of the whole object.
	plainAnnotations = []string{
		"deployment.kubernetes.io/", "meta.helm.sh/", "pv.kubernetes.io/", "volume.kubernetes.io/", "kubectl.kubernetes.io/restartedAt",
		"kubectl.kubernetes.io/default-container", radapp.AnnotationOwner, radapp.AnnotationEnabled, radapp.AnnotationApplication,
		radapp.AnnotationEnvironment, radapp.AnnotationContainers, radapp.AnnotationFindConnections, radapp.AnnotationReadyCondition,
	}
)

// Hide returns the fields of an object with every value hidden that may be a secret. It changes the object.
func Hide(o *unstructured.Unstructured) map[string]any {
	gk := o.GroupVersionKind().GroupKind()
	known := workload.KindOf(gk.Group, gk.Kind) != nil || slices.Contains(knownKinds, gk.String())
	unstructured.RemoveNestedField(o.Object, "metadata", "managedFields")
	for name, value := range o.Object {
		if known || name == "metadata" {
			o.Object[name] = hideFree(name, value)
		} else {
			o.Object[name] = hideAll(name, value)
		}
	}
	return o.Object
}

// At reports whether the value at a JSON pointer of an object is or has free text, such as the value of a variable.
func At(pointer string, value any) bool {
	for _, name := range slices.Backward(strings.Split(pointer, "/")[1:]) {
		value = map[string]any{pointerEscapes.Replace(name): value}
	}
	return !reflect.DeepEqual(value, hideFree("", jsonvalue.Clone(value)))
}

var pointerEscapes = strings.NewReplacer("~1", "/", "~0", "~")

// hideFree hides the free text below a field with a name.
func hideFree(name string, value any) any {
	if slices.Contains(freeFields, name) {
		return hideAll("", value)
	}
	switch v := value.(type) {
	case map[string]any:
		if name == "annotations" {
			return hideAnnotations(v)
		}
		for key, item := range v {
			if name != "labels" && name != "matchLabels" {
				v[key] = hideFree(key, item)
			}
		}
	case []any:
		for i, item := range v {
			v[i] = hideFree(name, item)
		}
	case string:
		if path, _, hasQuery := strings.Cut(v, "?"); hasQuery && name == "path" {
			return path + "?" + hidden
		}
	}
	return value
}

// hideAll hides the strings and numbers below a path, apart from plainFields.
func hideAll(path string, value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key, item := range v {
			v[key] = hideAll(path+"."+key, item)
		}
	case []any:
		for i, item := range v {
			v[i] = hideAll(path, item)
		}
	case bool, nil:
	default:
		if value != "" && !slices.Contains(plainFields, path) {
			return hidden
		}
	}
	return value
}

func hideAnnotations(annotations map[string]any) map[string]any {
	delete(annotations, corev1.LastAppliedConfigAnnotation)
	for key, value := range annotations {
		text, _ := value.(string)
		isConnection := strings.HasPrefix(key, radapp.AnnotationConnection) && workload.Connection{Recipe: text}.Valid()
		if !isConnection && !slices.ContainsFunc(plainAnnotations, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			annotations[key] = hidden
		}
	}
	return annotations
}
