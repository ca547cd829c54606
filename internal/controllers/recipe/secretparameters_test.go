//go:build integration

package recipe

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
)

func TestAnEmptyParameterFromASecretIsNotReady(t *testing.T) {
	fx := setupCluster(t)
	fx.start()
	login := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: fx.ns, Name: "login"}, StringData: map[string]string{"pw": ""}}
	if err := fx.admin.Create(t.Context(), login); err != nil {
		t.Fatal(err)
	}
	fx.createRecipe("db", radapp.RecipeSpec{
		Type:           "Radius.Data/postgreSqlDatabases",
		ParametersFrom: []radapp.ValuesSource{{SecretName: "login", Keys: map[string]string{"password": "pw"}}},
	})

	r := fx.await("db", "a verdict", func(r *radapp.Recipe) bool {
		ready := condition(r, radapp.ConditionReady)
		return ready != nil && ready.Reason != radapp.ReasonProvisioning
	})
	ready := condition(r, radapp.ConditionReady)
	if ready.Reason != radapp.ReasonValuesUnavailable || !strings.Contains(ready.Message, `"pw"`) {
		t.Fatalf("got %s: %s, want ValuesUnavailable and the key", ready.Reason, ready.Message)
	}

	login.StringData = map[string]string{"pw": "correct horse"}
	if err := fx.admin.Update(t.Context(), login); err != nil {
		t.Fatal(err)
	}
	fx.awaitReady("db")
}
