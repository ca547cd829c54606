package await

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

func TestRecipeProgressDistinguishesWaitingFromFailure(t *testing.T) {
	recipe := func(conditions ...metav1.Condition) *radapp.Recipe {
		r := &radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Generation: 2}}
		r.Status.ObservedGeneration, r.Status.Conditions = 2, conditions
		return r
	}
	condition := func(kind string, status metav1.ConditionStatus, message string) metav1.Condition {
		return metav1.Condition{Type: kind, Status: status, Reason: "Because", Message: message}
	}
	failedWith := func(reason, message string) *radapp.Recipe {
		return recipe(metav1.Condition{Type: "Ready", Status: metav1.ConditionFalse, Reason: reason, Message: message})
	}
	undeployed := func(cause string) *radapp.Recipe {
		return failedWith(radapp.ReasonProvisioningFailed, "RecipeDeploymentFailed: "+cause)
	}
	permanent := func(r *radapp.Recipe, message string) *radapp.Recipe {
		r.Status.Pairing = &radapp.Pairing{Failure: &radapp.Failure{Message: message, Permanent: true}}
		return r
	}
	old := recipe(condition("Ready", metav1.ConditionTrue, "stale"))
	old.Generation = 3
	for name, c := range map[string]struct {
		r       *radapp.Recipe
		done    bool
		reason  string
		wantErr string
	}{
		"ready":             {r: recipe(condition("Ready", metav1.ConditionTrue, "there")), done: true, reason: "there"},
		"stale status":      {r: old, reason: unseen},
		"no conditions yet": {r: recipe(), reason: unseen},
		"provisioning": {r: recipe(condition("Ready", metav1.ConditionFalse, "on its way"),
			condition("Reconciling", metav1.ConditionTrue, "")), reason: "on its way"},
		"a refused namespace": {r: failedWith(radapp.ReasonEnvironmentRefused, "Forbidden: no"), wantErr: "EnvironmentRefused: Forbidden"},
		"a permanent failure": {r: permanent(undeployed("in any words"), "in any words"), wantErr: "in any words"},
		"an unbound claim":    {r: undeployed("cannot resize the PVCs of db: the PVC a has no volume yet"), reason: "no volume yet"},
		"a registry that is down": {r: failedWith(radapp.ReasonProvisioningFailed, string(core.CodeRecipeDownload)+": later"),
			reason: "later"},
		"stalled": {r: recipe(condition("Ready", metav1.ConditionFalse, "x"),
			condition("Stalled", metav1.ConditionTrue, "wrong spec")), wantErr: "Because: wrong spec"},
	} {
		got, reason, err := recipeProgress(c.r)
		if c.wantErr != "" {
			if err == nil || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("%s: error %v, want %q", name, err, c.wantErr)
			}
		} else if err != nil || got != c.done || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: got %t, %q, %v; want %t, %q", name, got, reason, err, c.done, c.reason)
		}
	}
}
