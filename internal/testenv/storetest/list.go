package storetest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

var listCases = map[string]func(*fixture){
	"filters work individually and in combination": func(f *fixture) {
		f.start([]string{"g", "h"})
		env := core.GroupID("g").Resource(typeEnv, "prod")
		belongs := func(a core.ID) func(*store.Write) {
			return func(w *store.Write) { w.Resource.Application, w.Resource.Environment = a, env }
		}
		f.write(env)
		f.write(app("g", "shop"))
		f.write(ext("g", "b"), belongs(app("g", "shop")))
		f.write(ext("g", "A"), belongs(app("g", "shop")))
		f.write(ext("h", "c"), belongs(app("g", "shop")))
		f.write(core.GroupID("g").Resource("Applications.Datastores/redisCaches", "d"), belongs(app("g", "shop")))
		f.write(ext("h", "e"))
		upper := core.MustParseID("/PLANES/RADIUS/LOCAL/RESOURCEGROUPS/G/PROVIDERS/APPLICATIONS.CORE/APPLICATIONS/SHOP")
		for name, c := range map[string]struct {
			q    store.Query
			want []string
		}{
			"a group":                     {store.Query{Scope: core.GroupID("G")}, []string{"shop", "prod", "A", "b", "d"}},
			"a plane, without its groups": {store.Query{Scope: planeID}, []string{"shop", "prod", "A", "b", "d", "c", "e"}},
			"everything":                  {store.Query{}, []string{"shop", "prod", "A", "b", "d", "c", "e"}},
			"a type":                      {store.Query{Type: "applications.core/EXTENDERS"}, []string{"A", "b", "c", "e"}},
			"group and type":              {store.Query{Scope: core.GroupID("h"), Type: typeExt}, []string{"c", "e"}},
			"an application":              {store.Query{Application: upper}, []string{"A", "b", "d", "c"}},
			"application and type":        {store.Query{Application: upper, Type: typeExt}, []string{"A", "b", "c"}},
			"application and group":       {store.Query{Application: upper, Scope: core.GroupID("h")}, []string{"c"}},
			"an environment":              {store.Query{Environment: env}, []string{"A", "b", "d", "c"}},
			"all filters": {store.Query{Environment: env, Application: upper, Type: typeExt, Scope: core.GroupID("g")},
				[]string{"A", "b"}},
			"groups":  {store.Query{Scope: planeID, Type: store.TypeGroup}, []string{"g", "h"}},
			"planes":  {store.Query{Type: store.TypePlane}, []string{"local"}},
			"nothing": {store.Query{Type: "No.Such/type"}, []string{}},
		} {
			for _, limit := range []int{0, 1, 2, 100} {
				c.q.Limit = limit
				f.wantEqual(c.want, f.list(c.q), fmt.Sprintf("%s, page size %d", name, limit))
			}
		}
	},
	"wildcard characters in names match literally": func(f *fixture) {
		names := []string{"a_b", "axb", "a%b", "a%", "a-b", "a", "a.b", "A*b", "a[x]b"}
		f.start(names)
		for _, n := range names {
			f.write(ext(n, "in-"+n))
			f.write(app(n, "app_"+n))
			f.write(core.GroupID("a").Resource("Applications.Core/gateways", n), func(w *store.Write) { w.Resource.Application = app(n, "app_"+n) })
		}
		for _, n := range names {
			f.wantEqual([]string{"in-" + n}, f.list(store.Query{Scope: core.GroupID(n), Type: typeExt}), "extenders of group "+n)
			f.wantEqual([]string{n}, f.list(store.Query{Application: app(n, "app_"+n)}), "members of application app_"+n)
			g, err := f.Graph(f.ctx, core.GroupID(n))
			f.wantCode(err, "", "graph")
			if want := map[bool]int{true: 2 + len(names), false: 2}[n == "a"]; len(g.Nodes) != want {
				f.Errorf("graph of group %s has %v, want %d", n, nodeNames(g), want)
			}
		}
	},
	"a name matches the whole last segment in any case": func(f *fixture) {
		f.start([]string{"g", "h", "db"})
		for _, id := range []core.ID{ext("g", "db"), ext("h", "DB"), ext("g", "my-db"), ext("g", "db2"), ext("db", "Büro"), app("g", "db")} {
			f.write(id)
		}
		for _, c := range []struct {
			q    store.Query
			want []string
		}{
			{store.Query{Name: "Db", Type: typeExt, Scope: planeID}, []string{"db", "DB"}},
			{store.Query{Name: "db", Type: typeExt, Scope: core.GroupID("H")}, []string{"DB"}},
			{store.Query{Name: "db"}, []string{"db", "db", "DB"}},
			{store.Query{Name: "db", Type: store.TypeGroup, Scope: planeID}, []string{"db"}},
			{store.Query{Name: "BÜRO", Type: typeExt}, []string{"Büro"}},
			{store.Query{Name: "d_", Type: typeExt}, []string{}},
			{store.Query{Name: "extenders/db", Type: typeExt}, []string{}},
		} {
			for _, c.q.Limit = range []int{0, 1} {
				f.wantEqual(c.want, f.list(c.q), fmt.Sprintf("%+v", c.q))
			}
		}
	},
	"a query reads the requested fields": func(f *fixture) {
		f.start([]string{"g"})
		f.write(ext("g", "a"))
		f.accept(ext("g", "B"), func(w *store.Write) {
			w.Resource.Tags, w.Resource.Status = map[string]string{"team": "shop"}, jsonRaw(`{"recipeStatus":"success"}`)
			w.Resource.Owner = core.Owner{Cluster: "local", Namespace: "demo", Kind: "Recipe", Name: "b", UID: "u"}
		})
		f.write(ext("g", "c"))
		var outputs []core.Output
		for i := range 11 { // The planned order differs from that of the ids, and from that of the ordinals as text.
			localID := []string{"", "a\tb\n%0A +ü", "\n"}[i%3]
			outputs = append(outputs, core.Output{ID: secret(fmt.Sprint("Ü%", 20-i)), LocalID: localID, Managed: i%2 == 0})
		}
		l := f.leaseOne()
		f.wantCode(f.SaveOutputs(f.ctx, l.Operation.ID, l.Operation.Fence, outputs, nil), "", "save")
		read := func(fields store.Fields) store.Page {
			page, err := f.List(f.ctx, store.Query{Type: typeExt, Limit: 5, Fields: fields})
			f.wantCode(err, "", "list")
			return page
		}
		var shown, ids []core.Resource
		for _, r := range read(store.AllFields).Resources {
			r.ETag, r.Application, r.Environment, r.Implicit, r.Keyset = "", core.ID{}, core.ID{}, false, 0
			shown, ids = append(shown, r), append(ids, core.Resource{ID: r.ID})
		}
		f.wantEqual(shown, read(store.ShownFields).Resources, "shown fields")
		f.wantEqual([][]core.Output{nil, outputs, nil}, read(store.ShownFields).Outputs, "shown outputs")
		f.wantEqual(ids, read(store.OnlyID).Resources, "ids")
	},
	"a page is visited in small batches and ends at its limit or size": func(f *fixture) {
		f.start([]string{"g"})
		var want []string
		for i := range 70 {
			want = append(want, fmt.Sprintf("r%02d", i))
			f.write(ext("g", want[i]), func(w *store.Write) {
				w.Resource.Properties = jsonRaw(`{"text":"` + strings.Repeat("x", i/55*200_000) + `"}`)
			})
		}
		for limit, wantPages := range map[int][]int{1000: {66, 4}, 52: {52, 14, 4}} {
			var got []string
			var pages []int
			lister := &measuredLister{Lister: f.Store}
			for q := (store.Query{Type: typeExt, Limit: limit, Fields: store.ShownFields}); len(pages) == 0 || q.After != ""; {
				before := len(got)
				next, err := store.VisitPage(f.ctx, lister, q, func(r core.Resource, _ []core.Output) error {
					got = append(got, r.ID.Name())
					return nil
				})
				f.wantCode(err, "", "visit")
				q.After, pages = next, append(pages, len(got)-before)
			}
			f.wantEqual(want, got, "visited resources")
			f.wantEqual(wantPages, pages, "sizes of the pages")
			if lister.largest > 250_000 {
				f.Errorf("a batch has %d bytes, want little more than one large resource", lister.largest)
			}
		}
	},
	"pages are complete and without duplicates under concurrent writes": func(f *fixture) {
		f.start([]string{"g"})
		const stable = 200
		want := []string{}
		for i := range stable {
			n := fmt.Sprintf("r%03d", i)
			want = append(want, n)
			f.write(ext("g", n))
		}
		ctx, stop := context.WithCancel(f.ctx)
		var wg sync.WaitGroup
		for w := range 4 {
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					// Create and delete rows between the stable ones, and update the stable ones.
					id := ext("g", fmt.Sprintf("r%03d-%d", (i*37)%stable, w))
					now := time.Unix(0, int64(i+1))
					_, _ = f.Accept(ctx, store.Write{Resource: newResource(id, core.StateSucceeded), Expect: "*", Now: now})
					_, _ = f.Accept(ctx,
						store.Write{Resource: newResource(ext("g", fmt.Sprintf("r%03d", (i*53)%stable)), core.StateFailed), Expect: "*", Now: now})
					_, _ = f.AcceptDelete(ctx, store.Delete{ID: id, Expect: "*", Now: now})
				}
			})
		}
		for range 5 {
			seen := map[string]bool{}
			var got []string
			for _, n := range f.list(store.Query{Scope: core.GroupID("g"), Limit: 7}) {
				if seen[n] {
					f.Errorf("%s was listed twice", n)
				}
				seen[n] = true
				if len(n) == 4 {
					got = append(got, n)
				}
			}
			f.wantEqual(want, got, "stable rows")
		}
		stop()
		wg.Wait()
	},
}

// measuredLister records the size of the largest page that it has read.
type measuredLister struct {
	store.Lister
	largest int
}

func (l *measuredLister) List(ctx context.Context, q store.Query) (store.Page, error) {
	page, err := l.Lister.List(ctx, q)
	l.largest = max(l.largest, page.Bytes)
	return page, err
}

var listenerCases = map[string]func(*fixture){
	"changes are published in order after their commit": func(f *fixture) {
		var r recorder
		f.start(nil, Listener(r.listen))
		taken := 0
		// take waits for n changes, because a store may publish asynchronously. It also returns any unexpected
		// extra changes.
		take := func(n int) []store.Change {
			f.Helper()
			wait.Until(f, "all changes are published", func() bool { return r.count() >= taken+n })
			out := r.since(taken)
			taken += len(out)
			for i := range out {
				if i > 0 && out[i].Seq <= out[i-1].Seq {
					f.Errorf("change %d came after %d", out[i].Seq, out[i-1].Seq)
				}
			}
			for i := range out {
				out[i].Seq = 0
			}
			return out
		}
		want := func(what string, cs ...store.Change) {
			f.Helper()
			f.wantEqual(cs, take(len(cs)), what)
		}
		a, b, group, shop := ext("g", "a"), ext("g", "b"), core.GroupID("g"), app("g", "shop")
		want("a synchronous write", store.Change{ID: planeID, State: core.StateSucceeded})
		op := f.accept(a, withImplicitParents("g", "shop"))
		want("a first member", store.Change{ID: group, State: core.StateSucceeded}, store.Change{ID: shop, State: core.StateSucceeded},
			store.Change{ID: a, Operation: op, State: core.StateAccepted, Work: true})
		_, err := f.Accept(f.ctx, f.newPut(a))
		f.wantCode(err, core.CodeConflict, "refused write")
		want("a refused write")
		l := f.leaseOne()
		f.wantCode(f.Progress(f.ctx, op, l.Operation.Fence, core.StateUpdating), "", "progress")
		want("progress", store.Change{ID: a, Operation: op, State: core.StateUpdating})
		childOp := f.accept(b, childOf(op))
		f.wantCode(f.Park(f.ctx, op, l.Operation.Fence), "", "park")
		want("parked", store.Change{ID: b, Operation: childOp, State: core.StateAccepted, Work: true},
			store.Change{ID: a, Operation: op, State: core.StateUpdating})
		f.finish(f.leaseOne(), core.StateSucceeded)
		want("completion of the last child", store.Change{ID: b, Operation: childOp, State: core.StateSucceeded},
			store.Change{ID: a, Operation: op, State: core.StateUpdating, Work: true})
		f.finish(f.leaseOne(), core.StateSucceeded)
		want("completion of the parent", store.Change{ID: a, Operation: op, State: core.StateSucceeded})
		f.deleteAndFinish(b)
		take(2)
		op = f.remove(a)
		want("a deletion", store.Change{ID: a, Operation: op, State: core.StateDeleting, Work: true})
		f.finish(f.leaseOne(), core.StateSucceeded)
		want("deletion of the last member", store.Change{ID: a, Operation: op, State: core.StateSucceeded, Deleted: true},
			store.Change{ID: shop, Deleted: true}, store.Change{ID: group, Deleted: true})
	},
	"a published change is visible to reads": func(f *fixture) {
		published := make(chan store.Change, 1000)
		f.start([]string{"g"}, Listener(func(cs []store.Change) {
			for _, c := range cs {
				published <- c
			}
		}))
		const n = 50
		errs := make(chan []error, 1)
		go func() {
			errs <- runConcurrently(n, func(i int) error {
				_, err := f.Accept(f.ctx, store.Write{Resource: newResource(ext("g", fmt.Sprintf("r%d", i)), core.StateSucceeded), Now: epoch})
				return err
			})
		}()
		for range n + 2 { // The plane and the group add two changes.
			select {
			case c := <-published:
				f.get(c.ID)
			case <-f.ctx.Done():
				f.Fatal("not all changes were published")
			}
		}
		for _, err := range <-errs {
			f.wantCode(err, "", "accept")
		}
	},
}
