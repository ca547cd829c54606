//go:build integration

package adoption

import (
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

func TestConnectionToAnotherNamespaceNeedsTheRecipesConsent(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	db := s.recipe("db")
	db.Namespace = s.Namespace(t, "shared")
	s.startControllers(t, db.Namespace)
	d := s.deployment(connect("redis", db.Namespace+"/db"))
	s.create(t, db, d)
	s.awaitRecipe(t, db)
	got := s.env(t, s.awaitReason(t, d, radapp.ReasonRecipeNotFound).Spec.Template.Spec.Containers[0])
	if got["CONNECTION_REDIS_PASSWORD"] != "" {
		t.Fatal("the password was injected before the Recipe allowed the namespace")
	}

	allow := kube.RawPatch(types.MergePatchType, []byte(`{"spec":{"allowedNamespaces":["`+s.ns+`"]}}`))
	if err := s.user.Patch(t.Context(), db, allow); err != nil {
		t.Fatal(err)
	}
	if diff := gocmp.Diff(wantEnv("first"), s.env(t, s.awaitReady(t, d).Spec.Template.Spec.Containers[0])); diff != "" {
		t.Errorf("the variables of an allowed connection differ (-want +got):\n%s", diff)
	}
}

func TestWithdrawnConsentHoldsARolloutWhileTheServerIsDown(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	db := s.recipe("db")
	db.Namespace, db.Spec.AllowedNamespaces = s.Namespace(t, "shared"), []string{s.ns}
	s.startControllers(t, db.Namespace)
	d := s.deployment(connect("redis", db.Namespace+"/db"))
	s.create(t, db, d)
	s.awaitReady(t, d)

	s.server.Stop()
	s.awaitReady(t, s.update(t, d, image("2")))

	s.merge(t, db, `{"spec":{"allowedNamespaces":null}}`)
	s.startControllers(t, db.Namespace)
	s.awaitStillHeld(t, s.update(t, d, image("3")), radapp.ReasonServerUnavailable)
}

func TestWorkloadGetsNoDefinitionOfAContainerThatItCalls(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	s.startControllers(t)
	api := s.recipe("api")
	api.Spec.Type = "Radius.Compute/containers"
	api.Spec.Parameters = &runtime.RawExtension{Raw: []byte(`{"containers":{"api":{"image":"api:1","env":{"KEY":{"value":"own"}}}}}`)}
	d := s.deployment(connect("api", "api"))
	s.create(t, api, d)

	got := s.env(t, s.awaitReady(t, d).Spec.Template.Spec.Containers[0])
	if got["CONNECTION_API_HOST"] == "" || got["CONNECTION_API_CONTAINERS"] != "" {
		t.Errorf("got %v, want the host and no definition", got)
	}
}
