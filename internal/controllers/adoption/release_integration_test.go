//go:build integration

package adoption

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// installPolicy installs an admission policy for the controller's writes of a resource in the test's namespace,
// and waits until it is active. kind is Validating or Mutating.
func (s *system) installPolicy(t *testing.T, kind, resource, rules string) (remove func()) {
	t.Helper()
	head := fmt.Sprintf("apiVersion: admissionregistration.k8s.io/v1\nmetadata: {name: %s}\nkind: %sAdmissionPolicy", s.ns, kind)
	policy := s.applyYAML(t, "", head+fmt.Sprintf(`
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %s}}
    resourceRules: [{apiGroups: ['*'], apiVersions: [v1], resources: [%s, configmaps], operations: [CREATE, UPDATE]}]
  matchConditions: [{name: writer, expression: "object.metadata.name == 'probe' ? object.missing == 1 : request.userInfo.username == '%s'"}]
  %s`, s.ns, resource, controllerUser, rules))
	actions := map[string]string{"Validating": ", validationActions: [Deny]"}[kind]
	binding := s.applyYAML(t, "", head+"Binding\nspec: {policyName: "+s.ns+actions+"}")
	wait.Until(t, "the policy to reject the probe", func() bool {
		return s.user.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "probe"}}, kube.DryRunAll) != nil
	})
	return func() {
		must(t, s.user.Delete(t.Context(), binding))
		must(t, s.user.Delete(t.Context(), policy))
	}
}

// mutation returns a policy rule that patches Deployments once they have variables.
func mutation(patch string) string {
	return `reinvocationPolicy: Never
  mutations: [{patchType: JSONPatch, jsonPatch: {expression: "has(object.spec.template.spec.containers[0].env) ? [JSONPatch{` +
		patch + `}] : []"}}]`
}

func TestMutatorMayCompleteSecretReferences(t *testing.T) {
	t.Parallel()
	if cluster(t).NeedsWebhook(t) {
		t.Skip("this Kubernetes has no policy that could act as the other mutator: run `make test COMPILE=1`")
	}
	s := start(t)
	defer s.installPolicy(t, "Mutating", "deployments",
		mutation(`op: 'add', path: '/spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/optional', value: false`))()
	d := s.deployment(connect("redis", "db"))
	s.create(t, s.recipe("db"), d)
	if d = s.awaitReady(t, d); secretRef(envOf(d)[0]).Optional == nil {
		t.Errorf("the mutation is missing: %s", show(d))
	}
}
