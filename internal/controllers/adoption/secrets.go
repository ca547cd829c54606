package adoption

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// A connection Secret is immutable and named by a hash of its content, so that an old revision, or a rollback
// to it, still finds its data. retire.go decides how long it stays.

// annotationRecipes lists the Recipes whose connection data the Secret holds, as namespace/name and separated by commas. What these
// Recipes replace stays while a pod has their earlier data.
//
//radial:annotation on connection Secrets; by the controller
const annotationRecipes = "radapp.io/connected-recipes"

// annotationReloaderIgnore keeps Stakater's Reloader from starting a second rollout for a new connection Secret.
const annotationReloaderIgnore = "reloader.stakater.com/ignore"

// stableSecretInterval is the time between two checks of the connection Secrets of workloads that are rolled out. It can be long,
// because a pod that misses its Secret makes that urgent.
const stableSecretInterval = 5 * time.Second

const managedByLabel = "app.kubernetes.io/managed-by"

// connectedRecipes returns the value of [annotationRecipes] for the workload's current connections.
func (p *pass) connectedRecipes() string {
	var keys []string
	for _, v := range p.recipes {
		keys = append(keys, v.key.String())
	}
	slices.Sort(keys)
	return strings.Join(slices.Compact(keys), ",")
}

// ownerReference does not set blockOwnerDeletion, because nothing needs to wait for a Secret.
func ownerReference(kind schema.GroupVersionKind, o metav1.Object) *metav1ac.OwnerReferenceApplyConfiguration {
	return metav1ac.OwnerReference().WithAPIVersion(kind.GroupVersion().String()).WithKind(kind.Kind).WithName(o.GetName()).WithUID(o.GetUID())
}

func (w *Snapshot) owns(s *corev1.Secret) bool {
	return slices.ContainsFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == w.UID })
}

// readSecrets reads those of the named Secrets in the workload's namespace that exist.
func (p *pass) readSecrets(ctx context.Context, names []string) (secrets []*corev1.Secret, _ error) {
	for _, name := range names {
		s := new(corev1.Secret)
		switch err := p.r.Reader.Get(ctx, client.ObjectKey{Namespace: p.key.Namespace, Name: name}, s); {
		case err == nil:
			secrets = append(secrets, s)
		case !apierrors.IsNotFound(err):
			return nil, err
		}
	}
	return secrets, nil
}

// applySecret makes sure that the injection's Secret exists and is monitored.
func (p *pass) applySecret(ctx context.Context) error {
	if !p.plan.inject {
		return nil
	}
	if len(p.injection.Variables) == 0 {
		p.r.secrets.Forget(p.key)
		return nil
	}
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: p.key.Namespace, Name: p.injection.Secret}}
	err := p.ensureSecret(ctx, s)
	if err == nil {
		var age time.Duration
		if !s.CreationTimestamp.IsZero() { // Otherwise this pass has created it.
			age = p.r.now().Sub(s.CreationTimestamp.Time)
		}
		p.r.secrets.TrackStable(p.key, s.Name, s.ResourceVersion, age)
		p.secretVersion = s.ResourceVersion
	}
	return p.reportSecretFailure(ctx, err)
}

// secretUrgency returns a handler that marks a workload's Secret as urgent for the [pairing.SecretMonitor] while the workload is not rolled
// out, because pods cannot start without the Secret.
func (r *Reconciler) secretUrgency() handler.EventHandler {
	update := func(o client.Object) {
		urgent := isRelevant(o)
		if urgent {
			rollout := r.kind.row.FromTyped(o).Rollout
			wantsPods := r.kind.row.Runs != workload.Continuously || rollout.Wanted > 0
			urgent = wantsPods && (!rollout.AllUpdated || !rollout.AllAvailable())
		}
		r.secrets.SetUrgent(client.ObjectKeyFromObject(o), urgent)
	}
	return handler.Funcs{
		CreateFunc: func(_ context.Context, e event.CreateEvent, _ pairing.Queue) { update(e.Object) },
		UpdateFunc: func(_ context.Context, e event.UpdateEvent, _ pairing.Queue) { update(e.ObjectNew) },
		DeleteFunc: func(_ context.Context, e event.DeleteEvent, _ pairing.Queue) {
			r.secrets.SetUrgent(client.ObjectKeyFromObject(e.Object), false)
		},
	}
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
	// Data that returns to earlier values must be recorded as the newest.
	returned := slices.Contains(p.session.unusedSecrets, s.Name) && p.plan.outdated
	switch err := p.r.Reader.Get(ctx, client.ObjectKeyFromObject(s), s); {
	case apierrors.IsNotFound(err):
		s.Data = data
	case err != nil:
		return err
	case !maps.EqualFunc(s.Data, data, bytes.Equal):
		return core.Errorf(core.CodeConflict,
			"Secret %s/%s already exists with different content; delete it so that the controller can create the connection Secret",
			s.Namespace, s.Name)
	case !p.current.owns(s):
		p.session.inheritedSecret = p.current.dataHash == ""
	case s.DeletionTimestamp == nil && s.Annotations[annotationRecipes] == p.connectedRecipes() && p.isRecordedIn(s) && !returned:
		return nil
	}
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationDeliveries, p.deliveryRecord().encode())
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationRecipes, p.connectedRecipes())
	return p.writeSecret(ctx, s, ownerReference(p.r.kind.GroupVersionKind, p.current.object))
}

// writeSecret applies a connection Secret with the given owners and updates the resourceVersion of s.
func (p *pass) writeSecret(ctx context.Context, s *corev1.Secret, owners ...*metav1ac.OwnerReferenceApplyConfiguration) error {
	set := corev1ac.Secret(s.Name, s.Namespace).WithType(corev1.SecretTypeOpaque).WithImmutable(true).WithData(s.Data).
		WithOwnerReferences(owners...).WithLabels(map[string]string{managedByLabel: FieldManager})
	set.WithAnnotations(map[string]string{annotationReloaderIgnore: "true"})
	for _, name := range []string{annotationRecipes, annotationDeliveries} {
		if value := s.Annotations[name]; value != "" {
			set.WithAnnotations(map[string]string{name: value})
		}
	}
	if s.UID != "" {
		set.WithUID(s.UID).WithResourceVersion(s.ResourceVersion)
	}
	if err := p.r.Client.Apply(ctx, set, client.FieldOwner(FieldManager), client.ForceOwnership); err != nil {
		return err
	}
	s.ResourceVersion = *set.ResourceVersion
	return nil
}
