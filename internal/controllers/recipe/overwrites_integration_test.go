//go:build integration

package recipe

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestFightOverSecretIsReportedAndSlowedDown(t *testing.T) {
	fx := setupCluster(t)
	now := time.Now()
	r := fx.newReconciler(func(o *Options) { o.Now = func() time.Time { return now } })
	fx.createRecipe("db", radapp.RecipeSpec{SecretName: "shared"})
	wait.Until(t, "the Recipe", func() bool { _, _ = fx.reconcile(r, "db"); return isReady(fx.get("db")) })
	overwrite := func() {
		s := fx.secret("shared")
		s.Data, s.OwnerReferences = map[string][]byte{"url": []byte("theirs")}, []metav1.OwnerReference{
			{APIVersion: "external-secrets.io/v1", Kind: "ExternalSecret", Name: "vault", UID: "1", Controller: new(true)},
		}
		if err := fx.admin.Update(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	const ready, conflict = radapp.ReasonReady, radapp.ReasonSecretConflict
	for i, step := range []struct {
		after               time.Duration
		overwrite, restored bool
		reason              string
	}{
		{0, true, true, ready}, {time.Hour, true, true, ready}, {0, true, true, ready}, // The first has been forgotten.
		{0, true, false, conflict}, {4 * time.Second, false, false, conflict}, {time.Second, false, true, conflict},
		{0, true, false, conflict}, {9 * time.Second, false, false, conflict}, {time.Second, false, true, conflict},
		{resolvedAfter, false, true, ready},
	} {
		if now = now.Add(step.after); step.overwrite {
			overwrite()
		}
		result, err := fx.reconcile(r, "db")
		c, restored := condition(fx.get("db"), radapp.ConditionReady), fx.secret("shared").Data["host"] != nil
		if err != nil || c.Reason != step.reason || restored != step.restored || c.Reason == conflict && result.RequeueAfter == 0 {
			t.Fatalf("step %d: got %s, restored keys: %t, %+v and %v, want %+v", i, c.Reason, restored, result, err, step)
		}
	}
	var all string
	for recorded := r.events.(*events.FakeRecorder).Events; len(recorded) > 0; {
		all += <-recorded + "\n"
	}
	if strings.Count(all, "SecretOverwritten ExternalSecret vault") != 3 || strings.Count(all, "SecretConflict ExternalSecret vault") != 1 {
		t.Errorf("want three overwrites and one conflict that name the other controller, but got:\n%s", all)
	}
}
