package storetest

import (
	"fmt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

var dependentCases = map[string]func(*fixture){
	"dependents of groups, environments, applications, types and packs are found": func(f *fixture) {
		f.start([]string{"g", "h", "g-2"})
		env, shop := core.GroupID("g").Resource(typeEnv, "Prod"), app("g", "shop")
		pack := core.GroupID("h").Resource("Radius.Core/recipePacks", "pack")
		f.write(pack)
		f.write(env, func(w *store.Write) {
			w.Edges = []core.Edge{{From: env, To: pack, Kind: core.EdgeReference}}
		})
		f.write(shop, func(w *store.Write) { w.Resource.Environment = env })
		f.write(ext("h", "A"), func(w *store.Write) { w.Resource.Application, w.Resource.Environment = shop, env })
		f.write(ext("g", "b"), func(w *store.Write) {
			w.Resource.APIVersion = "2099-01-01"
			w.Edges = []core.Edge{
				{From: ext("g", "b"), To: env, Kind: core.EdgeReference}, {From: ext("g", "b"), To: ext("g", "b"), Kind: core.EdgeReference},
			}
		})
		for name, c := range map[string]struct {
			use  store.DependentsQuery
			want []core.ID
		}{
			"a group":        {store.DependentsQuery{Of: core.GroupID("G")}, []core.ID{shop, env, ext("g", "b")}},
			"an empty group": {store.DependentsQuery{Of: core.GroupID("g-2")}, nil},
			"the plane": {store.DependentsQuery{Of: planeID},
				[]core.ID{core.GroupID("g"), core.GroupID("g-2"), shop, env, ext("g", "b"), core.GroupID("h"), ext("h", "A"), pack}},
			"an environment":              {store.DependentsQuery{Of: core.MustParseID(env.Key())}, []core.ID{shop, ext("g", "b"), ext("h", "A")}},
			"an application":              {store.DependentsQuery{Of: shop}, []core.ID{ext("h", "A")}},
			"a pack":                      {store.DependentsQuery{Of: pack}, []core.ID{env}},
			"itself":                      {store.DependentsQuery{Of: ext("g", "b")}, nil},
			"a type":                      {store.DependentsQuery{Type: "applications.core/EXTENDERS"}, []core.ID{ext("g", "b"), ext("h", "A")}},
			"a type's version":            {store.DependentsQuery{Type: typeExt, APIVersion: "2099-01-01"}, []core.ID{ext("g", "b")}},
			"a type without resources":    {store.DependentsQuery{Type: "No.Such/type"}, nil},
			"a missing resource":          {store.DependentsQuery{Of: ext("g", "none")}, nil},
			"a version without resources": {store.DependentsQuery{Type: typeExt, APIVersion: "2000-01-01"}, nil},
		} {
			for _, limit := range []int{0, 1, 2, 50} {
				c.use.Limit = limit
				d, err := f.Dependents(f.ctx, c.use)
				f.wantCode(err, "", name)
				want := c.want
				if limit > 0 && len(want) > limit {
					want = want[:limit]
				}
				f.wantEqual(store.Dependents{IDs: want, Count: len(c.want)}, d, fmt.Sprintf("%s, at most %d", name, limit))
			}
		}
	},
	"deleting a resource in use fails and names its dependents": func(f *fixture) {
		f.start([]string{"g"})
		env := core.GroupID("g").Resource(typeEnv, "prod")
		f.write(env)
		for i := range 12 {
			f.write(ext("g", fmt.Sprintf("r%02d", i)), func(w *store.Write) { w.Resource.Environment = env })
		}
		_, err := f.AcceptDelete(f.ctx, store.Delete{ID: env, Expect: "*", RequireUnused: true})
		e := f.wantCode(err, core.CodeConflict, "delete a used environment")
		f.wantMessage(e, ext("g", "r00").String(), "and 2 more")
		if d, ok := e.Info[0].Info.(store.Dependents); !ok || d.Count != 12 || len(d.IDs) != 10 {
			f.Errorf("additional information is %+v, want 10 of 12 dependents", e.Info)
		}
		_, err = f.AcceptDelete(f.ctx, store.Delete{ID: core.GroupID("g"), Expect: "*"})
		f.wantMessage(f.wantCode(err, core.CodeConflict, "delete a non-empty group"), env.String())
		_, err = f.AcceptDelete(f.ctx, store.Delete{ID: env, Expect: "*"})
		f.wantCode(err, "", "delete without the dependents check")
		f.write(env)
		for i := range 12 {
			f.write(ext("g", fmt.Sprintf("r%02d", i)))
		}
		_, err = f.AcceptDelete(f.ctx, store.Delete{ID: env, Expect: "*", RequireUnused: true})
		f.wantCode(err, "", "delete the unused environment")
	},
	"deleting an environment and adding a dependent are serialized": func(f *fixture) {
		f.start([]string{"g"})
		for i := range 15 {
			env := core.GroupID("g").Resource(typeEnv, fmt.Sprintf("e%d", i))
			f.write(env)
			user := store.Write{Resource: newResource(ext("g", fmt.Sprintf("r%d", i)), core.StateSucceeded), Now: f.now}
			user.Resource.Environment = env
			errs := runConcurrently(2, func(i int) (err error) {
				if i == 0 {
					_, err = f.Accept(f.ctx, user)
				} else {
					_, err = f.AcceptDelete(f.ctx, store.Delete{ID: env, Expect: "*", RequireUnused: true})
				}
				return err
			})
			f.wantCode(errs[0], "", "write the dependent")
			// If the deletion commits first, the dependent has a dangling reference, which is the caller's job
			// to check. If the write commits first, the environment remains.
			_, _, err := f.Get(f.ctx, env)
			if want := map[bool]core.Code{true: core.CodeNotFound}[errs[1] == nil]; core.CodeOf(err) != want {
				f.Errorf("AcceptDelete = %v and Get = %v, want NotFound exactly when the deletion succeeded", errs[1], err)
			}
			if errs[1] != nil {
				f.wantCode(errs[1], core.CodeConflict, "the deletion")
			}
		}
	},
}

var fairCases = map[string]func(*fixture){
	"a group with a thousand operations does not starve other groups": func(f *fixture) {
		f.start([]string{"big", "small", "tiny"})
		for _, err := range runConcurrently(1000, func(i int) error {
			w := store.Write{Resource: newResource(ext("big", fmt.Sprintf("r%d", i)), core.StateAccepted), Expect: "*", Now: f.now}
			w.Operation = &core.Operation{
				ID: fmt.Sprintf("big-%d", i), ResourceID: w.Resource.ID, Verb: core.VerbPut, State: core.StateAccepted, Group: "big", Created: f.now,
			}
			_, err := f.Accept(f.ctx, w)
			return err
		}) {
			f.wantCode(err, "", "accept")
		}
		late := map[string]bool{}
		for _, g := range []string{"small", "tiny"} {
			late[f.accept(ext(g, "a"))] = true
		}
		// A worker with one slot serves every group within one round.
		for range 3 {
			l := f.lease(1)
			delete(late, l[0].Operation.ID)
			f.finish(l[0], core.StateSucceeded)
		}
		if len(late) > 0 {
			f.Errorf("%v are still waiting after three leases, want one turn for each of the three groups", late)
		}
		// A worker with many slots gets the small group's operation in its first lease.
		one := f.accept(ext("small", "b"))
		got := f.lease(32)
		found := false
		for _, l := range got {
			found = found || l.Operation.ID == one
		}
		if !found || len(got) != 32 {
			f.Errorf("leased %d operations, want 32 including the small group's", len(got))
		}
	},
}
