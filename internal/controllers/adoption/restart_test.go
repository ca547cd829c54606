//go:build integration

package adoption

import (
	"maps"
	"net/http"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestRestartRepairsWhatChangedWhileTheControllerWasDown(t *testing.T) {
	t.Parallel()
	s := start(t)
	recipe, d := s.recipe("db"), s.deployment(connect("redis", "db"))
	recipe.Spec.SecretName = "values"
	s.create(t, recipe, d)
	d = s.awaitReady(t, d)
	awaitPassword := func(secret, key, want string) {
		t.Helper()
		wait.Until(t, "Secret "+secret+" has the password "+want, func() bool {
			var got corev1.Secret
			return s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: secret}, &got) == nil && string(got.Data[key]) == want
		})
	}
	remove := func(id core.ID, owner kube.Object) {
		t.Helper()
		_, err := s.api.Delete(t.Context(), id, servertest.APIVersion, string(owner.GetUID()))
		must(t, err)
		s.awaitNoResource(t, id, servertest.APIVersion)
	}

	s.stop()
	connections := observe(d).secrets[0]
	for _, name := range []string{"values", connections} {
		secret := &corev1.Secret{}
		secret.Namespace, secret.Name = s.ns, name
		must(t, s.user.Delete(t.Context(), secret))
	}
	s.startControllers(t)
	awaitPassword("values", "password", "first")
	awaitPassword(connections, "CONNECTION_REDIS_PASSWORD", "first")

	s.stop()
	remove(containerID(s.group(), d.Name), d)
	remove(s.group().Resource(recipe.Spec.Type, recipe.Name), recipe)
	s.recipes.rotate("second")
	s.startControllers(t)
	awaitPassword("values", "password", "second")
	d = s.awaitDeployment(t, d, "new data", func(d *appsv1.Deployment) bool { return observe(d).secrets[0] != connections })
	if got := s.env(t, d.Spec.Template.Spec.Containers[0]); !maps.Equal(got, wantEnv("second")) {
		t.Errorf("variables = %v, want those of the new resource", got)
	}
	s.awaitReady(t, d)
	s.container(t, d.Name)
}

func TestANewWorkloadReadsItsContainerOnceBeforeItsPut(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	reads := make(chan int, 1)
	s.server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && len(reads) == 0 {
			reads <- s.server.Requests(http.MethodGet, "/containers/")
		}
		return false
	})
	d := s.deployment(set(radapp.AnnotationEnabled, "true"))
	s.create(t, d)
	s.reconcile(t, d)
	if n := wait.Receive(t, "the PUT", reads); n != 1 {
		t.Errorf("the container was read %d times before its PUT, want once", n)
	}
	must(t, s.user.Patch(t.Context(), d, kube.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))))
}

func TestAReportOfDriftHoldsNoRollout(t *testing.T) {
	t.Parallel()
	s := start(t)
	recipe := s.recipe("db")
	s.create(t, recipe)
	s.awaitRecipe(t, recipe)
	stored, _, err := s.server.Store().Get(t.Context(), s.group().Resource(recipe.Spec.Type, recipe.Name))
	must(t, err)
	state := baseline.StateOf(stored)
	state.Report, state.ETag = arm.DriftReport{Summary: "its claim was deleted"}, stored.ETag
	stored, err = state.In(stored)
	must(t, err)
	_, err = s.server.Store().Accept(t.Context(), store.Write{Resource: stored, Expect: stored.ETag, StatusOnly: true})
	must(t, err)

	d := s.deployment(connect("redis", "db"))
	s.create(t, d)
	d = s.awaitDeployment(t, d, "a status", statusIsCurrent)
	if c := parseStatus(d).ready(); c.Reason == radapp.ReasonConnectionFailed {
		t.Fatalf("the rollout is held: %s", c.Message)
	}
	s.awaitReady(t, d)
}
