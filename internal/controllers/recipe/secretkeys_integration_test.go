//go:build integration

package recipe

import (
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
)

func TestChosenKeysReplaceTheDefaultsAndMistakesChangeNothing(t *testing.T) {
	fx := setupCluster(t)
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{SecretName: "db"})
	id := fx.awaitReady("db").Status.Resource

	crowded := fx.secret("db")
	crowded.Data["other"] = make([]byte, corev1.MaxSecretSize-1000)
	if err := fx.admin.Update(t.Context(), crowded); err != nil {
		t.Fatal(err)
	}
	defaults := crowded.Data
	chosen := map[string][]byte{"other": defaults["other"], "address": []byte("redis://" + string(defaults["host"])), "none": {}}

	for _, step := range []struct {
		keys, reason string
		want         map[string][]byte
	}{
		{`["host"]`, radapp.ReasonInvalidSpec, defaults},
		{`{"refused":"` + strings.Repeat(`\u0000`, 2000) + `"}`, radapp.ReasonSecretFailed, defaults},
		{`{"address":"redis://{{host}}","none":"{{\"\"}}"}`, radapp.ReasonReady, chosen},
		{`{"address":"{{hots}}","port":6379}`, radapp.ReasonInvalidSpec, chosen},
		{`{}`, radapp.ReasonReady, defaults},
	} {
		fx.edit("db", func(r *radapp.Recipe) { r.Spec.SecretKeys = &runtime.RawExtension{Raw: []byte(step.keys)} })
		fx.awaitReason("db", step.reason)
		if got := fx.secret("db").Data; !reflect.DeepEqual(got, step.want) {
			t.Errorf("%.60s: got %.20q, want %.20q", step.keys, got, step.want)
		}
	}

	if n := fx.plane.Recipes.Runs(id); n != 1 {
		t.Errorf("the recipe ran %d times, want once", n)
	}
}
