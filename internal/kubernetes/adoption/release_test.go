package adoption

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// eventually polls for a state of the cluster.
func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	err := wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, waitTimeout, true,
		func(context.Context) (bool, error) { return done(), nil })
	if err != nil {
		t.Fatalf("waiting for %s: %v", what, err)
	}
}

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
	eventually(t, "the policy to reject the probe", func() bool {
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

func TestFailedWriteIsReportedAndRetried(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		kind, resource, rules, wantErr string
		inStatus                       bool
	}{
		"the Secret is refused": {"Validating", "secrets",
			`validations: [{expression: "false", messageExpression: "'over quota: ' + string(object.data.CONNECTION_REDIS_URL)"}]`,
			"over quota", true},
		"every patch is refused": {"Validating", "deployments", `validations: [{expression: "false", message: frozen}]`, "frozen", false},
		"the release is refused": {"Validating", "deployments", `validations: [{expression: "has(object.spec.paused)", message: frozen}]`,
			"frozen", true},
		"the variables are removed": {"Mutating", "deployments",
			mutation(`op: 'remove', path: '/spec/template/spec/containers/0/env'`), "mutating admission", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t)
			remove := s.installPolicy(t, c.kind, c.resource, c.rules)
			d := s.deployment(connect("redis", "db"))
			s.create(t, s.recipe("db"), d)
			eventually(t, "an event with the cause", func() bool { return strings.Contains(strings.Join(s.events(t, "web"), " "), c.wantErr) })
			if c.inStatus {
				d = s.awaitReason(t, d, reasonWriteFailed)
				const encodedURL = "cmVkaXM6Ly86Zmlyc3RA" // redis://:first@
				if m := parseStatus(d).ready().Message; observe(d).pause != pausedByHold || !strings.Contains(m, c.wantErr) ||
					strings.Contains(m, encodedURL) {
					t.Errorf("want a hold that names its cause and no secret: %s", show(d))
				}
			}
			remove()
			s.awaitReady(t, d)
		})
	}
}

func TestMutatorMayCompleteSecretReferences(t *testing.T) {
	t.Parallel()
	s := start(t)
	defer s.installPolicy(t, "Mutating", "deployments",
		mutation(`op: 'add', path: '/spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/optional', value: false`))()
	d := s.deployment(connect("redis", "db"))
	s.create(t, s.recipe("db"), d)
	if d = s.awaitReady(t, d); secretRef(envOf(d)[0]).Optional == nil {
		t.Errorf("the mutation is missing: %s", show(d))
	}
}

func TestRolloutStartsWhenTheStatusDoesNotFit(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	for free, phrase := range map[int]radapp.Phrase{700: radapp.PhraseReady, 250: ""} {
		d := s.deployment(connect("redis", "db"), set("notes", strings.Repeat("x", 256<<10-free)))
		d.Name = "web-" + strconv.Itoa(free)
		s.create(t, d)
		s.awaitRolledOut(t, d)
		s.awaitDeployment(t, d, "the status that fits", func(d *appsv1.Deployment) bool { return parseStatus(d).Phrase == phrase })
		eventually(t, "an event", func() bool { return countReason(s.events(t, d.Name), reasonStatusTruncated) > 0 })
	}
}

func TestLongMessagesFitIntoAnEvent(t *testing.T) {
	for _, letter := range []string{"x", "ü", "語"} {
		if got := shorten(strings.Repeat(letter, 2000)); len(got) > 1024 || !utf8.ValidString(got) {
			t.Errorf("got %d bytes, want at most 1024 bytes of valid UTF-8: %q", len(got), got)
		}
	}
}
