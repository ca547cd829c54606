//go:build integration && slow

package adoption

import (
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// The test is not parallel, because it changes the controller's role.
func TestDeploymentsAreServedUntilTheRoleCoversOtherKinds(t *testing.T) {
	s := prepare(t)
	var role rbacv1.ClusterRole
	must(t, s.user.Get(t.Context(), kube.ObjectKey{Name: "radial-controller"}, &role))
	complete := `{"rules":` + string(marshal(role.Rules)) + "}"
	defer s.merge(t, &role, complete)
	s.merge(t, &role, strings.NewReplacer(`,"statefulsets","daemonsets"`, "", `"batch"`, `"example.com"`).Replace(complete))
	controller := s.asController(t)
	wait.Until(t, "the smaller role", func() bool { return controller.List(t.Context(), jobKind.newList()) != nil })
	s.startControllers(t)
	d := s.deployment(unpaused()...)
	s.create(t, s.recipe("db"), d)
	s.awaitReady(t, d)
	s.merge(t, &role, complete)
	s.wantConnected(t, s.applyWorkload(t, jobKind, "", plainPod, radapp.ReasonReady))
}

func TestInjectionGivesWayInEveryKind(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	for _, k := range []*workloadKind{statefulSetKind, daemonSetKind, cronJobKind} {
		w := s.applyWorkload(t, k, "",
			`containers: [{name: web, image: a, env: [{name: URL, value: "$(CONNECTION_REDIS_HOST)"}]}]`, radapp.ReasonReady)
		if env := w.containers[0].Env; env[len(env)-1].Name != "URL" {
			t.Errorf("%s: the injected variables do not come first: %s", k.Kind, marshal(env))
		}
		w = s.applyWorkload(t, k, "", `containers: [{name: web, image: a, env: [{name: CONNECTION_REDIS_HOST, value: ""},
			{name: CONNECTION_REDIS_PORT, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]}]`, radapp.ReasonReady)
		if got := w.userVariables["web"]; len(got) != 2 {
			t.Errorf("%s: the user's variables are %v, want the host and the port", k.Kind, got)
		}
		w = s.applyWorkload(t, k, "",
			`initContainers: [{name: web, image: a, restartPolicy: Always}], containers: [{name: site, image: a}]`, radapp.ReasonReady)
		s.wantConnected(t, w)

		*w.ObjectMeta = metav1.ObjectMeta{Namespace: s.ns, Name: w.Name + "-copy", Annotations: w.Annotations}
		delete(w.Annotations, radapp.AnnotationStatus)
		s.create(t, w.object)
		if w = s.awaitWorkload(t, w.object, radapp.ReasonReady); len(w.injected["site"]) != len(wantEnv("")) {
			t.Errorf("%s: the copy has no data of its own: %s", k.Kind, marshal(w.template))
		}
	}
}
