package worker

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/core"
)

func granted(t *ticket) bool {
	select {
	case <-t.ready:
		return true
	default:
		return false
	}
}

func TestGreedyTenantsLeaveWorkersForTheNext(t *testing.T) {
	for size, want := range map[int][]int{1: {1, 0, 0, 0}, 2: {1, 1, 0, 0}, 8: {6, 1, 1, 0}, 32: {24, 6, 1, 1}} {
		s := newScheduler(Options{Concurrency: size})
		got := make([]int, 4)
		for i, tenant := range []string{"a", "b", "c", "d"} {
			for range 2 * size {
				if granted(s.request(&core.Operation{Tenant: tenant})) {
					got[i]++
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%d workers are divided as %v, want %v", size, got, want)
		}
	}
}

func TestSuspectRunsAloneForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScheduler(Options{Concurrency: 8, Isolation: time.Second})
		ordinary, suspect := &core.Operation{Tenant: "a", Crashes: 1}, &core.Operation{Tenant: "b", Crashes: 2}
		before, first, second, after := s.request(ordinary), s.request(suspect), s.request(suspect), s.request(ordinary)
		check := func(when string, want ...bool) {
			t.Helper()
			if got := []bool{granted(first), granted(second), granted(after)}; !slices.Equal(got, want) {
				t.Fatalf("%s: granted %v, want %v", when, got, want)
			}
		}
		check("while another operation runs", false, false, false)
		s.release(before)
		check("when all workers are free", true, false, false)
		time.Sleep(2 * time.Second)
		check("when the suspect takes long", true, false, true)
		s.release(first)
		check("during the cooldown", true, true, true)
		if !first.isolated || second.isolated {
			t.Errorf("alone: first %v, second %v; want only the first", first.isolated, second.isolated)
		}
	})
}

func TestMemberClusterIsOneTenantOfWorkersAndLeases(t *testing.T) {
	for _, parent := range []string{"", "parent"} {
		s, workers, leases := newScheduler(Options{Concurrency: 8}), 0, 0
		for i := range 1000 {
			op := &core.Operation{Tenant: fmt.Sprint("namespace:east/n", i), Parent: parent}
			if s.demand().QuotaOf(op.Tenant).Max > 0 {
				leases++
				if s.countLease(op, 1); granted(s.request(op)) {
					workers++
				}
			}
		}
		if workers != 6 || leases != minLeases/2 || s.reserve(&core.Operation{Tenant: "user:bob", Parent: parent}) == nil {
			t.Errorf("the cluster has %d workers and %d leases, want 6 and %d, and a worker for another tenant", workers, leases, minLeases/2)
		}
	}
}
