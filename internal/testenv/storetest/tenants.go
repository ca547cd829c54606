package storetest

import (
	"fmt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// acceptFor accepts n operations of a tenant in a group.
func (f *fixture) acceptFor(tenant, group string, n int) {
	f.Helper()
	for range n {
		f.accept(ext(group, fmt.Sprint("r", f.ops)), func(w *store.Write) { w.Operation.Tenant = tenant })
	}
}

// leaseWith leases at the fixture's time.
func (f *fixture) leaseWith(l store.Lease) []store.Leased {
	f.Helper()
	l.Now, l.Until = f.now, f.now.Add(leaseDuration)
	got, err := f.Lease(f.ctx, l)
	if err != nil {
		f.Fatalf("lease: %v", err)
	}
	return got
}

// takeOver lets all leases expire, and leases the only operation to a worker.
func (f *fixture) takeOver(worker string) core.Operation {
	f.Helper()
	f.now = f.now.Add(2 * leaseDuration)
	got := f.leaseWith(store.Lease{Worker: worker, Max: 2})
	if len(got) != 1 {
		f.Fatalf("leased %v, want one operation", operationIDs(got))
	}
	return got[0].Operation
}

func countByTenant(leased []store.Leased) map[string]int {
	counts := map[string]int{}
	for _, l := range leased {
		counts[l.Operation.Tenant]++
	}
	return counts
}

var tenantCases = map[string]func(*fixture){
	"a tenant does not get more turns by using more groups": func(f *fixture) {
		f.start([]string{"a", "b", "c"})
		for _, group := range []string{"a", "b", "c"} {
			f.acceptFor("ann", group, 2)
		}
		f.acceptFor("bob", "a", 3)
		var order []string
		for range 7 {
			for _, l := range f.lease(1) {
				order = append(order, l.Operation.Tenant+" "+l.Operation.Group)
			}
		}
		f.wantEqual([]string{"ann a", "bob a", "ann b", "bob a", "ann c", "bob a", "ann a"}, order, "order")
	},
	"a lease stays within each quota": func(f *fixture) {
		f.start([]string{"a", "b"})
		for _, tenant := range []string{"", "ann", "bob", "cy"} {
			f.acceptFor(tenant, "a", 1)
			f.acceptFor(tenant, "b", 5)
		}
		got := f.leaseWith(store.Lease{Worker: "w", Max: 20, PerTenant: 2, Quotas: map[string]store.Quota{"ann": {}, "bob": {Max: 5}}})
		f.wantEqual(map[string]int{"": 2, "bob": 5, "cy": 2}, countByTenant(got), "first lease")
		f.wantEqual(map[string]int{"": 4, "ann": 6, "bob": 1, "cy": 4}, countByTenant(f.lease(15)), "the rest")
	},
	"tenants at their quota do not block other tenants": func(f *fixture) {
		f.start([]string{"a"})
		full := map[string]store.Quota{}
		for i := range 20 {
			f.acceptFor(fmt.Sprint("full", i), "a", 1)
			full[fmt.Sprint("full", i)] = store.Quota{}
		}
		f.acceptFor("zoe", "a", 1)
		f.wantEqual(map[string]int{"zoe": 1}, countByTenant(f.leaseWith(store.Lease{Worker: "w", Max: 1, Quotas: full})), "leased")
	},
	"a quota for children skips older operations": func(f *fixture) {
		f.start([]string{"a"})
		f.accept(ext("a", "parent"))
		parent := f.leaseOne().Operation
		f.acceptFor(parent.Tenant, "a", 2)
		child := f.accept(ext("a", "child"), func(w *store.Write) { w.Operation.Parent = parent.ID })
		got := f.leaseWith(store.Lease{Worker: "w", Max: 5, Quotas: map[string]store.Quota{parent.Tenant: {Max: 5, ChildrenOnly: true}}})
		f.wantEqual([]string{child}, operationIDs(got), "leased")
	},
}

var lostWorkerCases = map[string]func(*fixture){
	"only a takeover by another worker counts": func(f *fixture) {
		f.start([]string{"a"}).accept(ext("a", "x"))
		f.wantEqual(0, f.takeOver("one").Crashes, "after the first lease")
		f.wantEqual(0, f.takeOver("one").Crashes, "after the same worker leased it again")
		op := f.takeOver("two")
		f.wantEqual(1, op.Crashes, "after a takeover")
		f.wantCode(f.Release(f.ctx, op.ID, op.Fence-1), core.CodeFenced, "release of an old lease")
		f.wantEqual(nil, f.Release(f.ctx, op.ID, op.Fence), "release")
		f.wantCode(f.Renew(f.ctx, op.ID, op.Fence, f.now.Add(leaseDuration)), core.CodeFenced, "renewal after the release")
		f.wantEqual(1, f.leaseOne().Operation.Crashes, "after a release")
	},
	"crashes and blame outlive the process until the operation parks": func(f *fixture) {
		dir := Dir(f.TempDir())
		f.start([]string{"a"}, dir).accept(ext("a", "x"))
		first := f.takeOver("one")
		f.wantEqual(nil, f.SetBlame(f.ctx, first.ID, first.Fence, 3), "set blame")
		f.wantEqual(nil, f.Close(), "close")
		f.Store = f.open(f.T, dir)
		op := f.takeOver("two")
		f.wantEqual([]int{1, 3}, []int{op.Crashes, op.Blame}, "crashes and blame")
		f.wantCode(f.SetBlame(f.ctx, op.ID, first.Fence, 0), core.CodeFenced, "blame under an old lease")
		f.wantEqual(nil, f.Park(f.ctx, op.ID, op.Fence), "park")
		op = f.takeOver("three")
		f.wantEqual([]int{0, 0}, []int{op.Crashes, op.Blame}, "crashes and blame after parking")
	},
}
