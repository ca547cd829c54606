package workloadtest

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Cluster is a fixed set of objects that a diagnosis can read.
type Cluster []*unstructured.Unstructured

// OfKind returns the objects of a kind, in every namespace.
func (c Cluster) OfKind(kind string) Cluster {
	return slices.DeleteFunc(slices.Clone(c), func(o *unstructured.Unstructured) bool { return o.GetKind() != kind })
}

// Inspect returns an object.
func (c Cluster) Inspect(_ context.Context, gk schema.GroupKind, namespace, name string) (*unstructured.Unstructured, error) {
	for _, o := range c {
		if o.GroupVersionKind().GroupKind() == gk && o.GetNamespace() == namespace && o.GetName() == name {
			return o, nil
		}
	}
	return nil, apierrors.NewNotFound(schema.GroupResource{Group: gk.Group, Resource: gk.Kind}, name)
}

// InspectAll lists objects. A field selector can select only the subject of an event.
func (c Cluster) InspectAll(
	_ context.Context, gk schema.GroupKind, namespace string, options metav1.ListOptions,
) (all []unstructured.Unstructured, err error) {
	byLabel, err := labels.Parse(options.LabelSelector)
	if err != nil {
		return nil, err
	}
	byField, err := fields.ParseSelector(options.FieldSelector)
	if err != nil {
		return nil, err
	}
	for _, o := range c {
		subject, _, _ := unstructured.NestedString(o.Object, "involvedObject", "uid")
		if o.GroupVersionKind().GroupKind() == gk && o.GetNamespace() == namespace &&
			byLabel.Matches(labels.Set(o.GetLabels())) && byField.Matches(fields.Set{"involvedObject.uid": subject}) {
			all = append(all, *o)
		}
	}
	return all, nil
}
