package confine

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/json"
	psa "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension"
)

const capturesTraffic = "spec.externalIPs can capture the traffic of other namespaces"

func isKind(a extension.Access, group, kind string) bool { return a.Group == group && a.Kind == kind }

// checkObject rejects an object that could be used to escape its namespace. privileged is true if the cluster's
// administrator has allowed privileged pods there.
func (p *Policy) checkObject(a extension.Access, privileged bool) error {
	operator := dataloss.KindFor(schema.GroupKind{Group: a.Group, Kind: a.Kind}).Operator
	switch {
	case isKind(a, "", "Secret") && a.Object["type"] == string(corev1.SecretTypeServiceAccountToken):
		return forbidden("only root may use Secrets of type %s: mount a projected token in the pod instead", corev1.SecretTypeServiceAccountToken)
	case !a.Write:
		return nil
	case isKind(a, "", "ServiceAccount") && (slices.Contains(platformAccounts, a.Name) || p.isPlatformAccount(a, a.Name)):
		return forbidden("only root may change the platform's ServiceAccounts: choose another name")
	case a.Group == v1alpha1.Group && a.Kind != v1alpha1.CloudResourceKind:
		return forbidden("only root may write the operator's objects directly: use the API of projects and services")
	case a.Group == rbacv1.GroupName && a.Object != nil && !privileged:
		return needsPrivilege(a, "roles and bindings can give a pod permission to start privileged pods")
	case operator != nil && operator.Pods != nil && a.Object != nil:
		return p.checkOperand(a, operator, privileged)
	case isKind(a, "", "Service") && !privileged:
		value, _, _ := unstructured.NestedFieldNoCopy(a.Object, "spec", "externalIPs")
		if addresses, _ := value.([]any); len(addresses) > 0 {
			return needsPrivilege(a, capturesTraffic)
		}
	}
	pods, err := podTemplates(a)
	if err != nil {
		return err
	}
	for _, pod := range pods {
		if err := p.checkPod(a, pod, privileged); err != nil {
			return err
		}
	}
	return nil
}

func needsPrivilege(a extension.Access, reason string) error {
	return forbidden("%s: a cluster administrator can allow that with `kubectl label namespace %s %s=%s`",
		reason, a.Namespace, psa.EnforceLevelLabel, psa.LevelPrivileged)
}

func (p *Policy) isPlatformAccount(a extension.Access, name string) bool {
	return strings.EqualFold(a.Cluster, p.Cluster) && slices.Contains(p.Accounts, a.Namespace+"/"+name)
}

var podSecurity = sync.OnceValues(func() (policy.Evaluator, error) {
	return policy.NewEvaluator(policy.DefaultChecks(), nil)
})

// checkPod rejects a pod that runs as one of the platform's accounts or violates the baseline Pod Security
// Standard.
func (p *Policy) checkPod(a extension.Access, pod corev1.PodTemplateSpec, privileged bool) error {
	//lint:ignore SA1019 Kubernetes still honors this field in a manifest.
	if account := cmp.Or(pod.Spec.ServiceAccountName, pod.Spec.DeprecatedServiceAccount, "default"); p.isPlatformAccount(a, account) {
		return forbidden("only root may run pods as ServiceAccount %s, which belongs to the platform: choose another", account)
	}
	if privileged {
		return nil
	}
	evaluator, err := podSecurity()
	if err != nil {
		return err
	}
	baseline := psa.LevelVersion{Level: psa.LevelBaseline, Version: psa.LatestVersion()}
	if result := policy.AggregateCheckResults(evaluator.EvaluatePod(baseline, &pod.ObjectMeta, &pod.Spec)); !result.Allowed {
		return needsPrivilege(a, "its pods violate the baseline Pod Security Standard ("+result.ForbiddenReason()+")")
	}
	return nil
}

// podTemplatePaths are the paths of the pod template in built-in kinds, and in custom kinds that follow their
// conventions.
var podTemplatePaths = [][]string{{"template"}, {"spec", "template"}, {"spec", "jobTemplate", "spec", "template"}}

// podTemplates returns the pods that an object describes.
func podTemplates(a extension.Access) ([]corev1.PodTemplateSpec, error) {
	paths := podTemplatePaths
	if isKind(a, "", "Pod") {
		paths = [][]string{{}}
	}
	var pods []corev1.PodTemplateSpec
	for _, path := range paths {
		value, found, _ := unstructured.NestedFieldNoCopy(a.Object, path...)
		if !found || a.Object == nil {
			continue
		}
		// Like the API server's, this decoder is case-sensitive.
		var pod corev1.PodTemplateSpec
		raw, err := json.Marshal(value)
		if err == nil {
			err = json.Unmarshal(raw, &pod)
		}
		if err == nil {
			pods = append(pods, pod)
		} else if !strings.Contains(a.Group, ".") { // A custom kind may mean something else by "template".
			return nil, core.Errorf(core.CodeInvalidTemplate,
				"a field of its pod has a value of the wrong type: compare it with `kubectl explain pod.spec`")
		}
	}
	return pods, nil
}
