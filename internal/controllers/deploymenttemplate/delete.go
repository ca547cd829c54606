package deploymenttemplate

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
)

// errFinalized ends the reconcile of a template that no longer exists.
var errFinalized = errors.New("the template is deleted")

// isLeaving reports whether the template was deleted, or has lost its entry.
func (p *pass) isLeaving() bool { return p.unlisted || !p.template.DeletionTimestamp.IsZero() }

// action returns what the stack does with the resources of a template that is leaving.
func (p *pass) action() string {
	t := p.template
	if t.Spec.Suspend || radapp.EffectiveDeletionPolicy(t.Spec.DeletionPolicy, t.Annotations) == radapp.DeletionPolicyRetain {
		return detach
	}
	return actionOf(t)
}

// deleteIfUnlisted deletes the stack and then the template if the repository's configuration no longer lists the template. It does so only
// while the source is still at the revision that dropped the entry.
func (p *pass) deleteIfUnlisted(ctx context.Context) error {
	t := p.template
	digest := t.Annotations[radapp.AnnotationUnlisted]
	if digest == "" || !isListed(t) {
		return nil
	}
	if err := p.readSource(ctx); err != nil || p.source.Artifact.Digest != digest {
		return err
	}
	p.unlisted = true
	if err := p.deleteStack(ctx); err != nil {
		return err
	}
	if err := p.removeFinalizer(ctx); err != errFinalized {
		return err
	}
	if err := p.r.cache.Delete(ctx, t, kube.Preconditions{UID: &t.UID}); kube.IgnoreNotFound(err) != nil {
		return err
	}
	return errFinalized
}

// keepIfListed lets a deleted template go without its stack if its configuration still lists it. The repository creates it again,
// and the new object takes the stack over.
func (p *pass) keepIfListed(ctx context.Context) error {
	t := p.template
	if !isListed(t) {
		return nil
	}
	var namespace corev1.Namespace
	if err := p.r.live.Get(ctx, kube.ObjectKey{Name: t.Namespace}, &namespace); err != nil || !namespace.DeletionTimestamp.IsZero() {
		return err
	}

	listed, err := p.isStillListed(ctx)
	s, unread := errors.AsType[*stop](err)
	switch {
	case listed:
		return p.removeFinalizer(ctx)
	case !unread:
		return err
	case s.reason == radapp.ReasonSourceNotFound, s.reason == radapp.ReasonSourceRefused, p.action() == detach:
		p.source = nil // Nothing asks for the template again, or its resources stay anyway.
		return nil
	}
	s.after = accessRetry
	s.message += ". The deletion waits until the configuration can be read; to delete the resources regardless, remove the annotation " +
		radapp.AnnotationRepository
	return s
}

// isStillListed reports whether the configuration has an entry for the template. It returns a stop if it cannot tell.
func (p *pass) isStillListed(ctx context.Context) (bool, error) {
	if err := p.readSource(ctx); err != nil {
		return false, err
	}
	files, err := p.r.download(ctx, p.source)
	if err != nil {
		return false, err
	}

	entries, err := readConfig(files)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		p.source = nil // It has no peers to offer either.
		return false, nil
	case err != nil:
		return false, configError(p.source.Ref, err)
	}
	return slices.ContainsFunc(entries, func(e entry) bool { return e.key() == kube.ObjectKeyFromObject(p.template) }), nil
}

// deleteStack returns nil when the template has no stack left. The server decides about each resource.
func (p *pass) deleteStack(ctx context.Context) (err error) {
	if p.id, err = core.ParseID(p.stored.Stack); err != nil {
		p.id, err = stackID(p.r.Cluster, p.template) // The status may have been lost.
	}
	if err != nil || isOfRadius(&p.stored) {
		return nil
	}
	p.track(p.id)
	p.inputs = "delete-" + hashOf(p.template.Spec, p.template.Annotations[radapp.AnnotationRequestedAt],
		p.template.Annotations[radapp.AnnotationUnlisted])
	if err := p.observeStack(ctx); err != nil {
		return err
	}
	if s := p.pendingFailure(); s != nil && p.stack != nil {
		return s
	}
	if err := p.awaitNewPeers(); err != nil {
		return err
	}
	if err := p.declarePeers(ctx); err != nil {
		return err
	}
	if p.unlisted { // If the entry returns, the template is sent again, which withdraws the plan of the deletion.
		p.template.Status.StatusHash = awaitsApproval
	}
	written, err := p.r.Server.RemoveOwnedStack(ctx, p.id, p.action(), string(p.template.UID))
	switch {
	case core.IsCode(err, core.CodeNameConflict), core.IsCode(err, core.CodeNotFound), err == nil && written.Missing:
		return nil
	case err != nil:
		return p.refusedDeletion(ctx, err)
	}
	p.log.Info("deleting the stack because its owner was deleted", "stack", p.id.String(), "resources", p.action())
	return p.started(pairing.DELETE, written)
}

// refusedDeletion is [pass.refused], and adds to the message about a plan how the resources can be kept.
func (p *pass) refusedDeletion(ctx context.Context, refusal error) error {
	err := p.refused(refusal)
	s, ok := errors.AsType[*stop](err)
	switch lost := pairing.DescribeLostNamespace(ctx, p.r.live, p.template.Namespace, refusal); {
	case !ok || s.reason != radapp.ReasonWaitingForApproval && s.reason != radapp.ReasonPlanRejected:
	case lost != "":
		s.message = lost
	case p.unlisted:
		s.message += ". To keep the resources, restore the entry in " + configName
	case p.action() != detach:
		s.message += ". To keep the resources, set spec.deletionPolicy to Retain; a new template then takes them over"
	}
	return err
}

// removeFinalizer returns errFinalized if it succeeds.
func (p *pass) removeFinalizer(ctx context.Context) error {
	if err := p.patchFinalizer(ctx, controllerutil.RemoveFinalizer); kube.IgnoreNotFound(err) != nil {
		return err
	}
	return errFinalized
}
