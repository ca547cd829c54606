package adoption

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/workload"
)

// A ServiceAccount belongs to the user's chart or GitOps tool. The controller applies only the annotations that bind it to an
// identity, under its own field manager, and never creates or deletes one. The workloads of a ServiceAccount share an identity from a
// recipe, so its annotations stay until the last of them leaves.

// serviceAccount returns the name of the ServiceAccount of the workload's pods.
func (w *Snapshot) serviceAccount() string {
	//lint:ignore SA1019 Kubernetes still honors this field in a manifest.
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

	kind := p.access.needs[0].grants[0].Kind
	if shared := kind == identity.GrantRecipe && account.Annotations[identity.AnnotationBoundAt] != ""; !shared {
		holders, err := p.otherHolders(ctx, account)
		if err != nil {
			return err
		}
		p.access.holder = strings.ReplaceAll(strings.Join(holders, " and "), "/", " ")
	}
	if problem := accountProblem(p.current, account, p.access.holder, kind); problem != "" {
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
	binding := identity.BindingIn(account.Annotations, kind)
	switch azure := kind == arm.GrantAzure; {
	case holder != "" && (!azure || w.kind == jobKind): // Only a variable in env can select another identity, and a Job's env is immutable.
		return fmt.Sprintf("ServiceAccount %s is bound to the identity of %s; give this %s a ServiceAccount of its own",
			account.Name, holder, w.kind.Kind)
	case binding != "" && account.Annotations[radapp.AnnotationIdentityOf] == "":
		return otherIdentity(account, binding)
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

// holdersOf returns the workloads other than w that have bound a ServiceAccount.
func (w *Snapshot) holdersOf(account *corev1.ServiceAccount) []string {
	return slices.DeleteFunc(marksOf(account), func(mark string) bool { return mark == w.mark() })
}

func marksOf(account *corev1.ServiceAccount) []string {
	return strings.Fields(account.Annotations[radapp.AnnotationIdentityOf])
}

// otherHolders returns the other workloads that have bound a ServiceAccount and still run as it.
func (p *pass) otherHolders(ctx context.Context, account *corev1.ServiceAccount) (holders []string, _ error) {
	for _, mark := range p.current.holdersOf(account) {
		kindName, name, _ := strings.Cut(mark, "/")
		kind := kindNamed(kindName)
		if kind == nil || name == "" || !plainName(name) {
			continue
		}
		o := kind.newObject()
		if err := p.r.Reader.Get(ctx, client.ObjectKey{Namespace: account.Namespace, Name: name}, o); apierrors.IsNotFound(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		if w := observe(o); !w.finished && w.serviceAccount() == account.Name && workload.ParseIntent(w.Annotations).Adopted {
			holders = append(holders, mark)
		}
	}
	return holders, nil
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

	if p.access.identity.Kind == identity.GrantRecipe {
		p.facts.boundAt = p.facts.now
		if at, err := time.Parse(time.RFC3339Nano, account.Annotations[identity.AnnotationBoundAt]); err == nil && annotated(account, wanted) {
			p.facts.boundAt = at
		}
	}
}

// annotated reports whether a ServiceAccount has all the given annotations.
func annotated(account *corev1.ServiceAccount, annotations map[string]string) bool {
	for key, value := range annotations {
		if account.Annotations[key] != value {
			return false
		}
	}
	return true
}

// binding returns the annotations that bind the ServiceAccount to the workload's identity.
func (p *pass) binding() map[string]string {
	annotations, marks := map[string]string{}, []string{p.current.mark()}
	maps.Copy(annotations, p.access.identity.Annotations)
	if p.access.identity.Kind == identity.GrantRecipe {
		marks = append(marks, p.current.holdersOf(p.access.account)...)
		annotations[identity.AnnotationBoundAt] = p.facts.boundAt.UTC().Format(time.RFC3339Nano)
	}
	slices.Sort(marks)
	annotations[radapp.AnnotationIdentityOf] = strings.Join(marks, " ")
	return annotations
}

// bindAccount gives the ServiceAccount the annotations of the identity, and takes them from one that is no longer used.
func (p *pass) bindAccount(ctx context.Context) error {
	if !p.plan.inject && !p.decision.binds && !p.current.finished {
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
	if before := p.boundAccount(); before != "" && before != name {
		err = p.unbind(ctx, before)
	}
	if err == nil && a.identity != nil && a.holder == "" {
		if annotations := p.binding(); !annotated(a.account, annotations) {
			err = p.annotate(ctx, a.account, annotations)
		}
	}
	if err == nil {
		p.report.account = &name
	}
	return p.reportFailure(ctx, "cannot bind the ServiceAccount to its cloud identity", err)
}

// boundAccount returns the ServiceAccount that the workload may have bound, or "". The status is written only after the binding.
func (p *pass) boundAccount() string {
	name := parseStatus(p.current).ServiceAccount
	if name == "" && p.r.hasGrants(p.current.object) {
		return p.current.serviceAccount()
	}
	return name
}

// releaseAccount unbinds the ServiceAccount of a workload that is no longer managed. A failure never blocks a deletion,
// because the identity is deleted anyway.
func (p *pass) releaseAccount(ctx context.Context) error {
	name := p.boundAccount()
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

// unbind removes the controller's annotations from a ServiceAccount, if they are this workload's and no other shares them.
func (p *pass) unbind(ctx context.Context, name string) error {
	account := new(corev1.ServiceAccount)
	if !plainName(name) { // The status can be forged.
		return nil
	}
	err := p.r.Reader.Get(ctx, client.ObjectKey{Namespace: p.key.Namespace, Name: name}, account)
	if err != nil || !slices.Contains(marksOf(account), p.current.mark()) {
		return client.IgnoreNotFound(err)
	}
	holders, err := p.otherHolders(ctx, account)
	if err != nil {
		return err
	}

	var kept map[string]string
	if len(holders) > 0 {
		kept = maps.Clone(account.Annotations)
		maps.DeleteFunc(kept, func(key, _ string) bool { return !ownsAlone(account, metadataPath.managed("annotations", key)) })
		kept[radapp.AnnotationIdentityOf] = strings.Join(holders, " ")
	}
	return client.IgnoreNotFound(p.annotate(ctx, account, kept))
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
