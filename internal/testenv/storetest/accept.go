package storetest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

var acceptCases = map[string]func(*fixture){
	"a resource round-trips unchanged": func(f *fixture) {
		f.start([]string{"Default"})
		want := core.Resource{
			ID: ext("Default", "Web"), APIVersion: "2023-10-01-preview", Location: "global", Tags: map[string]string{"a": "1"},
			Properties: json.RawMessage(`{"x":[1,"é",null]}`), Status: json.RawMessage(`{"recipe":{"k":"v"}}`),
			Secrets:     map[string]json.RawMessage{"password": json.RawMessage(`{"$sealed":"AQ=="}`)},
			State:       core.StateSucceeded,
			Application: app("Default", "Shop"), Environment: core.GroupID("Default").Resource(typeEnv, "Prod"),
			Owner: core.Owner{Cluster: "local", Namespace: "demo", Kind: "Deployment", Name: "web", UID: "u1"},
			SystemData: core.SystemData{
				CreatedBy: "a", CreatedByType: "User", CreatedAt: f.now, LastModifiedBy: "b", LastModifiedByType: "User", LastModifiedAt: f.now,
			},
		}
		stored, err := f.Accept(f.ctx, store.Write{Resource: want, Now: f.now})
		f.wantCode(err, "", "accept")
		if stored.ETag == "" {
			f.Error("no entity tag")
		}
		want.ETag = stored.ETag
		f.wantEqual(want, stored, "returned by Accept")
		got, op := f.get(core.MustParseID(strings.ToUpper(want.ID.String())))
		f.wantEqual(want, got, "read by its uppercase ID")
		if op != nil {
			f.Errorf("a synchronous write left operation %s", op.ID)
		}
	},
	"an operation round-trips unchanged": func(f *fixture) {
		f.start([]string{"g"})
		w := f.newPut(ext("g", "a"))
		w.Operation.Parent = "another"
		_, err := f.Accept(f.ctx, w)
		f.wantCode(err, "", "accept")
		f.wantEqual(*w.Operation, f.status(w.Operation.ID), "operation")
		_, live := f.get(ext("g", "a"))
		f.wantEqual(w.Operation, live, "active operation")
	},
	"an update preserves ID casing, creation metadata and owner": func(f *fixture) {
		f.start([]string{"g"})
		owner := core.Owner{Cluster: "local", Namespace: "n", Kind: "Deployment", Name: "web", UID: "u"}
		first := f.write(ext("g", "Web"), func(w *store.Write) {
			w.Resource.Owner = owner
			w.Resource.SystemData = core.SystemData{CreatedBy: "first", CreatedAt: f.now, LastModifiedBy: "first"}
		})
		second := f.write(ext("G", "wEB"), func(w *store.Write) {
			w.Resource.SystemData = core.SystemData{CreatedBy: "second", CreatedAt: f.now.Add(time.Hour), LastModifiedBy: "second"}
		})
		if second.ETag == first.ETag {
			f.Error("the entity tag did not change")
		}
		want := first
		want.ETag, want.SystemData.LastModifiedBy = second.ETag, "second"
		f.wantEqual(want, second, "returned")
		got, _ := f.get(ext("g", "web"))
		f.wantEqual(want, got, "stored")
	},
	"a write to a missing scope fails and names the scope": func(f *fixture) {
		f.start(nil)
		_, err := f.Accept(f.ctx, f.newPut(ext("nowhere", "a")))
		f.wantMessage(f.wantCode(err, core.CodeNotFound, "write to a missing group"), "/planes/radius/local/resourceGroups/nowhere")
		other := core.ID{Plane: core.Segment{Type: "radius", Name: "elsewhere"}, Scopes: []core.Segment{{Type: "resourceGroups", Name: "g"}}}
		_, err = f.Accept(f.ctx, store.Write{Resource: newResource(other, core.StateSucceeded)})
		f.wantMessage(f.wantCode(err, core.CodeNotFound, "write a group to a missing plane"), "/planes/radius/elsewhere")
		f.mustNotExist(ext("nowhere", "a"))
		if n, _, err := f.Pending(f.ctx); err != nil || n != 0 {
			f.Errorf("%d operations after rejected writes (%v), want 0", n, err)
		}
	},
	"writes and deletes check the expected ETag": func(f *fixture) {
		f.start([]string{"g"})
		id := ext("g", "a")
		expect := func(etag string) error {
			_, err := f.Accept(f.ctx, store.Write{Resource: newResource(id, core.StateSucceeded), Expect: etag, Now: f.now})
			return err
		}
		f.wantCode(expect("gone"), store.CodeChanged, "update a missing row")
		f.wantCode(expect(""), "", "create")
		f.wantCode(expect(""), store.CodeChanged, "create an existing row")
		r, _ := f.get(id)
		f.wantCode(expect(r.ETag), "", "update with the current ETag")
		f.wantCode(expect(r.ETag), store.CodeChanged, "update with a stale ETag")
		f.wantCode(expect("*"), "", "unconditional update")
		_, err := f.AcceptDelete(f.ctx, store.Delete{ID: id, Expect: r.ETag})
		f.wantCode(err, store.CodeChanged, "delete with a stale ETag")
		r, _ = f.get(id)
		_, err = f.AcceptDelete(f.ctx, store.Delete{ID: id, Expect: r.ETag})
		f.wantCode(err, "", "delete with the current ETag")
		_, err = f.AcceptDelete(f.ctx, store.Delete{ID: id, Expect: "*"})
		f.wantCode(err, core.CodeNotFound, "delete a missing row")
	},
	"an ETag is never reused": func(f *fixture) {
		f.start([]string{"g"})
		seen := map[string]bool{}
		record := func() {
			r, _ := f.get(ext("g", "a"))
			if seen[r.ETag] {
				f.Fatalf("ETag %s was reused", r.ETag)
			}
			seen[r.ETag] = true
		}
		for range 2 { // The second round recreates the deleted resource.
			f.accept(ext("g", "a"))
			record()
			l := f.leaseOne()
			f.wantCode(f.Progress(f.ctx, l.Operation.ID, l.Operation.Fence, core.StateUpdating), "", "progress")
			record()
			f.finish(l, core.StateSucceeded)
			record()
			f.remove(ext("g", "a"))
			record()
			f.finish(f.leaseOne(), core.StateSucceeded)
		}
	},
	"a write during an operation is a conflict that names the state": func(f *fixture) {
		f.start([]string{"g"})
		id := ext("g", "a")
		f.accept(id)
		try := func(state string) {
			f.Helper()
			_, err := f.Accept(f.ctx, f.newPut(id))
			f.wantMessage(f.wantCode(err, core.CodeConflict, "second PUT"), "The target resource is in progress state: "+state+".")
			_, err = f.AcceptDelete(f.ctx, store.Delete{ID: id, Operation: f.operation(id, core.VerbDelete), Expect: "*"})
			f.wantMessage(f.wantCode(err, core.CodeConflict, "DELETE during the operation"), state)
		}
		try("Accepted")
		l := f.leaseOne()
		f.wantCode(f.Progress(f.ctx, l.Operation.ID, l.Operation.Fence, core.StateUpdating), "", "progress")
		try("Updating")
		f.finish(l, core.StateFailed)
		f.remove(id)
		try("Deleting")
		_, err := f.Accept(f.ctx, store.Write{Resource: newResource(id, core.StateSucceeded), Expect: "*"})
		f.wantCode(err, core.CodeConflict, "synchronous write during the operation")
		f.finish(f.leaseOne(), core.StateSucceeded)
		f.accept(id)
	},
	"only one of fifty concurrent creates succeeds": func(f *fixture) {
		f.start([]string{"g"})
		id := ext("g", "a")
		writes := make([]store.Write, 50)
		for i := range writes {
			writes[i] = f.newPut(id, func(w *store.Write) {
				w.Expect = ""
				w.Resource.Location = w.Operation.ID
			})
		}
		errs := runConcurrently(len(writes), func(i int) error {
			_, err := f.Accept(f.ctx, writes[i])
			return err
		})
		winner := ""
		for i, err := range errs {
			switch core.CodeOf(err) {
			case "":
				if winner != "" {
					f.Fatalf("both %s and %s were accepted", winner, writes[i].Operation.ID)
				}
				winner = writes[i].Operation.ID
			case store.CodeChanged, core.CodeConflict:
			default:
				f.Errorf("a losing write got %v, want Changed or Conflict", err)
			}
		}
		r, op := f.get(id)
		if op == nil || op.ID != winner || r.Location != winner {
			f.Errorf("write %q was accepted, but the stored row is from %q with operation %+v", winner, r.Location, op)
		}
		if n, _, err := f.Pending(f.ctx); err != nil || n != 1 {
			f.Errorf("%d active operations (%v), want 1", n, err)
		}
	},
	"only one of fifty concurrent updates with the same ETag succeeds": func(f *fixture) {
		f.start([]string{"g"})
		r := f.write(ext("g", "a"))
		won := 0
		for _, err := range runConcurrently(50, func(i int) error {
			_, err := f.Accept(f.ctx, store.Write{Resource: newResource(r.ID, core.StateSucceeded), Expect: r.ETag, Now: f.now})
			return err
		}) {
			if err == nil {
				won++
			} else {
				f.wantCode(err, store.CodeChanged, "a losing update")
			}
		}
		if won != 1 {
			f.Errorf("%d updates with the same ETag were accepted, want 1", won)
		}
	},
	"concurrent writes succeed or fail independently": func(f *fixture) {
		f.start([]string{"g"})
		for i, err := range runConcurrently(90, func(i int) error {
			group := "g"
			if i%3 == 0 {
				group = "missing"
			}
			_, err := f.Accept(f.ctx, store.Write{Resource: newResource(ext(group, fmt.Sprintf("r%02d", i)), core.StateSucceeded)})
			return err
		}) {
			want := core.Code("")
			if i%3 == 0 {
				want = core.CodeNotFound
			}
			f.wantCode(err, want, fmt.Sprintf("write %d", i))
		}
		if n := len(f.list(store.Query{Scope: core.GroupID("g")})); n != 60 {
			f.Errorf("%d rows, want the 60 that were accepted", n)
		}
	},
	"a synchronous delete removes the row, its edges and its outputs": func(f *fixture) {
		f.start([]string{"g"})
		f.write(ext("g", "b"))
		f.accept(ext("g", "a"), func(w *store.Write) {
			w.Edges = []core.Edge{{From: w.Resource.ID, To: ext("g", "b"), Kind: core.EdgeConnection, Name: "b"}}
		})
		l := f.leaseOne()
		f.wantCode(f.SaveOutputs(f.ctx, l.Operation.ID, l.Operation.Fence,
			[]core.Output{{ID: core.KubernetesID("local", "n", "", "Secret", "s")}}, nil), "", "save")
		f.finish(l, core.StateSucceeded)
		_, err := f.AcceptDelete(f.ctx, store.Delete{ID: ext("g", "A"), Expect: "*"})
		f.wantCode(err, "", "delete")
		f.mustNotExist(ext("g", "a"))
		f.write(ext("g", "a"))
		g, err := f.Graph(f.ctx, core.GroupID("g"))
		f.wantCode(err, "", "graph")
		if len(g.Edges) != 0 || slices.ContainsFunc(g.Nodes, func(n store.Node) bool { return len(n.Outputs) > 0 }) {
			f.Errorf("the recreated resource inherited edges or outputs: %+v", g)
		}
	},
	"a scope can be deleted only when it is empty": func(f *fixture) {
		f.start([]string{"g", "g2"})
		f.write(ext("g2", "a"))
		_, err := f.AcceptDelete(f.ctx, store.Delete{ID: core.GroupID("g2"), Expect: "*"})
		f.wantMessage(f.wantCode(err, core.CodeConflict, "delete a group with a member"), "g2")
		_, err = f.AcceptDelete(f.ctx, store.Delete{ID: core.GroupID("g"), Expect: "*"})
		f.wantCode(err, "", "delete an empty group whose name is a prefix of another")
		_, err = f.AcceptDelete(f.ctx, store.Delete{ID: planeID, Expect: "*"})
		f.wantCode(err, core.CodeConflict, "delete a plane with a group")
	},
	"a closed store returns Unavailable": func(f *fixture) {
		f.start([]string{"g"})
		f.accept(ext("g", "a"))
		l := f.leaseOne()
		f.wantCode(f.Close(), "", "close")
		f.wantCode(f.Close(), "", "close again")
		_, err := f.Accept(f.ctx, f.newPut(ext("g", "b")))
		f.wantCode(err, core.CodeUnavailable, "accept")
		f.wantCode(f.End(f.ctx, store.Ending{Operation: l.Operation.ID, Fence: l.Operation.Fence, State: core.StateSucceeded}),
			core.CodeUnavailable, "end")
		_, err = f.Lease(f.ctx, store.Lease{Max: 1})
		f.wantCode(err, core.CodeUnavailable, "lease")
		_, _, err = f.Get(f.ctx, ext("g", "a"))
		f.wantCode(err, core.CodeUnavailable, "get")
		_, err = f.List(f.ctx, store.Query{})
		f.wantCode(err, core.CodeUnavailable, "list")
		_, err = f.Graph(f.ctx, core.GroupID("g"))
		f.wantCode(err, core.CodeUnavailable, "graph")
		_, err = f.Manifests(f.ctx)
		f.wantCode(err, core.CodeUnavailable, "manifests")
	},
	"committed data survives a restart": func(f *fixture) {
		dir := f.TempDir()
		f.start([]string{"g"}, Dir(dir))
		f.accept(ext("g", "a"))
		want, err := Dump(f.ctx, f.Store)
		f.wantCode(err, "", "dump")
		f.wantCode(f.Close(), "", "close")
		f.Store = f.open(f.T, Dir(dir))
		got, err := Dump(f.ctx, f.Store)
		f.wantCode(err, "", "dump")
		f.wantEqual(want, got, "after a restart")
		r := f.write(ext("g", "b"))
		if a, _ := f.get(ext("g", "a")); a.ETag == r.ETag {
			f.Errorf("entity tag %s was used before the restart", r.ETag)
		}
	},
}

// runConcurrently starts n calls of f at the same time and returns their errors.
func runConcurrently(n int, f func(i int) error) []error {
	errs := make([]error, n)
	gate := make(chan struct{})
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			<-gate
			errs[i] = f(i)
		})
	}
	close(gate)
	wg.Wait()
	return errs
}
