package inspect

// This file names the differences between two pod templates. Apart from images, it returns no value.

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
)

// maxChanges limits the images, and separately the variables, of one revision.
const maxChanges = 50

// meaningfulAnnotations gives the changes of some annotations a name of their own.
var meaningfulAnnotations = map[string]string{
	connection.HashAnnotation:           "connection data",
	"kubectl.kubernetes.io/restartedAt": "restart time",
}

// compareTemplates returns a revision of a workload with the differences between two of its templates.
func compareTemplates(workload string, before, after *corev1.PodTemplateSpec) (r arm.Revision) {
	r.Fields = differingKeys(podFields(before), podFields(after))

	old, current := containersOf(before), containersOf(after)
	for _, name := range keysOf(old, current) {
		a, b := old[name], current[name]
		if a.Image != b.Image && len(r.Images) < maxChanges {
			r.Images = append(r.Images, arm.ImageChange{Container: name, Before: v1alpha1.Clean(a.Image), After: v1alpha1.Clean(b.Image)})
		}
		if a.Name == b.Name { // The fields of a container that is added or removed are no news.
			r.Fields = append(r.Fields, differingKeys(containerFields(a), containerFields(b))...)
		}
		r.Variables = append(r.Variables, compareVariables(variablesOf(workload, a), variablesOf(workload, b))...)
	}

	r.Fields = slices.Compact(slices.Sorted(slices.Values(r.Fields)))
	slices.SortFunc(r.Variables, func(a, b arm.VariableChange) int { return strings.Compare(a.Change+a.Name, b.Change+b.Name) })
	r.Variables = slices.Compact(r.Variables)
	if n := len(r.Variables); n > maxChanges {
		r.Variables, r.OmittedVariables = slices.Clone(r.Variables[:maxChanges]), n-maxChanges
	}
	return r
}

func containersOf(t *corev1.PodTemplateSpec) map[string]corev1.Container {
	byName := map[string]corev1.Container{}
	for _, c := range slices.Concat(t.Spec.InitContainers, t.Spec.Containers) {
		byName[c.Name] = c
	}
	return byName
}

// variablesOf returns the definitions of a container's variables by name, and its sources of further ones.
func variablesOf(workload string, c corev1.Container) map[string]any {
	all := map[string]any{}
	for _, v := range c.Env {
		all[v.Name] = v
		// Any new connection data gives this Secret another name, which says nothing about a single variable.
		if from := v.ValueFrom; from != nil && from.SecretKeyRef != nil && connection.IsSecretName(workload, from.SecretKeyRef.Name) {
			all[v.Name] = from.SecretKeyRef.Key
		}
	}
	for _, source := range c.EnvFrom {
		if source.ConfigMapRef != nil {
			all["those of ConfigMap "+source.ConfigMapRef.Name] = source
		} else if source.SecretRef != nil {
			all["those of Secret "+source.SecretRef.Name] = source
		}
	}
	return all
}

func compareVariables(before, after map[string]any) (changes []arm.VariableChange) {
	for _, name := range differingKeys(before, after) {
		change := arm.VariableChanged
		if before[name] == nil {
			change = arm.VariableAdded
		} else if after[name] == nil {
			change = arm.VariableRemoved
		}
		changes = append(changes, arm.VariableChange{Name: v1alpha1.Clean(name), Change: change})
	}
	return changes
}

// podFields returns the fields of a template by name, without its containers and what Kubernetes and Radial add for their own use.
func podFields(t *corev1.PodTemplateSpec) map[string]any {
	fields := fieldsOf(&t.Spec, "containers", "initContainers")
	labels, annotations := map[string]string{}, map[string]string{}
	maps.Copy(labels, t.Labels)
	maps.Copy(annotations, t.Annotations)

	for key, name := range meaningfulAnnotations {
		fields[name] = annotations[key]
		delete(annotations, key)
	}
	delete(labels, appsv1.DefaultDeploymentUniqueLabelKey)
	delete(annotations, radapp.AnnotationHeldRevision)
	fields["labels"], fields["annotations"] = labels, annotations
	return fields
}

func containerFields(c corev1.Container) map[string]any {
	return fieldsOf(&c, "image", "env", "envFrom")
}

// fieldsOf returns the fields of a struct by their names in JSON, apart from some.
func fieldsOf(object any, except ...string) map[string]any {
	fields, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(object) // The types of Kubernetes convert.
	for _, name := range except {
		delete(fields, name)
	}
	return fields
}

// keysOf returns the keys that either of two maps has, in order.
func keysOf[V any](a, b map[string]V) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

func differingKeys(a, b map[string]any) []string {
	return slices.DeleteFunc(keysOf(a, b), func(key string) bool { return reflect.DeepEqual(a[key], b[key]) })
}
