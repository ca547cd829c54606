//go:build integration

package recipe

import (
	"context"
	"net/http/httptest"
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
	closed := httptest.NewServer(nil)
	closed.Close()
	down := func(o *Options) { o.Server = client.New(closed.URL, client.Options{}) }
	answers := func(code core.Code) func(*Options) {
		return func(o *Options) { o.Server = failingPuts{o.Server, code} }
	}

	for name, c := range map[string]struct {
		server func(*Options)
		ready  bool
	}{
		"the change was never sent": {down, true},
		"it was refused":            {answers(core.CodeInvalidContent), true},
		"it waits for approval":     {answers(core.CodeApprovalRequired), true},
		"it got no answer":          {answers(core.CodeUnavailable), false},
		"access was denied":         {answers(core.CodeForbidden), false},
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
				if _, err := fx.reconcile(fx.newReconciler(server), "db"); err != nil {
					t.Fatal(err)
				}
				return isReady(fx.get("db"))
			}

			changed := &runtime.RawExtension{Raw: []byte(`{"size":"XL"}`)}
			if isReadyWith(changed, c.server) || isReadyWith(changed, down) {
				t.Fatal("the changed spec is Ready")
			}
			if got := isReadyWith(nil, down); got != c.ready {
				t.Errorf("after the rollback, Ready is %t, want %t", got, c.ready)
			}
		})
	}
}
