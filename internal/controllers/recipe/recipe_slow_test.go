//go:build integration && slow

package recipe

import (
	"net/http"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

func TestDeletionLeaksNothingWhenStatusIsDamaged(t *testing.T) {
	// Each case damages the Recipe's status in a different way.
	kill := func(fx *fixture, r *reconciler) {
		fx.dropWrite = func(*http.Request) bool { return fx.plane.Requests("PUT", "/db") > 0 }
		_, _ = fx.reconcile(r, "db")
		fx.dropWrite = nil
		if s := fx.get("db").Status; s.Operation != nil {
			fx.t.Fatalf("the controller wrote its status after the simulated kill: %+v", s)
		}
	}
	for name, tc := range map[string]struct {
		reason string
		damage func(*fixture, *reconciler)
	}{
		"killed between PUT and status": {"the status does not record the PUT", func(fx *fixture, r *reconciler) {
			kill(fx, r)
		}},
		"lost response": {"the result of the PUT is unknown", func(fx *fixture, r *reconciler) {
			fx.plane.DropResponses(func(r *http.Request) bool { return r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/db") })
			kill(fx, r)
			fx.plane.DropResponses(nil)
		}},
		"lost status": {"ids are derived from the spec", func(fx *fixture, r *reconciler) {
			_, _ = fx.reconcile(r, "db")
			fx.wipeStatus("db")
		}},
		"unknown operation": {"the resource's state decides", func(fx *fixture, r *reconciler) {
			_, _ = fx.reconcile(r, "db")
			fx.editStatus("db", func(s *radapp.RecipeStatus) {
				s.Operation = &radapp.Operation{OperationKind: pairing.PUT, ResumeToken: `{"type":"Resource","token":{"type":"x"}}`}
			})
		}},
		"edited after a kill": {"the id of the first PUT was stored before it", func(fx *fixture, r *reconciler) {
			kill(fx, r)
			fx.edit("db", func(r *radapp.Recipe) { r.Spec.Type = "Applications.Messaging/rabbitMQQueues" })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			fx := setupCluster(t)
			fx.createRecipe("db", radapp.RecipeSpec{})
			tc.damage(fx, fx.newReconciler())
			if len(fx.resources()) == 0 {
				t.Fatal("no resource was created, so none can leak")
			}
			fx.start()
			fx.delete("db")
			fx.awaitGone("db")
			if left := fx.resources(); len(left) != 0 {
				t.Errorf("%s: left behind: %v", tc.reason, left)
			}
		})
	}
}

// wipeStatus clears a Recipe's status.
func (fx *fixture) wipeStatus(name string) {
	fx.t.Helper()
	fx.editStatus(name, func(s *radapp.RecipeStatus) { *s = radapp.RecipeStatus{} })
}

func (fx *fixture) editStatus(name string, change func(*radapp.RecipeStatus)) {
	fx.t.Helper()
	r := fx.get(name)
	change(&r.Status)
	if err := fx.admin.Status().Update(fx.t.Context(), r); err != nil {
		fx.t.Fatal(err)
	}
}
