package kubernetes

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// isReview reports whether a kind is a review, which the API server evaluates on creation and never stores. A
// template reads a SelfSubjectReview as an existing resource to learn Radial's identity in the cluster.
func isReview(k schema.GroupKind) bool {
	return k == schema.GroupKind{Group: "authentication.k8s.io", Kind: "SelfSubjectReview"}
}

// review submits a review and returns the result. It has the signature of a client's Get.
func (a objectHandle) review(ctx context.Context, name string, _ metav1.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	resp, err := a.client.Create(ctx, a.object, metav1.CreateOptions{})
	if err == nil {
		resp.SetName(name) // The response has no name.
	}
	return resp, err
}
