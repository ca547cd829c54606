package kubernetes

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

var namespaces = schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}

// ConfigID implements extension.Target: the uid of the namespace kube-system,
// which stays when address, authority and credentials change. It is
// read once for a connection, "" where reading it is forbidden.
func (t *Target) ConfigID(ctx context.Context) (string, error) { return t.c.ConfigID(ctx) }

var _ extension.Target = (*Target)(nil)

// ConfigID is that of the cluster's targets.
func (c *Cluster) ConfigID(ctx context.Context) (string, error) {
	if id := c.id.Load(); id != nil {
		return *id, nil
	}
	if err := c.asking.Lock(ctx); err != nil {
		return "", fmt.Errorf("cluster %q: %w", c.name, err)
	}
	defer c.asking.Unlock()
	if id := c.id.Load(); id != nil {
		return *id, nil
	}
	uid := ""
	ns, err := c.dynamic.Resource(namespaces).Get(ctx, metav1.NamespaceSystem, metav1.GetOptions{})
	switch {
	case err == nil:
		uid = string(ns.GetUID())
	case !apierrors.IsForbidden(err):
		return "", c.fault(ctx, err, "read", "Namespace "+metav1.NamespaceSystem)
	}
	c.id.Store(&uid)
	return uid, nil
}

// sameCluster refuses a reference to an object of another cluster. Where the
// cluster's mark may not be read nothing can be compared: the object's uid is
// then all that vouches for it.
func (c *Cluster) sameCluster(ctx context.Context, ref extension.Ref, verb, what string) error {
	if ref.ConfigID == "" {
		return nil
	}
	id, err := c.ConfigID(ctx)
	if err != nil || id == "" || id == ref.ConfigID {
		return err
	}
	return core.Errorf(extension.CodeWrongTarget,
		"cannot %s %s: cluster %q is not the one that it was made in (the uid of the namespace %s is %s, it was %s); nothing was changed: "+
			"lead the scope to that cluster again, or detach the resource if that cluster is no more",
		verb, what, c.name, metav1.NamespaceSystem, id, ref.ConfigID).WithTarget(ref.ID.String())
}

// KnownConfigID is ConfigID as far as it was read before, else "".
func (c *Cluster) KnownConfigID() string {
	if id := c.id.Load(); id != nil {
		return *id
	}
	return ""
}
