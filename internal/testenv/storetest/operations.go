package storetest

import (
	"fmt"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

var errCanceledByAlice = core.Errorf(core.CodeCanceled, "canceled by alice")

// cancel requests cancellation of an operation.
func (f *fixture) cancel(op string) (core.Operation, error) {
	return f.Cancel(f.ctx, store.Cancel{Operation: op, Error: errCanceledByAlice, Now: f.now})
}

// wantCanceled checks that an operation and its resource are Canceled.
func (f *fixture) wantCanceled(op string, id core.ID) {
	f.Helper()
	o := f.status(op)
	if o.State != core.StateCanceled || !o.Ended.Equal(f.now) || o.Error == nil || o.Error.Code != core.CodeCanceled ||
		!o.LeaseUntil.IsZero() || o.Parked {
		f.Errorf("operation = %+v with error %v, want it canceled, unleased and not parked", o, o.Error)
	}
	r, live := f.get(id)
	if r.State != core.StateCanceled || live != nil {
		f.Errorf("%s is %s with active operation %v, want Canceled without one", id, r.State, live)
	}
}

// recorder is a listener that records changes.
type recorder struct {
	mu      sync.Mutex
	changes []store.Change
}

func (r *recorder) listen(cs []store.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changes = append(r.changes, cs...)
}

// ofKind returns the changes of a kind so far.
func (r *recorder) ofKind(k store.ChangeKind) (out []store.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.changes {
		if c.Kind == k {
			c.Seq = 0
			out = append(out, c)
		}
	}
	return out
}

func (r *recorder) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.changes)
}

// since returns the changes after the first n.
func (r *recorder) since(n int) []store.Change {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]store.Change(nil), r.changes[n:]...)
}

// sync waits until the listener has received all earlier changes. Changes arrive in order, so it writes a
// marker and waits for that.
func (f *fixture) sync(r *recorder) {
	f.Helper()
	f.ops++
	id := core.GroupID(fmt.Sprintf("sync-%d", f.ops))
	f.write(id)
	wait.Until(f, "the change of "+id.String()+" is published", func() bool {
		for _, c := range r.ofKind(store.ChangeState) {
			if c.ID.Equal(id) {
				return true
			}
		}
		return false
	})
}

var cancelCases = map[string]func(*fixture){
	"an unleased operation and its resource are canceled immediately": func(f *fixture) {
		f.start([]string{"g"})
		op := f.accept(ext("g", "a"))
		before, _ := f.get(ext("g", "a"))
		o, err := f.cancel(op)
		f.wantCode(err, "", "cancel")
		f.wantCanceled(op, ext("g", "a"))
		f.wantEqual(f.status(op), o, "returned")
		if after, _ := f.get(ext("g", "a")); after.ETag == before.ETag {
			f.Error("the resource changed and its entity tag did not")
		}
		f.wantEqual([]string{}, operationIDs(f.lease(5)), "leased")
		_, err = f.cancel(op)
		f.wantMessage(f.wantCode(err, core.CodeConflict, "cancel a finished operation"), op, "Canceled")
		_, err = f.cancel("none")
		f.wantCode(err, core.CodeNotFound, "cancel an unknown operation")
		f.accept(ext("g", "a")) // The resource accepts writes again.
	},
	"the worker of a leased operation is notified and finishes it": func(f *fixture) {
		var r recorder
		f.start([]string{"g"}, Listener(r.listen))
		op := f.accept(ext("g", "a"))
		l := f.leaseOne()
		f.now = f.now.Add(time.Second)
		o, err := f.cancel(op)
		f.wantCode(err, "", "cancel")
		if !o.CancelRequested.Equal(f.now) || o.State != core.StateAccepted || !o.Ended.IsZero() {
			f.Errorf("operation = %+v, want it unfinished with a cancellation request", o)
		}
		requested := f.now
		f.now = f.now.Add(time.Second)
		o, err = f.cancel(op)
		f.wantCode(err, "", "cancel again")
		if !o.CancelRequested.Equal(requested) {
			f.Errorf("CancelRequested = %v, want the time of the first request, %v", o.CancelRequested, requested)
		}
		f.sync(&r)
		published := r.ofKind(store.ChangeCancel)
		if len(published) == 0 || published[0].Operation != op || !published[0].ID.Equal(ext("g", "a")) {
			f.Errorf("published cancellations = %+v, want one for the operation", published)
		}
		f.wantCode(f.Renew(f.ctx, op, l.Operation.Fence, f.now.Add(leaseDuration)), "", "renew after the cancellation request")
		f.finish(l, core.StateCanceled)
		f.wantEqual(core.StateCanceled, f.status(op).State, "state")
	},
	"a cancellation request survives a worker crash": func(f *fixture) {
		f.start([]string{"g"})
		op := f.accept(ext("g", "a"))
		f.leaseOne()
		_, err := f.cancel(op)
		f.wantCode(err, "", "cancel")
		f.now = f.now.Add(2 * leaseDuration) // The worker died.
		next := f.leaseOne()
		if next.Operation.ID != op || next.Operation.CancelRequested.IsZero() {
			f.Errorf("the next worker got %+v, want the operation with its cancellation request", next.Operation)
		}
	},
	"an operation with an expired lease is canceled and its worker is fenced": func(f *fixture) {
		f.start([]string{"g"})
		op := f.accept(ext("g", "a"))
		l := f.leaseOne()
		f.now = f.now.Add(leaseDuration)
		_, err := f.cancel(op)
		f.wantCode(err, "", "cancel")
		f.wantCanceled(op, ext("g", "a"))
		f.wantFenced(l)
	},
	"canceling a parked operation cancels its descendants and wakes its parent": func(f *fixture) {
		var published recorder
		f.start([]string{"g"}, Listener(published.listen))
		top := f.accept(ext("g", "top"))
		l := f.leaseOne()
		middle := f.accept(ext("g", "middle"), childOf(top))
		f.wantCode(f.Park(f.ctx, top, l.Operation.Fence), "", "park top")
		l = f.leaseOne()
		waits, held := f.accept(ext("g", "waits"), childOf(middle)), f.accept(ext("g", "held"), childOf(middle))
		f.wantCode(f.Park(f.ctx, middle, l.Operation.Fence), "", "park middle")
		ls := f.lease(2)
		if ls[0].Operation.ID != held {
			ls[0], ls[1] = ls[1], ls[0]
		}
		below := f.accept(ext("g", "below"), childOf(waits))
		f.wantCode(f.Park(f.ctx, waits, ls[1].Operation.Fence), "", "park the waiting child")
		_, err := f.cancel(middle)
		f.wantCode(err, "", "cancel")
		f.wantCanceled(middle, ext("g", "middle"))
		f.wantCanceled(waits, ext("g", "waits"))
		f.wantCanceled(below, ext("g", "below"))
		if o := f.status(held); o.CancelRequested.IsZero() || !o.Ended.IsZero() {
			f.Errorf("leased child = %+v, want it unfinished with a cancellation request", o)
		}
		f.sync(&published)
		if requested := published.ofKind(store.ChangeCancel); len(requested) != 1 || requested[0].Operation != held {
			f.Errorf("published cancellations = %+v, want only the leased child", requested)
		}
		f.wantEqual([]string{top}, operationIDs(f.lease(5)), "leased")
		f.finish(ls[0], core.StateCanceled)
		if n, _, err := f.Pending(f.ctx); err != nil || n != 1 {
			f.Errorf("%d operations besides the root are active (%v), want 0", n-1, err)
		}
	},
	"finishing an operation as canceled cancels its children": func(f *fixture) {
		f.start([]string{"g"})
		parent := f.accept(ext("g", "parent"))
		l := f.leaseOne()
		first := f.accept(ext("g", "first"), childOf(parent))
		_, err := f.cancel(parent)
		f.wantCode(err, "", "cancel")
		f.wantCanceled(first, ext("g", "first"))
		second := f.accept(ext("g", "second"), childOf(parent)) // The worker has not seen the cancellation yet.
		f.wantCode(f.End(f.ctx, store.Ending{
			Operation: parent, Fence: l.Operation.Fence, State: core.StateCanceled, Error: errCanceledByAlice, Now: f.now,
		}), "", "end")
		f.wantCanceled(second, ext("g", "second"))
		f.wantCanceled(parent, ext("g", "parent"))
	},
	"a canceled deletion retains the resource": func(f *fixture) {
		f.start([]string{"g"})
		f.write(ext("g", "a"))
		op := f.remove(ext("g", "a"))
		_, err := f.cancel(op)
		f.wantCode(err, "", "cancel")
		f.wantCanceled(op, ext("g", "a"))
	},
	"concurrent Cancel and Lease are serialized": func(f *fixture) {
		f.start([]string{"g"})
		for i := range 20 {
			op := f.accept(ext("g", fmt.Sprintf("r%d", i)))
			var ls []store.Leased
			for _, err := range runConcurrently(2, func(i int) (err error) {
				if i == 0 {
					_, err = f.cancel(op)
				} else {
					ls, err = f.Lease(f.ctx, store.Lease{Worker: "w", Max: 1, Now: f.now, Until: f.now.Add(leaseDuration)})
				}
				return err
			}) {
				f.wantCode(err, "", "cancel or lease")
			}
			switch o := f.status(op); {
			case len(ls) == 0 && o.State == core.StateCanceled:
			case len(ls) == 1 && !o.CancelRequested.IsZero():
				f.finish(ls[0], core.StateCanceled)
			default:
				f.Errorf("leased %v and the operation is %+v, want it either canceled or leased with a cancellation request", operationIDs(ls), o)
			}
		}
	},
}

var deadlineCases = map[string]func(*fixture){
	"unleased operations expire at their deadline": func(f *fixture) {
		f.start([]string{"g"})
		expire := func(limit int) []string {
			f.Helper()
			os, err := f.Expire(f.ctx, store.Expiry{Error: core.Errorf(core.CodeCanceled, "too late"), Now: f.now, Limit: limit})
			f.wantCode(err, "", "expire")
			out := []string{}
			for _, o := range os {
				f.wantEqual(f.status(o.ID), o, "returned")
				out = append(out, o.ID)
			}
			return out
		}
		deadlineIn := func(d time.Duration) func(*store.Write) {
			return func(w *store.Write) { w.Operation.Deadline = f.now.Add(d) }
		}
		waiting := f.accept(ext("g", "waiting"), deadlineIn(time.Minute))
		held := f.accept(ext("g", "held"), deadlineIn(time.Minute))
		parked := f.accept(ext("g", "parked"), deadlineIn(time.Minute))
		later := f.accept(ext("g", "later"), deadlineIn(time.Hour))
		never := f.accept(ext("g", "never"), func(w *store.Write) { w.Operation.Deadline = time.Time{} })
		for _, l := range f.lease(9) {
			switch l.Operation.ID {
			case held:
				f.wantCode(f.Renew(f.ctx, held, l.Operation.Fence, f.now.Add(90*time.Second)), "", "renew")
			case parked:
				f.accept(ext("g", "kid"), childOf(parked))
				f.wantCode(f.Park(f.ctx, parked, l.Operation.Fence), "", "park")
			}
		}
		f.wantEqual([]string{}, expire(9), "before the deadline")
		f.now = f.now.Add(time.Minute)
		first := expire(1)
		if len(first) != 1 {
			f.Fatalf("expired %v, want one operation", first)
		}
		got := append(first, expire(9)...)
		if len(got) != 2 || got[0] == got[1] || got[0] != waiting && got[0] != parked || got[1] != waiting && got[1] != parked {
			f.Fatalf("expired %v, want %s and %s", got, waiting, parked)
		}
		f.wantCanceled(waiting, ext("g", "waiting"))
		f.wantCanceled(parked, ext("g", "parked"))
		f.now = f.now.Add(30 * time.Second)
		f.wantEqual([]string{held}, expire(9), "after the lease expired")
		for _, op := range []string{later, never} {
			if o := f.status(op); !o.Ended.IsZero() {
				f.Errorf("%s finished as %s, want it still active", op, o.State)
			}
		}
	},
}

var messageCases = map[string]func(*fixture){
	"messages stay in order across workers": func(f *fixture) {
		f.start([]string{"g"})
		op, other := f.accept(ext("g", "a")), f.accept(ext("g", "b"))
		ls := f.lease(2)
		l := ls[0]
		want := []store.Message{}
		appendLog := func(l store.Leased, texts ...string) {
			f.Helper()
			var ms []store.Message
			for _, text := range texts {
				f.now = f.now.Add(time.Millisecond)
				ms = append(ms, store.Message{Time: f.now, Text: text})
				if l.Operation.ID == op {
					want = append(want, store.Message{Seq: int64(len(want) + 1), Time: f.now, Text: text})
				}
			}
			f.wantCode(f.Append(f.ctx, l.Operation.ID, l.Operation.Fence, ms), "", "append")
		}
		read := func(after int64, limit int) []store.Message {
			f.Helper()
			ms, err := f.Messages(f.ctx, op, after, limit)
			f.wantCode(err, "", "messages")
			return ms
		}
		f.wantEqual([]store.Message{}, read(0, 0), "before the first")
		appendLog(l, "one", "two \"quoted\"\n")
		appendLog(ls[1], "another's")
		appendLog(l)
		appendLog(l, "three")
		f.now = f.now.Add(leaseDuration)
		for _, next := range f.lease(2) {
			if next.Operation.ID == op {
				appendLog(next, "four")
			}
		}
		f.wantEqual(want, read(0, 0), "all")
		f.wantEqual(want[2:], read(2, 0), "after the second")
		f.wantEqual(want[1:3], read(1, 2), "two after the first")
		f.wantEqual([]store.Message{}, read(4, 0), "after the last")
		f.wantCode(f.Append(f.ctx, op, l.Operation.Fence, []store.Message{{Text: "late"}}), core.CodeFenced, "append under a lost lease")
		f.wantEqual(want, read(0, 0), "after a rejected append")
		_, err := f.Messages(f.ctx, "none", 0, 0)
		f.wantCode(err, core.CodeNotFound, "messages of an unknown operation")
		f.wantEqual(1, len(must(f.Messages(f.ctx, other, 0, 0))), "messages of the other operation")
	},
	"appending messages publishes a change": func(f *fixture) {
		var r recorder
		f.start([]string{"g"}, Listener(r.listen))
		op := f.accept(ext("g", "a"))
		l := f.leaseOne()
		f.wantCode(f.Append(f.ctx, op, l.Operation.Fence, []store.Message{{Time: f.now, Text: "one"}, {Time: f.now, Text: "two"}}), "", "append")
		f.sync(&r)
		f.wantEqual([]store.Change{{Kind: store.ChangeMessages, ID: ext("g", "a"), Operation: op}}, r.ofKind(store.ChangeMessages),
			"published changes")
	},
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var historyCases = map[string]func(*fixture){
	"operations are listed newest first with every filter": func(f *fixture) {
		f.start([]string{"g", "h"})
		var all []string
		record := func(op string) string {
			all = append([]string{op}, all...)
			return op
		}
		a1 := record(f.accept(ext("g", "a")))
		l := f.leaseOne()
		childOp := record(f.accept(ext("h", "kid"), childOf(a1)))
		f.finish(l, core.StateFailed)
		a2 := record(f.accept(ext("g", "A")))
		b := record(f.accept(ext("g", "b")))
		for name, c := range map[string]struct {
			q    store.OperationQuery
			want []string
		}{
			"all":                          {store.OperationQuery{}, all},
			"by resource":                  {store.OperationQuery{Resource: ext("G", "a")}, []string{a2, a1}},
			"by group":                     {store.OperationQuery{Group: "g"}, []string{b, a2, a1}},
			"by parent":                    {store.OperationQuery{Parent: a1}, []string{childOp}},
			"live":                         {store.OperationQuery{Live: true}, []string{b, a2, childOp}},
			"active by group":              {store.OperationQuery{Live: true, Group: "g"}, []string{b, a2}},
			"active by resource and group": {store.OperationQuery{Live: true, Group: "g", Resource: ext("g", "a")}, []string{a2}},
			"nothing":                      {store.OperationQuery{Group: "no"}, []string{}},
		} {
			for _, limit := range []int{0, 1, 2, 9} {
				c.q.Limit, c.q.After = limit, ""
				got := []string{}
				for {
					p, err := f.Operations(f.ctx, c.q)
					f.wantCode(err, "", name)
					for _, o := range p.Operations {
						f.wantEqual(f.status(o.ID), o, name)
						got = append(got, o.ID)
					}
					if c.q.After = p.Next; p.Next == "" {
						break
					}
				}
				f.wantEqual(c.want, got, fmt.Sprintf("%s, page size %d", name, limit))
			}
		}
		_, err := f.Operations(f.ctx, store.OperationQuery{After: "x"})
		f.wantCode(err, core.CodeBadRequest, "invalid page token")
	},
	"Sweep deletes old history but never active operations": func(f *fixture) {
		f.start([]string{"g"})
		var old []string
		for i := range 3 {
			old = append(old, f.accept(ext("g", fmt.Sprintf("old%d", i))))
			l := f.leaseOne()
			f.wantCode(f.Append(f.ctx, l.Operation.ID, l.Operation.Fence, []store.Message{{Time: f.now, Text: "x"}}), "", "append")
			f.finish(l, core.StateSucceeded)
		}
		live := f.accept(ext("g", "live"))
		f.wantCode(f.AppendAudit(f.ctx, []store.AuditRecord{{Time: f.now, Principal: "old"}}), "", "audit")
		f.now = f.now.Add(store.DefaultOperationRetention)
		recent := f.accept(ext("g", "recent"))
		for _, l := range f.lease(9) {
			if l.Operation.ID == recent {
				f.finish(l, core.StateSucceeded)
			}
		}
		f.wantCode(f.AppendAudit(f.ctx, []store.AuditRecord{{Time: f.now, Principal: "recent"}}), "", "audit")
		sweep := func(limit int) int {
			f.Helper()
			n, err := f.Sweep(f.ctx, store.Sweep{Operations: f.now, Limit: limit})
			f.wantCode(err, "", "sweep")
			return n
		}
		f.wantEqual([]int{2, 1, 0}, []int{sweep(2), sweep(2), sweep(2)}, "deleted rows")
		for _, op := range old {
			_, err := f.Operation(f.ctx, op)
			f.wantCode(err, core.CodeNotFound, "an old operation")
			_, err = f.Messages(f.ctx, op, 0, 0)
			f.wantCode(err, core.CodeNotFound, "its messages")
		}
		f.status(live)
		f.status(recent)
		f.wantEqual(2, len(must(f.AuditRecords(f.ctx, store.AuditQuery{})).Records), "audit records after sweeping only operations")
		n, err := f.Sweep(f.ctx, store.Sweep{Audit: f.now, Limit: 9})
		f.wantCode(err, "", "sweep the audit log")
		f.wantEqual(1, n, "deleted audit records")
		f.wantEqual("recent", must(f.AuditRecords(f.ctx, store.AuditQuery{})).Records[0].Principal, "remaining audit record")
		f.get(ext("g", "old0"))
	},
	"Counts reports the state of the queue": func(f *fixture) {
		f.start([]string{"g"})
		want := func(c store.Counts) {
			f.Helper()
			got, err := f.Counts(f.ctx, f.now)
			f.wantCode(err, "", "counts")
			f.wantEqual(c, got, "counts")
		}
		want(store.Counts{})
		parent := f.accept(ext("g", "parent"))
		l := f.leaseOne()
		f.accept(ext("g", "kid"), childOf(parent))
		f.wantCode(f.Park(f.ctx, parent, l.Operation.Fence), "", "park")
		childOp := f.leaseOne()
		f.wantCode(f.Progress(f.ctx, childOp.Operation.ID, childOp.Operation.Fence, core.StateUpdating), "", "progress")
		first := f.accept(ext("g", "first"))
		f.accept(ext("g", "second"))
		f.write(ext("g", "gone"))
		f.remove(ext("g", "gone"))
		want(store.Counts{Waiting: 3, Leased: 1, Parked: 1, Oldest: f.status(first).Created,
			States: map[core.State]int{core.StateAccepted: 3, core.StateUpdating: 1, core.StateDeleting: 1}})
		f.now = f.now.Add(leaseDuration) // The child's lease expires.
		want(store.Counts{Waiting: 4, Parked: 1, Oldest: f.status(childOp.Operation.ID).Created,
			States: map[core.State]int{core.StateAccepted: 3, core.StateUpdating: 1, core.StateDeleting: 1}})
	},
}

var auditCases = map[string]func(*fixture){
	"records are deleted by sequence number": func(f *fixture) {
		f.start(nil)
		f.wantCode(f.AppendAudit(f.ctx, []store.AuditRecord{{Principal: "a"}, {Principal: "b"}, {Principal: "c"}}), "", "append")
		all := must(f.AuditRecords(f.ctx, store.AuditQuery{})).Records
		f.wantCode(f.DeleteAudit(f.ctx, nil), "", "delete nothing")
		f.wantCode(f.DeleteAudit(f.ctx, []int64{all[0].Seq, all[2].Seq, 999}), "", "delete")
		f.wantEqual(all[1:2], must(f.AuditRecords(f.ctx, store.AuditQuery{})).Records, "the remaining records")
	},
	"records are listed newest first with every filter": func(f *fixture) {
		f.start(nil)
		at := func(s int) time.Time { return f.now.Add(time.Duration(s) * time.Second) }
		records := []store.AuditRecord{
			{Time: at(1), Principal: "alice", Action: "write A/b", Target: ext("G", "a").String(), Allowed: true,
				Reason: "owner", Source: "10.0.0.1", Request: "r1"},
			{Time: at(2), Principal: "bob", Action: "delete A/b", Target: ext("g", "A").String(), Reason: "no role"},
			{Time: at(2), Principal: "alice", Action: "read A/b", Target: ext("g2", "a").String(), Allowed: true},
			{Time: at(3), Principal: "alice", Action: "delete A/b", Target: ext("g", "ab").String()},
		}
		f.wantCode(f.AppendAudit(f.ctx, records[:3]), "", "append")
		f.wantCode(f.AppendAudit(f.ctx, records[3:]), "", "append")
		f.wantCode(f.AppendAudit(f.ctx, nil), "", "append nothing")
		for name, c := range map[string]struct {
			q    store.AuditQuery
			want []int
		}{
			"all":                       {store.AuditQuery{}, []int{3, 2, 1, 0}},
			"a principal":               {store.AuditQuery{Principal: "alice"}, []int{3, 2, 0}},
			"a resource":                {store.AuditQuery{Target: ext("g", "A").String()}, []int{1, 0}},
			"a group":                   {store.AuditQuery{Target: core.GroupID("g").String()}, []int{3, 1, 0}},
			"refused":                   {store.AuditQuery{Refused: true}, []int{3, 1}},
			"from a time":               {store.AuditQuery{From: at(2)}, []int{3, 2, 1}},
			"to a time":                 {store.AuditQuery{To: at(2)}, []int{0}},
			"between":                   {store.AuditQuery{From: at(2), To: at(3)}, []int{2, 1}},
			"principal and refused":     {store.AuditQuery{Principal: "alice", Refused: true}, []int{3}},
			"unknown principal":         {store.AuditQuery{Principal: "eve"}, nil},
			"principal, group and time": {store.AuditQuery{Principal: "bob", Target: core.GroupID("G").String(), To: at(9)}, []int{1}},
		} {
			for _, limit := range []int{0, 1, 3} {
				c.q.Limit, c.q.After = limit, ""
				var got, want []store.AuditRecord
				for _, i := range c.want {
					want = append(want, records[i])
				}
				for {
					p, err := f.AuditRecords(f.ctx, c.q)
					f.wantCode(err, "", name)
					for _, r := range p.Records {
						if r.Seq == 0 {
							f.Errorf("%s: a record has no sequence number", name)
						}
						r.Seq = 0
						got = append(got, r)
					}
					if c.q.After = p.Next; p.Next == "" {
						break
					}
				}
				f.wantEqual(want, got, fmt.Sprintf("%s, page size %d", name, limit))
			}
		}
		_, err := f.AuditRecords(f.ctx, store.AuditQuery{After: "7.x"})
		f.wantCode(err, core.CodeBadRequest, "invalid page token")
	},
}
