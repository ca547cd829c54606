package share

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestGreedyTenantsLeaveUnitsForTheNext(t *testing.T) {
	numbered := func(prefix string) (names []string) {
		for i := range 6 {
			names = append(names, fmt.Sprint(prefix, i))
		}
		return append(names, "user:bob")
	}
	for name, c := range map[string]struct {
		size    int
		tenants []string
		want    []int
	}{
		"users":                       {32, []string{"user:a", "user:b", "user:c", "user:d", "user:e"}, []int{24, 6, 1, 1, 0}},
		"no tenant":                   {32, []string{""}, []int{32}},
		"a member cluster":            {32, numbered("namespace:east/"), []int{18, 4, 1, 1, 0, 0, 6}},
		"a member cluster, any case":  {2, []string{"namespace:east/a", "namespace:EAST/b", "namespace:west/a"}, []int{1, 0, 1}},
		"the own cluster":             {32, numbered("namespace:local/"), []int{24, 3, 1, 1, 0, 0, 2}},
		"accounts of many namespaces": {32, numbered("serviceaccounts:"), []int{24, 3, 1, 1, 0, 0, 2}},
		"two units, own cluster":      {2, []string{"namespace:local/a", "namespace:/b"}, []int{1, 1}},
	} {
		u, got := NewUsage("units", c.size), make([]int, len(c.tenants))
		for i, tenant := range c.tenants {
			for ; u.Left(tenant) > 0; got[i]++ {
				u.Add(tenant, 1)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the units are divided as %v, want %v", name, got, c.want)
		}
	}
}

func TestLoneTenantGetsWhatThePoolWasSizedFor(t *testing.T) {
	for n := 1; n < 100; n++ {
		if got := NewUsage("units", SizeFor(n)).Left("user:a"); got != n {
			t.Errorf("got %d units, want %d", got, n)
		}
	}
}

func TestWaitingTenantsTakeTurnsAndMayGiveUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, order := NewPool("slots", 1), ""
		p.TryAcquire("a")
		impatient, cancel := context.WithCancel(t.Context())
		for _, tenant := range []string{"a", "a", "a", "c", "b"} {
			ctx := t.Context()
			if tenant == "c" {
				ctx = impatient
			}
			go func() {
				if leave, err := p.Enter(WithTenant(ctx, tenant), nil); err == nil {
					order += tenant
					leave()
				}
			}()
			synctest.Wait()
		}
		cancel()
		if p.AcquireWithin(t.Context(), "d", time.Second) == nil {
			t.Error("a full pool granted a slot")
		}
		p.Release("a")
		if synctest.Wait(); order != "abaa" || p.Waiting() != 0 || !p.TryAcquire("d") {
			t.Errorf("the slot went to %q with %d tenants still waiting, want abaa and a free pool", order, p.Waiting())
		}
	})
}
