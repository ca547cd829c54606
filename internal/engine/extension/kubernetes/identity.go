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

// ConfigID implements [extension.Target].
func (t *Target) ConfigID(ctx context.Context) (string, error) { return t.c.ConfigID(ctx) }

var _ extension.Target = (*Target)(nil)

// ConfigID returns the UID of the kube-system namespace, which survives changes of address, CA and credentials.
// It is read once per connection, and is empty if reading is forbidden.
func (c *Cluster) ConfigID(ctx context.Context) (string, error) {
	if id := c.id.Load(); id != nil {
		return *id, nil
	}
	if err := c.fetchMu.Lock(ctx); err != nil {
		return "", fmt.Errorf("cluster %q: %w", c.name, err)
	}
	defer c.fetchMu.Unlock()
	if id := c.id.Load(); id != nil {
		return *id, nil
	}
	uid := ""
	ns, err := c.dynamic.Resource(namespaces).Get(ctx, metav1.NamespaceSystem, metav1.GetOptions{})
	switch {
	case err == nil:
		uid = string(ns.GetUID())
	case !apierrors.IsForbidden(err):
		return "", c.apiError(ctx, err, "read", "Namespace "+metav1.NamespaceSystem)
	}
	c.id.Store(&uid)
	return uid, nil
}

// checkSameCluster rejects a reference to an object in another cluster. If the config ID cannot be read, the
// check passes and only the object's UID protects it. The same holds for a registered cluster that was rebuilt, in which the object is
// missing or restored.
func (c *Cluster) checkSameCluster(ctx context.Context, ref extension.Ref, verb, what string) error {
	if ref.ConfigID == "" || (c.o.Relayed && core.SameCluster(ref.ID.Plane.Name, c.name)) {
		return nil
	}
	id, err := c.ConfigID(ctx)
	if err != nil || id == "" || id == ref.ConfigID {
		return err
	}
	return core.Errorf(extension.CodeWrongTarget,
		"cannot %s %s: it was created in a different cluster than %q (the UID of namespace %s is %s, expected %s); nothing was changed: "+
			"point the scope to the original cluster, or detach the resource if that cluster no longer exists",
		verb, what, c.name, metav1.NamespaceSystem, id, ref.ConfigID).WithTarget(ref.ID.String())
}

// KnownConfigID returns the cached config ID, or "" if it has not been read.
func (c *Cluster) KnownConfigID() string {
	if id := c.id.Load(); id != nil {
		return *id
	}
	return ""
}
