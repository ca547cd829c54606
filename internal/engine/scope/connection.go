package scope

import (
	"context"
	"errors"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// connection is a cluster connection whose credentials can be renewed.
type connection struct {
	mu      extension.Mutex // mu guards cluster.
	cluster *kubernetes.Cluster
	connect Connect
	fixed   bool
	// registered is the name of a cluster that is reached through its controller.
	registered string
}

func (c *connection) current(ctx context.Context) (*kubernetes.Cluster, error) {
	if err := c.mu.Lock(ctx); err != nil {
		return nil, err
	}
	defer c.mu.Unlock()
	return c.cluster, nil
}

// renew reconnects with new credentials. Callers that pass the same refused connection share one renewal. It
// fails if the new credentials belong to a different cluster, so that a run never switches clusters.
func (c *connection) renew(ctx context.Context, refused *kubernetes.Cluster) (*kubernetes.Cluster, error) {
	if err := c.mu.Lock(ctx); err != nil {
		return nil, err
	}
	defer c.mu.Unlock()
	if c.cluster != refused {
		return c.cluster, nil
	}
	cluster, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	if before := refused.KnownConfigID(); before != "" {
		now, err := cluster.ConfigID(ctx)
		if err != nil {
			return nil, err
		}
		if now != "" && now != before {
			return nil, core.Errorf(extension.CodeWrongTarget,
				"cluster %q was replaced by another cluster during the deployment: the new cluster was not changed; deploy again", cluster.Name())
		}
	}
	c.cluster = cluster
	return cluster, nil
}

// target is a Kubernetes target that renews rejected credentials.
type target struct {
	extension.Unsupported
	conn      *connection
	namespace string
	guard     extension.Guard
	cache     *extension.RunCache
	// heldService is as in [extension.Scope].
	heldService string
}

var _ extension.Target = (*target)(nil)

func (t *target) in(cluster *kubernetes.Cluster) *kubernetes.Target {
	return cluster.Target(t.namespace).ForRun(t.cache, t.guard).Holding(t.heldService)
}

// withRenewal runs call, and retries it once with new credentials if the current ones are rejected.
func withRenewal[T any](
	ctx context.Context, t *target, call func(context.Context, *kubernetes.Target) (T, error),
) (result T, err error) {
	cluster, err := t.conn.current(ctx)
	if err != nil {
		return result, err
	}
	if t.conn.registered != "" { // A disconnected cluster must not occupy the workers.
		err = core.Wait(ctx, func(ctx context.Context) (err error) {
			result, err = call(ctx, t.in(cluster))
			return err
		})
		return result, err
	}
	result, err = call(ctx, t.in(cluster))
	if t.conn.fixed || !errors.Is(err, extension.ErrCredentials) {
		return result, err
	}
	if cluster, err = t.conn.renew(ctx, cluster); err != nil {
		return result, err
	}
	return call(ctx, t.in(cluster))
}

// Unwrap returns the target of the current connection, for [kubernetes.Resolve].
func (t *target) Unwrap(ctx context.Context) (extension.Target, error) {
	return withRenewal(ctx, t, func(_ context.Context, k *kubernetes.Target) (extension.Target, error) { return k, nil })
}

// Identify implements [extension.Target].
func (t *target) Identify(ctx context.Context, r extension.Resource) (extension.State, error) {
	return withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (extension.State, error) { return k.Identify(ctx, r) })
}

// Preview implements extension.Target.
func (t *target) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	return withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (extension.State, error) { return k.Preview(ctx, r) })
}

// Apply implements extension.Target.
func (t *target) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	return withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (extension.State, error) { return k.Apply(ctx, r) })
}

// Get implements extension.Target.
func (t *target) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	return withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (extension.State, error) { return k.Get(ctx, ref) })
}

// Examine implements extension.Target.
func (t *target) Examine(ctx context.Context, ref extension.Ref, q extension.Inquiry) (extension.Finding, error) {
	return withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (extension.Finding, error) {
		return k.Examine(ctx, ref, q)
	})
}

// Delete implements extension.Target.
func (t *target) Delete(ctx context.Context, ref extension.Ref) error {
	_, err := withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (any, error) { return nil, k.Delete(ctx, ref) })
	return err
}

// Detach implements extension.Target.
func (t *target) Detach(ctx context.Context, ref extension.Ref) error {
	_, err := withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (any, error) { return nil, k.Detach(ctx, ref) })
	return err
}

// ConfigID implements extension.Target.
func (t *target) ConfigID(ctx context.Context) (string, error) {
	return withRenewal(ctx, t, func(ctx context.Context, k *kubernetes.Target) (string, error) { return k.ConfigID(ctx) })
}

// DefaultNamespace implements extension.Target.
func (t *target) DefaultNamespace() string { return t.namespace }

// IsRegisteredAs implements extension.Target.
func (t *target) IsRegisteredAs(name string) bool {
	return name != "" && strings.EqualFold(name, t.conn.registered)
}
