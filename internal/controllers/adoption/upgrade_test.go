package adoption

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
)

func TestWhichHoldsOutlastAnUpgrade(t *testing.T) {
	type given = []circumstance
	var (
		failed       = recipeIs(radapp.ReasonProvisioningFailed, 0)
		unsent       = recipeIs(radapp.ReasonServerUnavailable, 0)
		failedBefore = func(_ *facts, v *recipeView) { v.recipe.Status.Pairing = &radapp.Pairing{Failure: &radapp.Failure{}} }
	)
	for _, c := range []struct {
		name    string
		given   given
		version int32
		later   func(*Snapshot, *radapp.Recipe)
		want    bool
	}{
		{name: "a failed Recipe", given: given{failed}, want: true},
		{name: "a refused Recipe", given: given{recipeIs(radapp.ReasonInvalidSpec, 0)}, want: true},
		{name: "a failed Recipe without the server", given: given{unsent, failedBefore}, want: true},
		{name: "a Recipe that is mended already", want: true},
		{name: "a change without the server", given: given{unsent}},
		{name: "a running recipe", given: given{recipeIs(radapp.ReasonProvisioning, 0)}},
		{name: "an approval", given: given{recipeIs(radapp.ReasonWaitingForApproval, 0)}},
		{name: "a hold of this version", given: given{failed}, version: holdVersion},
		{name: "a corrected Recipe", given: given{failed}, later: func(_ *Snapshot, r *radapp.Recipe) { r.Generation++ }},
		{name: "the next hook", given: given{failed}, later: func(_ *Snapshot, r *radapp.Recipe) { r.UID = "next" }},
		{name: "another template", given: given{failed}, later: func(w *Snapshot, _ *radapp.Recipe) { w.observedHash = "next" }},
	} {
		w := &Snapshot{ObjectMeta: &metav1.ObjectMeta{}, pause: pausedByHold, observedHash: "held"}
		recipes := factsWith(t, c.given).connections
		status := workloadStatus{ObservedHash: w.observedHash, HoldVersion: c.version, BlockedBy: []radapp.BlockingRecipe{
			{Connection: "db", Recipe: sharedDB.String(), Reason: radapp.ReasonRecipeNotReady},
		}}
		upgradeHoldOf(status).remaining(w, recipes).record(&status)

		// The Recipe becomes Ready, and the controller restarts.
		recipes = factsWith(t, nil).connections
		if c.later != nil {
			c.later(w, recipes[0].recipe)
		}
		if got := len(upgradeHoldOf(status).remaining(w, recipes).failed) > 0; got != c.want {
			t.Errorf("%s: the hold goes on: %t, want %t", c.name, got, c.want)
		}
	}
}
