package storetest

import (
	"fmt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func childOf(of string) func(*store.Write) {
	return func(w *store.Write) { w.Operation.Parent = of }
}

var parkCases = map[string]func(*fixture){
	"the parent resumes when its last child finishes": func(f *fixture) {
		f.start([]string{"g"})
		parent := f.accept(ext("g", "parent"))
		l := f.leaseOne()
		f.accept(ext("g", "a"), childOf(parent))
		f.accept(ext("g", "b"), childOf(parent))
		f.wantCode(f.Park(f.ctx, parent, l.Operation.Fence), "", "park")
		o := f.status(parent)
		if !o.Parked || o.Children != 2 || !o.LeaseUntil.IsZero() || o.Worker != "" {
			f.Errorf("operation = %+v, want it parked with two children and no lease", o)
		}
		f.wantFenced(l)
		f.now = f.now.Add(100 * leaseDuration) // A parked operation has no lease that could expire.
		children := f.lease(9)
		f.wantEqual(2, len(children), "operations to lease while the parent is parked")
		f.finish(children[0], core.StateSucceeded)
		f.wantEqual([]string{}, operationIDs(f.lease(9)), "leased after the first child")
		f.finish(children[1], core.StateFailed)
		resumed := f.leaseOne()
		if resumed.Operation.ID != parent || resumed.Operation.Parked || resumed.Operation.Children != 0 ||
			resumed.Operation.Fence <= l.Operation.Fence {
			f.Errorf("leased %+v, want the resumed parent with a newer fence", resumed.Operation)
		}
		f.finish(resumed, core.StateSucceeded)
	},
	"one worker completes operations nested three deep": func(f *fixture) {
		f.start([]string{"g"})
		// The operation at depth n creates a child at depth n+1 and parks until it finishes. A single worker
		// runs them all.
		f.accept(ext("g", "depth0"))
		var ended []string
		started := map[string]bool{}
		for range 20 {
			ls := f.lease(1)
			if len(ls) == 0 {
				break
			}
			l := ls[0]
			depth := int(l.Resource.ID.Name()[len("depth")] - '0')
			if depth < 3 && !started[l.Operation.ID] {
				started[l.Operation.ID] = true
				f.accept(ext("g", fmt.Sprintf("depth%d", depth+1)), childOf(l.Operation.ID))
				f.wantCode(f.Park(f.ctx, l.Operation.ID, l.Operation.Fence), "", "park")
				continue
			}
			f.finish(l, core.StateSucceeded)
			ended = append(ended, l.Resource.ID.Name())
		}
		f.wantEqual([]string{"depth3", "depth2", "depth1", "depth0"}, ended, "completion order")
		if n, _, err := f.Pending(f.ctx); err != nil || n != 0 {
			f.Errorf("%d operations remain (%v), want 0", n, err)
		}
	},
	"parking without active children requeues immediately": func(f *fixture) {
		f.start([]string{"g"})
		parent := f.accept(ext("g", "parent"))
		l := f.leaseOne()
		f.accept(ext("g", "a"), childOf(parent))
		f.finish(f.leaseOne(), core.StateSucceeded) // The child finishes before the parent parks.
		f.wantCode(f.Park(f.ctx, parent, l.Operation.Fence), "", "park")
		f.wantFenced(l)
		f.wantEqual(parent, f.leaseOne().Operation.ID, "leased")
	},
	"parking does not count as an attempt": func(f *fixture) {
		f.start([]string{"g"})
		parent := f.accept(ext("g", "parent"))
		for n := range 4 {
			l := f.leaseOne()
			f.wantEqual(1, l.Operation.Attempts, "attempts")
			f.accept(ext("g", fmt.Sprint("kid", n)), childOf(parent))
			f.wantCode(f.Park(f.ctx, parent, l.Operation.Fence), "", "park")
			f.finish(f.leaseOne(), core.StateSucceeded)
		}
		lost := f.leaseOne()
		f.now = f.now.Add(leaseDuration)
		f.wantEqual(2, f.leaseOne().Operation.Attempts, "attempts after a worker crash")
		f.wantFenced(lost)
	},
	"children that finish while the parent parks wake it once": func(f *fixture) {
		f.start([]string{"g"})
		for round := range 10 {
			name := fmt.Sprintf("r%d", round)
			parent := f.accept(ext("g", name))
			l := f.leaseOne()
			for i := range 4 {
				f.accept(ext("g", fmt.Sprintf("%s-%d", name, i)), childOf(parent))
			}
			children := f.lease(4)
			for _, err := range runConcurrently(5, func(i int) error {
				if i == 4 {
					return f.Park(f.ctx, parent, l.Operation.Fence)
				}
				return f.End(f.ctx,
					store.Ending{Operation: children[i].Operation.ID, Fence: children[i].Operation.Fence, State: core.StateSucceeded, Now: f.now})
			}) {
				f.wantCode(err, "", "park or end")
			}
			resumed := f.leaseOne()
			f.wantEqual(parent, resumed.Operation.ID, "leased")
			f.finish(resumed, core.StateSucceeded)
		}
	},
}
