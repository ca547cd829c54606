package kube

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
)

// ListAs lists the objects that a label selector matches, and decodes them.
func ListAs[T any](ctx context.Context, objects dynamic.ResourceInterface, selector string) ([]T, error) {
	list, err := objects.List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, err
	}
	items := make([]T, len(list.Items))
	for i, item := range list.Items {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.Object, &items[i]); err != nil {
			return nil, fmt.Errorf("cannot decode %s %s: %w", item.GetKind(), item.GetName(), err)
		}
	}
	return items, nil
}
