package operator

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/identity"
)

// These are the reasons of identity.Condition. Its status is True only for reasonReady and reasonShared.
const (
	reasonReady              = "Ready"
	reasonShared             = "SharedServiceAccount"
	reasonWaiting            = "Waiting"
	reasonFailed             = "Failed"
	reasonNoProvider         = "NoCloudProvider"
	reasonNoProject          = "NotInAProject"
	reasonDefaultAccount     = "DefaultServiceAccount"
	reasonAccountNotFound    = "ServiceAccountNotFound"
	reasonAccountConflict    = "ServiceAccountConflict"
	reasonServiceHasName     = "NameIsAService"
	reasonServiceAccountUsed = "ServiceAccountOfAService"
	reasonBadName            = "NameTooLongOrDotted"
	reasonBadValue           = "InvalidAnnotation"
)

// serviceAccountOf returns the ServiceAccount name of a Deployment's pods.
func serviceAccountOf(d *appsv1.Deployment) string {
	if n := d.Spec.Template.Spec.ServiceAccountName; n != "" {
		return n
	}
	return identity.DefaultAccount
}

// projectOf returns the project that a namespace belongs to, or "".
func projectOf(namespace string) string {
	id, ok := strings.CutPrefix(namespace, v1alpha1.NamespacePrefix)
	if !ok || v1alpha1.ValidateProject(id) != nil {
		return ""
	}
	return id
}

// identityResult is the outcome of reconciling a Deployment's identity.
type identityResult struct {
	reason, message, identity string
	ok                        bool
}

// workloadState is the observed state that determines whether a Deployment can have an identity.
type workloadState struct {
	Deployment *appsv1.Deployment
	// HasProvider is true if the installation has a cloud provider.
	HasProvider bool
	// ServiceExists is true if a service has the Deployment's name. AccountManaged is true if the
	// ServiceAccount belongs to a service or project.
	ServiceExists, AccountManaged bool
	// AccountExists is true if the Deployment's ServiceAccount exists.
	AccountExists bool
	// FirstRequester is an older Deployment that requests an identity for the same ServiceAccount, if any.
	FirstRequester string
}

// checkEligibility returns the reason why the Deployment cannot have an identity, or nil if it can.
func (w workloadState) checkEligibility() *identityResult {
	d := w.Deployment
	reject := func(reason, format string, args ...any) *identityResult {
		return &identityResult{reason: reason, message: fmt.Sprintf(format, args...)}
	}
	account := serviceAccountOf(d)
	switch {
	case !w.HasProvider:
		return reject(reasonNoProvider, "identities are unavailable because the installation has no cloud provider")
	case projectOf(d.Namespace) == "":
		return reject(reasonNoProject, "namespace %s does not belong to a project; identities are available only in namespaces named %s<project>",
			d.Namespace, v1alpha1.NamespacePrefix)
	case v1alpha1.ValidateName("workload", d.Name) != nil:
		return reject(reasonBadName,
			"the Deployment's name is used for the identity and must be at most 63 characters of a-z, 0-9 and hyphens")
	case w.ServiceExists:
		return reject(reasonServiceHasName, "the project already has a service named %s; rename the Deployment", d.Name)
	case account == identity.DefaultAccount:
		return reject(reasonDefaultAccount,
			"the Deployment uses ServiceAccount default, which every pod in the namespace can use; give it its own ServiceAccount")
	case w.AccountManaged:
		return reject(reasonServiceAccountUsed, "ServiceAccount %s belongs to a service or project; give the Deployment its own", account)
	case !w.AccountExists:
		return reject(reasonAccountNotFound, "the Deployment's ServiceAccount %s does not exist", account)
	}
	return nil
}

// report returns the value of the status annotation. It preserves the transition time if the status is
// unchanged.
func (s identityResult) report(before identity.Report, now time.Time) string {
	status := metav1.ConditionFalse
	switch {
	case s.ok:
		status = metav1.ConditionTrue
	case s.reason == reasonWaiting:
		status = metav1.ConditionUnknown
	}
	c := metav1.Condition{
		Type: identity.Condition, Status: status, Reason: s.reason, Message: v1alpha1.Clean(s.message),
		LastTransitionTime: metav1.NewTime(now.UTC().Truncate(time.Second)),
	}
	for _, b := range before.Conditions {
		if b.Type == c.Type && b.Status == c.Status {
			c.LastTransitionTime = b.LastTransitionTime
		}
	}
	raw, err := json.Marshal(identity.Report{Identity: s.identity, Conditions: []metav1.Condition{c}})
	if err != nil {
		panic("service: cannot encode report as JSON: " + err.Error()) // Its fields are always encodable.
	}
	return string(raw)
}

// identityResultOf converts the state of an identity request into a result and the annotations for the
// ServiceAccount.
func identityResultOf(v requestState, account string) (identityResult, map[string]string) {
	p := newPart(&v)
	id := parseOutputs(&p, v1alpha1.ParseIdentityAnswer)
	switch {
	case p.failed():
		return identityResult{reason: reasonFailed, message: p.Detail}, nil
	case p.done():
		return identityResult{
			reason: reasonReady, ok: true, identity: id.Identity, message: "ServiceAccount " + account + " is bound to " + id.Identity,
		}, id.ServiceAccountAnnotations
	}
	if p.Detail == "" {
		p.Detail = "waiting on the cloud provider for the identity"
	}
	return identityResult{reason: reasonWaiting, message: p.Detail}, nil
}
