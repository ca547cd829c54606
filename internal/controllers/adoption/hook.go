package adoption

import (
	"context"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// Helm 4 does not always wait until it has deleted the hook of the previous release. It then writes the new hook onto the
// old one, and takes that for done. So a hook Job has no finalizer. A tombstone that is written in advance deletes its
// container resource once the Job is gone.

const (
	annotationHelmHook = "helm.sh/hook"
	// hookRecheck is when a tombstone looks for its Job again without an event.
	hookRecheck = 5 * time.Minute
)

// guardJobDeletion makes sure that the deletion of a Job also deletes its container resource. A hook with a cloud identity
// needs the finalizer, because its ServiceAccount must be unbound.
func (p *pass) guardJobDeletion(ctx context.Context) error {
	w := p.current
	if w.Annotations[annotationHelmHook] == "" || len(p.access.needs) > 0 || parseStatus(w).ServiceAccount != "" {
		return p.addFinalizer(ctx)
	}
	if id := p.containerID(); !id.IsZero() && !id.Equal(p.session.hookResource) {
		if err := p.writeTombstones(ctx, []core.ID{id}); err != nil {
			return p.reportFailure(ctx, "cannot record the hook in the controller's namespace", err)
		}
		p.session.hookResource = id
	}
	if !slices.Contains(w.Finalizers, Finalizer) {
		return nil
	}
	err := p.removeFinalizer(ctx)
	if err == nil && p.current.supersedes(w) {
		return errStale
	}
	return p.reportFailure(ctx, "cannot remove the finalizer", err)
}

// hookExists reports whether the Job with the given name and UID has not been deleted yet.
func (r *Reconciler) hookExists(ctx context.Context, key client.ObjectKey, uid string) (bool, error) {
	var job batchv1.Job
	err := r.Reader.Get(ctx, key, &job)
	return err == nil && job.UID == types.UID(uid), client.IgnoreNotFound(err)
}

// hookDeletions queues the tombstone of a deleted hook.
func (r *Reconciler) hookDeletions() handler.EventHandler {
	return handler.Funcs{DeleteFunc: func(_ context.Context, e event.DeleteEvent, _ pairing.Queue) {
		if annotations := e.Object.GetAnnotations(); r.kind == jobKind && annotations[annotationHelmHook] != "" {
			p := &pass{r: r, key: client.ObjectKeyFromObject(e.Object), intent: workload.ParseIntent(annotations)}
			p.session = &session{defaults: parseStatus(e.Object).Defaults}
			r.parent.queueTombstone(tombstoneName(p.containerID(), e.Object.GetUID()))
		}
	}}
}
