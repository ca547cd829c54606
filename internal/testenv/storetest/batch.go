package storetest

import (
	"fmt"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// batchCases covers concurrent calls. A store may batch them into one transaction, but each must behave as if
// it ran alone.
var batchCases = map[string]func(*fixture){
	"batched writes succeed or fail independently": func(f *fixture) {
		f.start([]string{"g"})
		const n = 24
		at := func(kind string, i int) core.ID { return ext("g", fmt.Sprint(kind, i)) }
		for i := range n {
			f.write(at("stale", i))
			f.write(at("doomed", i))
			f.write(at("kept", i))
		}
		type outcome struct {
			what string
			want core.Code
			err  error
		}
		var mu sync.Mutex
		var got []outcome
		var wg sync.WaitGroup
		call := func(what string, want core.Code, do func() error) {
			wg.Go(func() {
				err := do()
				mu.Lock()
				defer mu.Unlock()
				got = append(got, outcome{what, want, err})
			})
		}
		write := func(what string, want core.Code, w store.Write) {
			call(what, want, func() error { _, err := f.Accept(f.ctx, w); return err })
		}
		for i := range n {
			write("create", "", f.newPut(at("new", i), func(w *store.Write) {
				w.Edges = []core.Edge{{From: w.Resource.ID, To: at("kept", i), Kind: core.EdgeConnection, Name: "kept"}}
			}))
			write("write with a stale ETag", store.CodeChanged, f.newPut(at("stale", i), func(w *store.Write) { w.Expect = "old" }))
			write("write to a missing group", core.CodeNotFound, f.newPut(ext("none", fmt.Sprint(i))))
			write("write that creates its group", "",
				f.newPut(ext(fmt.Sprint("made", i%3), fmt.Sprint(i)), withImplicitParents(fmt.Sprint("made", i%3), "shop")))
			d := store.Delete{
				ID: at("doomed", i), Operation: f.operation(at("doomed", i), core.VerbDelete), State: core.StateDeleting, Expect: "*", Now: f.now,
			}
			call("a deletion", "", func() error {
				r, err := f.AcceptDelete(f.ctx, d)
				if err == nil && (!r.ID.Equal(d.ID) || r.State != core.StateDeleting) {
					err = fmt.Errorf("returned %s in state %s, want the requested resource in state Deleting", r.ID, r.State)
				}
				return err
			})
			none := store.Delete{
				ID: at("none", i), Operation: f.operation(at("none", i), core.VerbDelete), State: core.StateDeleting, Expect: "*", Now: f.now,
			}
			call("delete a missing resource", core.CodeNotFound, func() error { _, err := f.AcceptDelete(f.ctx, none); return err })
		}
		wg.Wait()
		for _, o := range got {
			f.wantCode(o.err, o.want, o.what)
		}
		leased := f.lease(4 * n)
		f.wantEqual(3*n, len(leased), "operations that were accepted")
		got = nil
		for i, l := range leased {
			e := store.Ending{
				Operation: l.Operation.ID, Fence: l.Operation.Fence, State: core.StateSucceeded, Removed: l.Operation.Verb == core.VerbDelete,
				Now: f.now,
			}
			if i%2 == 0 {
				e.Parentless = true
			}
			old := e
			old.Fence--
			call("End with a stale fence", core.CodeFenced, func() error { return f.End(f.ctx, old) })
			call("End with the current fence", "", func() error { return f.End(f.ctx, e) })
		}
		wg.Wait()
		for _, o := range got {
			f.wantCode(o.err, o.want, o.what)
		}
		for i := range n {
			f.mustNotExist(at("doomed", i))
			if r, o := f.get(at("new", i)); r.State != core.StateSucceeded || o != nil {
				f.Errorf("%s is %s with operation %v, want Succeeded without one", r.ID, r.State, o)
			}
		}
		for _, l := range leased {
			if o := f.status(l.Operation.ID); o.State != core.StateSucceeded || o.Ended.IsZero() {
				f.Errorf("operation %s on %s is %s, want Succeeded", o.ID, o.ResourceID, o.State)
			}
		}
	},
	"only one of many batched writes with the same ETag succeeds": func(f *fixture) {
		f.start([]string{"g"})
		for round := range 10 {
			id := ext("g", fmt.Sprint("r", round))
			tag := f.write(id).ETag
			var wg sync.WaitGroup
			errs := make([]error, 16)
			for i := range errs {
				w := store.Write{Resource: newResource(id, core.StateSucceeded), Expect: tag, Now: f.now}
				wg.Go(func() { _, errs[i] = f.Accept(f.ctx, w) })
			}
			wg.Wait()
			passed := 0
			for _, err := range errs {
				if err == nil {
					passed++
				} else {
					f.wantCode(err, store.CodeChanged, "a losing write")
				}
			}
			f.wantEqual(1, passed, "successful writes")
		}
	},
	"a graph is a consistent snapshot": func(f *fixture) {
		f.start([]string{"g"})
		a, done := ext("g", "a"), make(chan struct{})
		go func() {
			defer close(done)
			for range 40 {
				f.accept(a)
				l := f.leaseOne()
				err := f.SaveOutputs(f.ctx, l.Operation.ID, l.Operation.Fence, []core.Output{{ID: secret("s"), State: core.OutputCreated}}, nil)
				if err != nil {
					f.Errorf("save: %v", err)
					return
				}
				f.finish(l, core.StateSucceeded)
				f.deleteAndFinish(a)
			}
		}()
		for {
			g, err := f.Graph(f.ctx, core.GroupID("g"))
			f.wantCode(err, "", "graph")
			for _, n := range g.Nodes {
				if n.State == core.StateDeleting && len(n.Outputs) != 1 { // One commit deletes the row and its outputs.
					f.Errorf("%s is %s with outputs %v, want one output", n.ID, n.State, n.Outputs)
				}
			}
			select {
			case <-done:
				return
			default:
			}
		}
	},
}
