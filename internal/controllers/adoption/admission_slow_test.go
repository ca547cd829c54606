//go:build integration && slow

package adoption

import (
	"strconv"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
)

// The policy in installation/holding.yaml runs on a real API server, without any Radial process, and must agree
// with Admit in every case.
func TestHoldingPolicyMatchesModel(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	ns := w.Namespace(t, "admission")
	controller := w.asController(t)
	// The policy exempts the controller's name, and admin permissions let it create any initial state.
	exemptAdmin := w.adminNamed(t, controllerUser)
	for i, a := range admissionCases {
		t.Run(a.name, func(t *testing.T) {
			t.Parallel()
			old, object := a.objects()
			want := admit(a.byController, old, object)
			paused, marked := stateAfter(want, object)
			paused = paused && !a.withoutPause
			wantRevisionHeld := a.withoutPause || old != nil && observe(old).revisionMark() != ""
			written, recreates := object.Spec.Paused, observe(object).recreates()
			name := "web-" + strconv.Itoa(i)
			writer := w.user
			if a.byController {
				writer = controller
			}
			object.Namespace, object.Name = ns, name
			if old == nil {
				if a.byController {
					writer = exemptAdmin
				}
				if err := writer.Create(t.Context(), object); err != nil {
					t.Fatal(err)
				}
			} else {
				old.Namespace, old.Name = ns, name
				if err := exemptAdmin.Create(t.Context(), old); err != nil {
					t.Fatal(err)
				}
				if a.byController {
					writer = exemptAdmin
				}
				if err := writer.Update(t.Context(), object); err != nil {
					t.Fatal(err)
				}
			}
			_, gotMarked := object.Annotations[radapp.AnnotationHeld]
			if object.Spec.Paused != paused || gotMarked != marked {
				t.Errorf("got paused %v, marked %v; want verdict %s (paused %v, marked %v): %s",
					object.Spec.Paused, gotMarked, want, paused, marked, a.reason)
			}
			if got := observe(object).revisionMark() != ""; got != wantRevisionHeld {
				t.Errorf("the revision is held: %t, want %t: %s", got, wantRevisionHeld, a.reason)
			}
			if w := observe(object); a.withoutPause && (w.recreates() || w.savesRecreate() != recreates) {
				t.Errorf("the strategy is %s with the mark %q, want a rolling update and Recreate recorded: %t",
					object.Spec.Strategy.Type, w.revisionMark(), recreates)
			}
			for _, m := range object.ManagedFields {
				// No manager may own the field, or a chart's next apply would conflict.
				if want == Hold && !written && strings.Contains(string(m.FieldsV1.GetRawBytes()), "f:paused") {
					t.Errorf("field manager %s owns the pause that admission set", m.Manager)
				}
			}
		})
	}
}

func TestThousandsOfInjectedVariablesStayWithinThePolicysBudget(t *testing.T) {
	// This test is not parallel. Each write takes the API server seconds, and beside other tests it can time out.
	w := cluster(t)
	ns := w.Namespace(t, "budget")
	d := inNamespace(ns, deployment(pause))
	d.APIVersion, d.Kind = deploymentKind.ToAPIVersionAndKind()
	for i := range 2000 {
		withEnv(ref(newSecret, "CONNECTION_DATABASE_PROPERTY_"+strconv.Itoa(i)))(d)
	}
	for _, tag := range []string{"1", "2"} {
		image(tag)(d)
		w.applyYAML(t, ns, string(marshal(d)))
	}
}
