package adoption

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
)

// A connection Secret is immutable and named by a hash of its content, so that an old revision, or a rollback
// to it, still finds its data. The workload owns the Secret while its template refers to it. After that, the
// revisions that still refer to it own it. The garbage collector deletes it with its owners, so the
// controller never needs to list or watch Secrets.

// ownerReference does not set blockOwnerDeletion, because nothing needs to wait for a Secret.
func ownerReference(kind schema.GroupVersionKind, o client.Object) *metav1ac.OwnerReferenceApplyConfiguration {
	return metav1ac.OwnerReference().WithAPIVersion(kind.GroupVersion().String()).WithKind(kind.Kind).WithName(o.GetName()).WithUID(o.GetUID())
}

func (w *Snapshot) owns(s *corev1.Secret) bool {
	return slices.ContainsFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == w.UID })
}

// applySecret makes sure that the injection's Secret exists and is monitored.
func (p *pass) applySecret(ctx context.Context) error {
	if !p.decision.inject {
		return nil
	}
	if len(p.injection.Variables) == 0 {
		p.r.secrets.Forget(p.key)
		return nil
	}
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: p.key.Namespace, Name: p.injection.Secret}}
	err := p.ensureSecret(ctx, s)
	if err == nil {
		p.r.secrets.Track(p.key, s.Name, s.ResourceVersion)
	}
	return p.reportSecretFailure(ctx, err)
}

// reportSecretFailure is reportFailure for a write of the connection data.
func (p *pass) reportSecretFailure(ctx context.Context, err error) error {
	if err != nil && !isSuperseded(err) { // A policy may quote the data that it refuses.
		var values redact.Values
		values.Add(p.variables)
		err = errors.New(values.Text(err.Error()))
	}
	return p.reportFailure(ctx, "cannot write the connection Secret", err)
}

// ensureSecret creates the Secret that s names, or makes the workload the owner of an existing one with equal data.
func (p *pass) ensureSecret(ctx context.Context, s *corev1.Secret) error {
	data := make(map[string][]byte, len(p.variables))
	for name, value := range p.variables {
		data[name] = []byte(value)
	}
	switch err := p.r.Reader.Get(ctx, client.ObjectKeyFromObject(s), s); {
	case apierrors.IsNotFound(err):
		s.Data = data
	case err != nil:
		return err
	case !maps.EqualFunc(s.Data, data, bytes.Equal):
		return core.Errorf(core.CodeConflict,
			"Secret %s/%s already exists with different content; delete it so that the controller can create the connection Secret",
			s.Namespace, s.Name)
	case s.DeletionTimestamp == nil && p.current.owns(s):
		return nil
	}
	return p.writeSecret(ctx, s, ownerReference(p.r.kind.GroupVersionKind, p.current.object))
}

// writeSecret applies a connection Secret with the given owners and updates the resourceVersion of s.
func (p *pass) writeSecret(ctx context.Context, s *corev1.Secret, owners ...*metav1ac.OwnerReferenceApplyConfiguration) error {
	set := corev1ac.Secret(s.Name, s.Namespace).WithType(corev1.SecretTypeOpaque).WithImmutable(true).WithData(s.Data).
		WithOwnerReferences(owners...).WithLabels(map[string]string{"app.kubernetes.io/managed-by": FieldManager})
	if s.UID != "" {
		set.WithUID(s.UID).WithResourceVersion(s.ResourceVersion)
	}
	if err := p.r.Client.Apply(ctx, set, client.FieldOwner(FieldManager), client.ForceOwnership); err != nil {
		return err
	}
	s.ResourceVersion = *set.ResourceVersion
	return nil
}

// retireOldSecrets cleans up after each change of the template. A failure is no reason to hold the rollout.
func (p *pass) retireOldSecrets(ctx context.Context) (err error) {
	if !p.decision.inject || p.session.secretsRetired || len(p.initial.secrets)+len(p.session.unusedSecrets) == 0 && p.injection.Hash == "" {
		return nil
	}
	if p.session.secretsRetired, err = p.retireSecrets(ctx); isSuperseded(err) {
		return err
	} else if err != nil { // Only the reason is logged, because a policy's message may quote the old data.
		p.r.Log.Warn("cannot clean up old connection Secrets",
			"namespace", p.key.Namespace, "kind", p.r.kind.Kind, "workload", p.key.Name, "reason", apierrors.ReasonForError(err))
	}
	if !p.session.secretsRetired {
		p.report.requeueWithin(revisionRetryDelay)
	}
	return nil
}

// retireSecrets transfers each Secret that the template no longer uses to the revisions that still do, or deletes
// it if there are none. done is false if a Secret stays because such a revision may yet be created.
func (p *pass) retireSecrets(ctx context.Context) (done bool, err error) {
	if p.initial.Generation == 1 && len(p.initial.secrets) == 0 { // A new workload has no earlier templates.
		return true, nil
	}
	if p.r.kind == cronJobKind && p.awaitLateJobs() {
		return false, nil
	}
	revisions, err := listRevisions(ctx, p.r.Reader, p.current.object)
	if err != nil {
		return false, err
	}
	owners := make(map[string][]*metav1ac.OwnerReferenceApplyConfiguration)
	for _, name := range slices.Concat(p.initial.secrets, p.session.unusedSecrets) {
		owners[name] = nil
	}
	for _, r := range revisions {
		for _, name := range secretsOf(p.key.Name, r.template) {
			owners[name] = append(owners[name], r.owner)
		}
	}
	for _, name := range p.current.secrets {
		delete(owners, name)
	}
	done = true
	for _, name := range slices.Sorted(maps.Keys(owners)) {
		s := new(corev1.Secret)
		err := p.r.Reader.Get(ctx, types.NamespacedName{Namespace: p.key.Namespace, Name: name}, s)
		switch {
		case err != nil, !p.current.owns(s):
		case len(owners[name]) > 0:
			err = p.writeSecret(ctx, s, owners[name]...)
		case p.initial.revisionsComplete:
			err = p.r.Client.Delete(ctx, s, client.Preconditions{UID: &s.UID, ResourceVersion: &s.ResourceVersion})
		default:
			done = false
		}
		if client.IgnoreNotFound(err) != nil {
			return false, err
		}
	}
	p.session.unusedSecrets = nil
	return done, nil
}

// awaitLateJobs records the Secrets that a CronJob has stopped using, and reports whether Kubernetes may still create
// a Job from an earlier template. A CronJob has no observedGeneration that would show this.
func (p *pass) awaitLateJobs() bool {
	s := p.session
	for _, name := range p.initial.secrets {
		if !slices.Contains(p.current.secrets, name) {
			s.unusedSecrets, s.unusedSince = append(s.unusedSecrets, name), p.r.now()
		}
	}
	return p.r.now().Sub(s.unusedSince) < revisionRetryDelay
}
