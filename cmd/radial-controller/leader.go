package main

import (
	"context"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
)

// leaseName is the name of the Lease for leader election.
const leaseName = "radial-controller"

// hasLeader reports whether a replica holds the lease. A leader releases it after its workers have stopped.
func hasLeader(ctx context.Context, c kube.Reader, namespace string) (bool, error) {
	var lease coordinationv1.Lease
	err := c.Get(ctx, kube.ObjectKey{Namespace: namespace, Name: leaseName}, &lease)
	if apierrors.IsForbidden(err) {
		return false, nil // A controller that cannot read the lease cannot hold it either.
	}
	return ptr.Deref(lease.Spec.HolderIdentity, "") != "", kube.IgnoreNotFound(err)
}
