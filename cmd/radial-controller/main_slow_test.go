//go:build integration && slow

package main

import (
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestStandbyTakesOverWhenLeaderStops(t *testing.T) {
	t.Parallel()
	plane := servertest.Start(t)
	first := start(t, plane.URL, "--leader-elect")
	first.get("http://"+first.health+"/readyz", 200)
	holder := func() string {
		var l coordinationv1.Lease
		err := install.admin.Get(t.Context(), kube.ObjectKey{Namespace: installation.Namespace, Name: "radial-controller"}, &l)
		if err != nil || l.Spec.HolderIdentity == nil {
			return ""
		}
		return *l.Spec.HolderIdentity
	}
	w, err := install.admin.Watch(t.Context(), &coordinationv1.LeaseList{}, kube.InNamespace(installation.Namespace))
	if err != nil {
		t.Fatal(err)
	}
	defer w.Stop()
	await := func(what string, ok func() bool) {
		t.Helper()
		limit := time.NewTimer(wait.Timeout)
		defer limit.Stop()
		for !ok() {
			select {
			case <-w.ResultChan():
			case <-limit.C:
				t.Fatalf("timed out waiting for %s", what)
			}
		}
	}
	await("an election", func() bool { return holder() != "" })
	leader := holder()
	second := start(t, plane.URL, "--leader-elect")
	second.get("http://"+second.health+"/readyz", 200) // A standby replica is ready.
	if holder() != leader {
		t.Error("the second replica became the leader while the first was running")
	}
	if err := first.stop(); err != nil {
		t.Error(err)
	}
	await("a new leader", func() bool { h := holder(); return h != "" && h != leader })
}
