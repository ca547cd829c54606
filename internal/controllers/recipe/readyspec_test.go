//go:build integration

package recipe

import (
	"context"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// failingPuts answers every PUT with an error.
type failingPuts struct {
	Server
	code core.Code
}

func (s failingPuts) Put(context.Context, core.ID, string, any, ...client.Precondition) (*client.WriteResult, error) {
	return nil, core.Errorf(s.code, "the write has failed")
}

func TestReturnToTheLastReadySpecNeedsNoServer(t *testing.T) {
	for name, c := range map[string]struct {
		server func(*Options)
		ready  bool
	}{
		"the change was never sent": {serverDown, true},
		"it was refused":            {serverAnswers(core.CodeInvalidContent), true},
		"it waits for approval":     {serverAnswers(core.CodeApprovalRequired), true},
		"it got no answer":          {serverAnswers(core.CodeUnavailable), false},
		"access was denied":         {serverAnswers(core.CodeForbidden), false},
		"it was accepted":           {func(*Options) {}, false},
	} {
		t.Run(name, func(t *testing.T) {
			fx := setupCluster(t)
			stop := fx.start()
			fx.createRecipe("db", radapp.RecipeSpec{SecretName: "db"})
			fx.awaitReady("db")
			stop()

			// Each reconciler is new, as after a restart.
			isReadyWith := func(parameters *runtime.RawExtension, server func(*Options)) bool {
				fx.edit("db", func(r *radapp.Recipe) { r.Spec.Parameters = parameters })
				fx.reconcileAnew(server)
				return isReady(fx.get("db"))
			}

			changed := &runtime.RawExtension{Raw: []byte(`{"size":"XL"}`)}
			if isReadyWith(changed, c.server) || isReadyWith(changed, serverDown) {
				t.Fatal("the changed spec is Ready")
			}
			if got := isReadyWith(nil, serverDown); got != c.ready {
				t.Errorf("after the rollback, Ready is %t, want %t", got, c.ready)
			}
		})
	}
}
