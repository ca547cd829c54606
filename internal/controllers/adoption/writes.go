package adoption

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/core/workload"
)

// Kubernetes answers each change of a workload with status updates, and the cache reports each write back to the
// controller. The functions in this file prevent both from causing conflicts and repeated reconciles.

// patchFinalizer adds the finalizer without a resourceVersion, which would conflict with the first status updates.
func (p *pass) patchFinalizer(ctx context.Context) error {
	before := p.current
	err := p.patch(ctx, types.StrategicMergePatchType, metadataPath.with(map[string]any{"uid": before.UID, "finalizers": []string{Finalizer}}))
	if err == nil && p.current.supersedes(before) {
		return errStale
	}
	return p.staleIfChanged(ctx, err)
}

// releaseDeployment releases a held Deployment and sets the given annotations, of which nil ones are removed. It
// requires the generation that was checked, which changes with the spec and the annotations, but not with the status.
func (p *pass) releaseDeployment(ctx context.Context, annotations map[string]any) error {
	w := p.current
	ops := append([]op{
		{Op: "test", Path: metadataPath.pointer("uid"), Value: w.UID},
		{Op: "test", Path: metadataPath.pointer("generation"), Value: w.Generation},
	}, releaseOps(w)...)
	for name, value := range annotations {
		if value != nil {
			ops = append(ops, op{Op: "add", Path: metadataPath.pointer("annotations", name), Value: value})
		} else if _, ok := w.Annotations[name]; ok {
			ops = append(ops, op{Op: "remove", Path: metadataPath.pointer("annotations", name)})
		}
	}
	err := p.writeSpec(func() error { return p.patch(ctx, types.JSONPatchType, ops) })
	if err == nil && (p.current.held() || p.current.supersedes(w.withoutRevisionMark())) { // Admission changed the result.
		p.report.requeueWithin(serverBackoff.Initial)
	}
	return p.staleIfChanged(ctx, err)
}

// staleIfChanged returns errStale in place of a rejection if the workload has changed. The API server reports a
// failed precondition of a patch in the same way as a refusal by a policy.
func (p *pass) staleIfChanged(ctx context.Context, err error) error {
	if !apierrors.IsInvalid(err) {
		return err
	}
	generation := p.current.Generation
	if isSuperseded(p.refresh(ctx)) || p.current.Generation != generation {
		return errStale
	}
	return err
}

// writeSpec calls write, which must fail if the spec has changed since the snapshot, and arranges that the resulting
// event starts no reconcile. The generation is recorded first, because the event may arrive before the response.
func (p *pass) writeSpec(write func() error) error {
	next := p.current.Generation + 1
	p.r.mu.Lock()
	p.session.ownGenerations = append(p.session.ownGenerations, next)
	p.r.mu.Unlock()
	err := write()
	if err != nil || p.current.Generation != next {
		p.r.mu.Lock()
		p.session.ownGenerations = nil
		p.r.mu.Unlock()
		p.report.requeueWithin(serverBackoff.Initial) // Another client's event may have been dropped meanwhile.
	}
	return err
}

// wroteSpec reports whether an update consists of one call of writeSpec.
func (r *Reconciler) wroteSpec(before, now client.Object) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, generation := r.sessions[client.ObjectKeyFromObject(now)], now.GetGeneration()
	if s == nil || s.uid != now.GetUID() {
		return false
	}
	own := slices.Contains(s.ownGenerations, generation)
	s.ownGenerations = slices.DeleteFunc(s.ownGenerations, func(g int64) bool { return g <= generation })
	return own && before.GetGeneration()+1 == generation && slices.Equal(before.GetFinalizers(), now.GetFinalizers())
}

// finalizerNeedsRepair reports whether an update changed the finalizers, unless the workload is adopted and has its own.
func finalizerNeedsRepair(before, now *Snapshot) bool {
	return !slices.Equal(before.Finalizers, now.Finalizers) &&
		!(slices.Contains(now.Finalizers, Finalizer) && workload.ParseIntent(now.Annotations).Adopted)
}

// latest returns a workload from the cache, or from the API server if the cache lacks the controller's last write.
func (r *Reconciler) latest(ctx context.Context, key types.NamespacedName) (client.Object, error) {
	o := r.kind.newObject()
	if err := r.Client.Get(ctx, key, o); err != nil {
		return o, err
	}
	if !isOlder(o.GetResourceVersion(), r.session(o).writtenVersion) {
		return o, nil
	}
	o = r.kind.newObject()
	return o, r.Reader.Get(ctx, key, o)
}

// skipStatusUpdates advances the snapshot to a newer version in the cache that has the same spec and user annotations.
func (p *pass) skipStatusUpdates(ctx context.Context) {
	o := p.r.kind.newObject()
	if p.r.Client.Get(ctx, p.key, o) != nil || !isOlder(p.current.ResourceVersion, o.GetResourceVersion()) {
		return
	}
	if w := observe(o); w.Generation == p.current.Generation && !w.supersedes(p.current) {
		p.current = w
	}
}

// isOlder reports whether resourceVersion a precedes b. It reports false if either is empty.
func isOlder(a, b string) bool {
	order, err := resourceversion.CompareResourceVersion(a, b)
	return err == nil && order < 0
}
