package cluster

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
)

// IsSame reports whether a namespace is still the recorded one, and whether one of its name exists.
func (cs *Connections) IsSame(ctx context.Context, at record.RecordedNamespace) (same, exists bool, _ error) {
	c, err := cs.Get(ctx, at.Cluster)
	if err != nil {
		return false, false, err
	}
	uid, err := c.NamespaceUID(ctx, at.Namespace)
	return uid != "" && uid == at.UID, uid != "", err
}

// NamespaceUID returns "" for a namespace that does not exist, is being deleted, or may not be read.
func (c *Connection) NamespaceUID(ctx context.Context, name string) (string, error) {
	u, err := c.In("", NamespaceResource).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err), err == nil && u.GetDeletionTimestamp() != nil:
		return "", nil
	case err != nil:
		return "", c.Failed(err, "read namespace %s", name)
	}
	return string(u.GetUID()), nil
}
