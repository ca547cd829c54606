package pairing

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/client"
)

// Guard returns a client that refuses every write of a reconcile with prefetched responses; see [Waker.Reconcile]. The error is a
// conflict, which is what controllers get for other writes that follow a stale read.
func Guard(c kube.Client) kube.Client { return guard{c} }

func guarded(ctx context.Context, write func() error) error {
	if p := client.PrefetchedFrom(ctx); p != nil {
		return apierrors.NewConflict(schema.GroupResource{}, "", p.Refuse())
	}
	return write()
}

type guard struct{ kube.Client }

func (g guard) Create(ctx context.Context, o kube.Object, options ...kube.CreateOption) error {
	return guarded(ctx, func() error { return g.Client.Create(ctx, o, options...) })
}

func (g guard) Update(ctx context.Context, o kube.Object, options ...kube.UpdateOption) error {
	return guarded(ctx, func() error { return g.Client.Update(ctx, o, options...) })
}

func (g guard) Patch(ctx context.Context, o kube.Object, patch kube.Patch, options ...kube.PatchOption) error {
	return guarded(ctx, func() error { return g.Client.Patch(ctx, o, patch, options...) })
}

func (g guard) Apply(ctx context.Context, o runtime.ApplyConfiguration, options ...kube.ApplyOption) error {
	return guarded(ctx, func() error { return g.Client.Apply(ctx, o, options...) })
}

func (g guard) Delete(ctx context.Context, o kube.Object, options ...kube.DeleteOption) error {
	return guarded(ctx, func() error { return g.Client.Delete(ctx, o, options...) })
}

func (g guard) DeleteAllOf(ctx context.Context, o kube.Object, options ...kube.DeleteAllOfOption) error {
	return guarded(ctx, func() error { return g.Client.DeleteAllOf(ctx, o, options...) })
}

func (g guard) Status() kube.SubResourceWriter { return g.SubResource("status") }

func (g guard) SubResource(name string) kube.SubResourceClient {
	return subResourceGuard{g.Client.SubResource(name)}
}

type subResourceGuard struct{ kube.SubResourceClient }

func (g subResourceGuard) Create(ctx context.Context, o, sub kube.Object, options ...kube.SubResourceCreateOption) error {
	return guarded(ctx, func() error { return g.SubResourceClient.Create(ctx, o, sub, options...) })
}

func (g subResourceGuard) Update(ctx context.Context, o kube.Object, options ...kube.SubResourceUpdateOption) error {
	return guarded(ctx, func() error { return g.SubResourceClient.Update(ctx, o, options...) })
}

func (g subResourceGuard) Patch(ctx context.Context, o kube.Object, patch kube.Patch, options ...kube.SubResourcePatchOption) error {
	return guarded(ctx, func() error { return g.SubResourceClient.Patch(ctx, o, patch, options...) })
}

func (g subResourceGuard) Apply(ctx context.Context, o runtime.ApplyConfiguration, options ...kube.SubResourceApplyOption) error {
	return guarded(ctx, func() error { return g.SubResourceClient.Apply(ctx, o, options...) })
}
