//go:build integration && slow

package main

import (
	"context"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestStandbyFinishesTheWorkOfAKilledLeader(t *testing.T) {
	plane := servertest.Start(t)
	blocked, unblock := context.WithCancel(t.Context())
	defer unblock()
	plane.Recipes.OnExecute(func(context.Context, recipe.Request) (recipe.Result, error) {
		<-blocked.Done()
		return servertest.Result(), nil
	})
	leader := start(t, plane.URL, "--leader-elect")
	r := createRecipe(t, clustertest.Start(t).Namespace(t, "failover"))
	awaitRecipe(t, r, func(r *radapp.Recipe) bool { return plane.Recipes.Runs(r.Status.Resource) > 0 })
	standby := start(t, plane.URL, "--leader-elect")
	standby.get("http://"+standby.health+"/readyz", 200)

	must(t, leader.cmd.Process.Kill())
	_ = leader.stop() // It waits for the exit and reports the kill.
	unblock()
	// The lease would otherwise take 15 seconds to expire.
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: installation.Namespace, Name: leaseName}}
	must(t, install.admin.Patch(t.Context(), lease, kube.RawPatch(types.MergePatchType, []byte(`{"spec":{"leaseDurationSeconds":1}}`))))
	awaitRecipe(t, r, isReady)
	if n := plane.Recipes.Runs(r.Status.Resource); n != 1 || r.Status.Secret == nil {
		t.Errorf("got %d runs and the Secret %v, want one run and a Secret", n, r.Status.Secret)
	}
}
