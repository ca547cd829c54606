package storetest

import (
	"encoding/json"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func (f *fixture) firstLease() *store.FirstLease {
	return &store.FirstLease{Worker: "first", Now: f.now, Until: f.now.Add(leaseDuration)}
}

// acceptLeased commits an asynchronous PUT that leases its operation.
func (f *fixture) acceptLeased(id core.ID, change ...func(*store.Write)) store.Leased {
	f.Helper()
	lease := f.firstLease()
	f.accept(id, append(change, func(w *store.Write) { w.Lease = lease })...)
	return lease.Leased
}

// wantStored checks that a lease has the operation, resource and inventory that reads return.
func (f *fixture) wantStored(l store.Leased) {
	f.Helper()
	r, _ := f.get(l.Operation.ResourceID)
	outputs, err := f.Outputs(f.ctx, r.ID)
	f.wantCode(err, "", "read the outputs")
	f.wantEqual(store.Leased{Operation: f.status(l.Operation.ID), Resource: r, Outputs: outputs}, l, "the lease")
}

var firstLeaseCases = map[string]func(*fixture){
	"a write leases its operation and returns what is stored": func(f *fixture) {
		f.start([]string{"g"})
		tags := map[string]string{"team": "a"}
		l := f.acceptLeased(ext("g", "Cache"), func(w *store.Write) {
			w.Resource.Tags, w.Resource.Properties = tags, json.RawMessage(`{"size":"S"}`)
			w.Resource.Secrets = map[string]json.RawMessage{}
		})
		tags["team"] = "changed by the caller"
		f.wantStored(l)
		if o := l.Operation; o.Worker != "first" || o.Fence != 1 || o.Attempts != 1 || !o.Started.Equal(f.now) || l.Resource.Secrets != nil {
			f.Errorf("got the lease %+v, want the first attempt of the worker and no secrets", l)
		}
		f.wantEqual([]string{}, operationIDs(f.lease(1)), "operations left for other workers")
		f.finish(l, core.StateSucceeded)
	},
	"an update and a deletion get the inventory and the stored case": func(f *fixture) {
		f.start([]string{"g"})
		l := f.acceptLeased(ext("g", "Cache"))
		parts := []core.Output{{ID: ext("g", "b"), State: core.OutputCreated, Claimed: true}, {ID: ext("g", "a"), State: core.OutputPlanned}}
		f.wantCode(f.SaveOutputs(f.ctx, l.Operation.ID, l.Operation.Fence, parts, nil), "", "save outputs")
		f.finish(l, core.StateSucceeded)

		l = f.acceptLeased(ext("G", "CACHE"))
		f.wantStored(l)
		f.wantEqual(parts, l.Outputs, "the inventory of the update")
		f.finish(l, core.StateSucceeded)

		d := store.Delete{ID: ext("g", "cache"), State: core.StateDeleting, Expect: "*", Lease: f.firstLease(), Now: f.now}
		d.Operation = f.operation(d.ID, core.VerbDelete)
		_, err := f.AcceptDelete(f.ctx, d)
		f.wantCode(err, "", "delete")
		f.wantStored(d.Lease.Leased)
		f.wantEqual(parts, d.Lease.Leased.Outputs, "the inventory of the deletion")
		f.finish(d.Lease.Leased, core.StateSucceeded)
		f.mustNotExist(d.ID)
	},
	"another worker takes over when it expires": func(f *fixture) {
		f.start([]string{"g"})
		first := f.acceptLeased(ext("g", "a")).Operation
		f.now = f.now.Add(leaseDuration + time.Second)
		if o := f.leaseOne().Operation; o.Fence != 2 || o.Attempts != 2 || o.Crashes != 1 || !o.Started.Equal(first.Started) {
			f.Errorf("got the operation %+v, want its second attempt after one crash", o)
		}
		err := f.End(f.ctx, store.Ending{Operation: first.ID, Fence: first.Fence, State: core.StateSucceeded, Now: f.now})
		f.wantCode(err, core.CodeFenced, "finish with the first lease")
	},
	"a finished operation reads the same by its id as in the history": func(f *fixture) {
		f.start([]string{"g"})
		l := f.acceptLeased(ext("g", "a"))
		f.now = f.now.Add(time.Second)
		f.finish(l, core.StateSucceeded)
		page, err := f.Operations(f.ctx, store.OperationQuery{})
		f.wantCode(err, "", "list operations")
		f.wantEqual(page.Operations, []core.Operation{f.status(l.Operation.ID)}, "the finished operation")
	},
	"its change signals no work": func(f *fixture) {
		work := make(chan bool, 1)
		f.start([]string{"g"}, Listener(func(changes []store.Change) {
			for _, c := range changes {
				if c.Operation != "" {
					work <- c.Work
				}
			}
		}))
		f.acceptLeased(ext("g", "a"))
		if <-work {
			f.Error("the change of a leased operation signals work")
		}
	},
}
