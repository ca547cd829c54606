// Package storageclass finds out whether a cluster provides volumes for claims that name no class.
package storageclass

import (
	"context"
	"fmt"
	"slices"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	storageclient "k8s.io/client-go/kubernetes/typed/storage/v1"
	"k8s.io/client-go/rest"
)

// HasDefault reports whether a cluster has a default StorageClass.
func HasDefault(ctx context.Context, cluster *rest.Config) (bool, error) {
	client, err := storageclient.NewForConfig(cluster)
	if err != nil {
		return false, err
	}

	classes, err := client.StorageClasses().List(ctx, metav1.ListOptions{})
	if err != nil {
		return false, fmt.Errorf("cannot look for the cluster's default StorageClass: %w", err)
	}
	return slices.ContainsFunc(classes.Items, isDefault), nil
}

func isDefault(class storagev1.StorageClass) bool {
	return class.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" ||
		class.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
}
