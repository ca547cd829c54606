package adoption

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/workload"
)

// A ServiceAccount belongs to the user's chart or GitOps tool. The controller applies only the annotations that bind it to an
// identity, under its own field manager, and never creates or deletes one.

// serviceAccount returns the name of the ServiceAccount of the workload's pods.
func (w *Snapshot) serviceAccount() string {
	return cmp.Or(w.template.Spec.ServiceAccountName, w.template.Spec.DeprecatedServiceAccount, identity.DefaultAccount)
}

// mark returns the value of [radapp.AnnotationIdentityOf] for the workload.
func (w *Snapshot) mark() string { return w.kind.Kind + "/" + w.Name }

// findAccount sets the pass's ServiceAccount, or notes why it cannot get an identity. This precedes the request for
// one, so that nothing is created in vain.
func (p *pass) findAccount(ctx context.Context) (err error) {
	account, name := new(corev1.ServiceAccount), p.current.serviceAccount()
	if name == identity.DefaultAccount {
		p.noteAccountProblem("the " + p.r.kind.Kind + " runs as ServiceAccount default, so every pod in the namespace would get its roles; " +
			"give it a ServiceAccount of its own")
		return nil
	}
	switch err = p.r.Reader.Get(ctx, client.ObjectKey{Namespace: p.key.Namespace, Name: name}, account); {
	case apierrors.IsNotFound(err):
		p.noteAccountProblem("ServiceAccount " + name + " does not exist; create it")
		return nil
	case apierrors.IsForbidden(err):
		p.noteAccountProblem("the controller may not read ServiceAccount " + name + "; " + updateRole)
		return nil
	case err != nil:
		return err
	}
	if p.access.holder, err = p.otherHolder(ctx, account); err != nil {
		return err
	}
	if problem := accountProblem(p.current, account, p.access.holder, p.access.needs[0].grants[0].Kind); problem != "" {
		p.noteAccountProblem(problem)
		return nil
	}
	p.access.account = account
	return nil
}

// accountProblem says why an existing ServiceAccount cannot serve a workload that needs an identity of a kind, or returns "".
// holder is as in [access]. It is pure.
func accountProblem(w *Snapshot, account *corev1.ServiceAccount, holder, kind string) string {
	label, labeled := w.template.Labels[identity.AzureLabel]
	switch azure := kind == arm.GrantAzure; {
	case holder != "" && (!azure || w.kind == jobKind): // Only a variable in env can select another identity, and a Job's env is immutable.
		return fmt.Sprintf("ServiceAccount %s is bound to the identity of %s; give this %s a ServiceAccount of its own",
			account.Name, holder, w.kind.Kind)
	case azure && account.Annotations[identity.AzureClientID] != "" && account.Annotations[radapp.AnnotationIdentityOf] == "":
		return otherIdentity(account, identity.AzureClientID)
	case azure && labeled && label != "true":
		return "the pod template turns Azure Workload Identity off; remove its label " + identity.AzureLabel
	}
	return ""
}

func otherIdentity(account *corev1.ServiceAccount, annotation string) string {
	return fmt.Sprintf("ServiceAccount %s already has another identity, which Radial does not replace; remove its annotation %s, "+
		"or decline the connection's roles with %s<connection>: %s", account.Name, annotation, radapp.AnnotationIAM, identity.None)
}

// noteAccountProblem records why the account is unusable. The delay until the next look at the account grows with the wait.
func (p *pass) noteAccountProblem(message string) {
	p.facts.accountProblem = message
	delay := serverBackoff.Initial
	if since := p.session.unreadySince; !since.IsZero() {
		delay = min(max(delay, p.r.now().Sub(since)/4), serverBackoff.Max)
	}
	p.report.requeueWithin(delay)
}

// otherHolder returns the other workload that has bound a ServiceAccount and still runs as it, or "".
func (p *pass) otherHolder(ctx context.Context, account *corev1.ServiceAccount) (string, error) {
	mark := account.Annotations[radapp.AnnotationIdentityOf]
	kindName, name, _ := strings.Cut(mark, "/")
	kind := kindNamed(kindName)
	if mark == p.current.mark() || kind == nil || name == "" || !plainName(name) {
		return "", nil
	}
	o := kind.newObject()
	if err := p.r.Reader.Get(ctx, client.ObjectKey{Namespace: account.Namespace, Name: name}, o); err != nil {
		return "", client.IgnoreNotFound(err)
	}
	if w := observe(o); w.finished || w.serviceAccount() != account.Name || !workload.ParseIntent(w.Annotations).Adopted {
		return "", nil
	}
	return kindName + " " + name, nil
}

// checkBinding notes a problem if binding the account would overwrite what somebody else has set.
func (p *pass) checkBinding() {
	account, wanted := p.access.account, p.access.identity.Annotations
	if p.access.holder != "" {
		p.report.warn(radapp.ConditionSharedServiceAccount, fmt.Sprintf("%s also runs as ServiceAccount %s. Each has its own identity, "+
			"but the pods of one can sign in as the other; give them separate ServiceAccounts to prevent that", p.access.holder, account.Name))
		return
	}
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		if have := account.Annotations[key]; have != "" && have != wanted[key] && !ownsAlone(account, metadataPath.managed("annotations", key)) {
			p.noteAccountProblem(otherIdentity(account, key))
			return
		}
	}
}

// bindAccount gives the ServiceAccount the annotations of the identity, and takes them from one that is no longer used.
func (p *pass) bindAccount(ctx context.Context) error {
	if !p.plan.inject && !p.current.finished {
		return nil
	}
	if p.outage != nil { // A recalled identity may be forged, so only the server's word changes a ServiceAccount.
		return nil
	}
	a, name := p.access, ""
	if a.identity != nil {
		name = a.account.Name
	}
	var err error
	if before := parseStatus(p.current).ServiceAccount; before != "" && before != name {
		err = p.unbind(ctx, before)
	}
	if err == nil && a.identity != nil && a.holder == "" {
		annotations := map[string]string{radapp.AnnotationIdentityOf: p.current.mark()}
		maps.Copy(annotations, a.identity.Annotations)
		differs := func(key string) bool { return a.account.Annotations[key] != annotations[key] }
		if slices.ContainsFunc(slices.Collect(maps.Keys(annotations)), differs) {
			err = p.annotate(ctx, a.account, annotations)
		}
	}
	if err == nil {
		p.report.account = &name
	}
	return p.reportFailure(ctx, "cannot bind the ServiceAccount to its cloud identity", err)
}

// releaseAccount unbinds the ServiceAccount of a workload that is no longer managed. A failure never blocks a deletion,
// because the identity is deleted anyway.
func (p *pass) releaseAccount(ctx context.Context) error {
	name := parseStatus(p.current).ServiceAccount
	if name == "" && p.r.hasGrants(p.current.object) {
		name = p.current.serviceAccount()
	}
	if name == "" {
		return nil
	}
	err := p.unbind(ctx, name)
	if err != nil && !apierrors.IsConflict(err) {
		p.r.Log.Warn("cannot remove the cloud identity from a ServiceAccount", "namespace", p.key.Namespace, "serviceAccount", name, "error", err)
		return nil
	}
	return err
}

// unbind removes the controller's annotations from a ServiceAccount, if they are this workload's.
func (p *pass) unbind(ctx context.Context, name string) error {
	account := new(corev1.ServiceAccount)
	if !plainName(name) { // The status can be forged.
		return nil
	}
	err := p.r.Reader.Get(ctx, client.ObjectKey{Namespace: p.key.Namespace, Name: name}, account)
	if err == nil && account.Annotations[radapp.AnnotationIdentityOf] == p.current.mark() {
		err = p.annotate(ctx, account, nil)
	}
	return client.IgnoreNotFound(err)
}

// annotate makes the given annotations all that the controller has applied to a ServiceAccount. It fails if that has changed.
func (p *pass) annotate(ctx context.Context, account *corev1.ServiceAccount, annotations map[string]string) error {
	set := corev1ac.ServiceAccount(account.Name, account.Namespace).WithUID(account.UID).WithResourceVersion(account.ResourceVersion).
		WithAnnotations(annotations)
	return p.r.Client.Apply(ctx, set, client.FieldOwner(FieldManager), client.ForceOwnership)
}

// hasLabel reports whether the pods of a template get a token from Azure Workload Identity.
func hasLabel(template *corev1.PodTemplateSpec) bool {
	return template.Labels[identity.AzureLabel] == "true"
}

// hasInjectedLabel reports whether the template has that label for an identity that the controller has injected.
func (w *Snapshot) hasInjectedLabel() bool {
	return hasLabel(w.template) && parseStatus(w).ServiceAccount != ""
}

// ownsLabel reports whether only the controller has set the label of Azure Workload Identity in the pod template. The snapshot must have
// its managedFields.
func (w *Snapshot) ownsLabel() bool {
	return w.kind != jobKind && ownsAlone(w.object, w.kind.template.managed("metadata", "labels", identity.AzureLabel))
}

// ownsAlone reports whether the controller is the only manager of an object's field.
func ownsAlone(o metav1.Object, field fieldpath.Path) bool {
	managers := slices.DeleteFunc(slices.Clone(o.GetManagedFields()), func(m metav1.ManagedFieldsEntry) bool {
		return !managedFields(m).Has(field)
	})
	return len(managers) == 1 && managers[0].Manager == FieldManager
}

// labelJob adds the label to a Job's pod template. Kubernetes allows that only while the Job is suspended and has never started.
func (p *pass) labelJob(ctx context.Context) error {
	if !p.plan.inject || !p.injection.Label || hasLabel(p.current.template) {
		return nil
	}
	labels := map[string]string{identity.AzureLabel: "true"}
	maps.Copy(labels, p.current.template.Labels)
	err := p.jsonPatch(ctx, []op{{Op: "add", Path: jobKind.template.pointer("metadata", "labels"), Value: labels}})
	return p.reportFailure(ctx, "cannot label the pods; create the Job again with "+identity.AzureLabel+`: "true" among their labels`, err)
}
