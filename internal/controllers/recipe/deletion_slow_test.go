//go:build integration && slow

package recipe

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

func (fx *fixture) merge(o kube.Object, patch string) {
	fx.t.Helper()
	if err := fx.admin.Patch(fx.t.Context(), o, kube.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		fx.t.Fatal(err)
	}
}

func TestSecretThatIsKeptOnPurposeOutlivesItsRecipe(t *testing.T) {
	keep := func(fx *fixture) {
		fx.merge(fx.secret("db"), `{"metadata":{"annotations":{"helm.sh/resource-policy":"keep"}}}`)
	}
	for name, c := range map[string]struct {
		existing bool
		change   func(*fixture)
		reason   string
	}{
		"created, with Helm's policy":  {false, keep, "resource-policy"},
		"existing, with Helm's policy": {true, keep, "resource-policy"},
		"now the source of the values": {false, func(fx *fixture) {
			fx.merge(fx.get("db"), `{"spec":{"secretName":null,"valuesFrom":{"secretName":"db"}}}`)
			fx.awaitReason("db", radapp.ReasonInvalidSpec) // Deleting the Recipe and creating it again is a way on.
		}, "reads its values"},
	} {
		t.Run(name, func(t *testing.T) {
			fx := setupCluster(t)
			if c.existing {
				if err := fx.admin.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: fx.ns, Name: "db"}}); err != nil {
					t.Fatal(err)
				}
			}
			fx.start()
			fx.createRecipe("db", radapp.RecipeSpec{SecretName: "db"})
			keys := fx.awaitReady("db").Status.Secret.Keys
			c.change(fx)
			fx.delete("db")
			fx.awaitGone("db")
			if s := fx.secret("db"); s == nil || len(s.OwnerReferences) > 0 || len(s.Data) != len(keys) || len(keys) == 0 {
				t.Fatalf("want the Secret without an owner and with the keys %v", keys)
			}
			if events := fx.events("db", "NotDeleted"); len(events) != 1 || !strings.Contains(events[0].Note, c.reason) {
				t.Errorf("got the events %v, want one with %q", events, c.reason)
			}
		})
	}
}

func TestRecipeOfRadiusIsNeitherProvisionedNorDeleted(t *testing.T) {
	const scope = "/planes/radius/local/resourcegroups/default-shop"
	for name, status := range map[string]string{
		"ready":   `"resource":"` + scope + `/providers/Applications.Datastores/redisCaches/db","secret":{"name":"db"}`,
		"running": `"operation":{"resumeToken":"token","operationKind":"PUT"}`,
	} {
		t.Run(name, func(t *testing.T) {
			fx := setupCluster(t)
			r := fx.createRecipe("db", radapp.RecipeSpec{SecretName: "db"})
			fx.merge(r, `{"metadata":{"finalizers":["`+radapp.RecipeFinalizer+`"]}}`)
			patch := kube.RawPatch(types.MergePatchType, []byte(`{"status":{"observedGeneration":1,"scope":"`+scope+`",`+status+`}}`))
			if err := fx.admin.Status().Patch(t.Context(), r, patch); err != nil {
				t.Fatal(err)
			}
			controller := fx.newReconciler()
			for range 2 { // The second reconcile sees the status of the first.
				if _, err := fx.reconcile(controller, "db"); err != nil {
					t.Fatal(err)
				}
			}
			if ready := condition(fx.get("db"), radapp.ConditionReady); ready == nil || ready.Reason != radapp.ReasonProvisionedByRadius {
				t.Errorf("got the condition %v, want ProvisionedByRadius", ready)
			}
			fx.start()
			fx.delete("db")
			fx.awaitGone("db")
			if n := fx.plane.Requests("PUT", "/db") + fx.plane.Requests("DELETE", "/db"); n > 0 || fx.secret("db") != nil {
				t.Errorf("the control plane got %d writes or a Secret was written, want neither", n)
			}
		})
	}
}
