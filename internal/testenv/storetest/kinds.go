package storetest

import (
	"fmt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

var kindCases = map[string]func(*fixture){
	"an operation keeps its kind, plan, causes and request, also in a backup": func(f *fixture) {
		f.start([]string{"g"})
		id, causes := ext("g", "one"), []core.ID{ext("g", "Two"), app("g", "shop")}
		request := core.Request{
			Author: "ann", Source: causes[0], Application: causes[1], ChangeType: core.ChangeModify,
			Changes: []core.FieldChange{{Path: []string{"properties", "size"}, After: []byte(`"L"`)}},
		}
		op := f.accept(id, func(w *store.Write) {
			w.Operation.Request = request
			w.Operation.Kind, w.Operation.Plan, w.Operation.Causes = core.KindRefresh, "0123456789ab", causes
		})
		restored := f.open(f.T)
		f.wantCode(restored.Import(f.ctx, iterate(f.export(f.Store))), "", "import")
		for _, f.Store = range []store.Store{f.Store, restored} {
			_, live := f.get(id)
			for _, got := range []core.Operation{f.status(op), *live, f.leaseOne().Operation} {
				f.wantEqual(fmt.Sprint(core.KindRefresh, "0123456789ab", causes), fmt.Sprint(got.Kind, got.Plan, got.Causes), "the operation")
				f.wantEqual(fmt.Sprint(request), fmt.Sprint(got.Request), "the request")
			}
		}
	},
	"an operation of a release without kinds gets its kind and plan, also after a backup": func(f *fixture) {
		f.start([]string{"g"})
		type released struct {
			// status has the entity tag of the last write in place of %s.
			status, id string
			verb       core.Verb
			kind       core.OperationKind
			plan       string
		}
		const repair = `"drift":{"report":{"repair":{"state":"Running","operation":"repair"}}}`
		cases := map[string]released{
			"write":    {`{"refresh":{"etag":"earlier"},"other":"%s",` + repair + `}`, "write", core.VerbPatch, core.KindWrite, ""},
			"planned":  {`{"other":"%s"}`, store.PlannedOperationID("0123456789ab"), core.VerbPut, core.KindWrite, "0123456789ab"},
			"deletion": {`{"refresh":{"etag":"%s"}}`, "deletion", core.VerbDelete, core.KindDelete, ""},
			"refresh":  {`{"refresh":{"etag":"%s"},` + repair + `}`, "refresh", core.VerbPut, core.KindRefresh, ""},
			"retry":    {`{"refresh":{"etag":"%s","retries":2}}`, "retry", core.VerbPut, core.KindRetry, ""},
			"revoke":   {`{"refresh":{"etag":"%s","revokes":true,"retries":1}}`, "revoke", core.VerbPut, core.KindRevoke, ""},
			"failed":   {`{"refresh":{"etag":"%s","revokes":true,"afterFailure":true}}`, "failed", core.VerbPut, core.KindRevokeOnly, ""},
			"repair":   {`{"refresh":{"etag":"%s"},` + repair + `}`, "repair", core.VerbPut, core.KindRepair, ""},
		}
		for name, c := range cases {
			stored := f.write(ext("g", name))
			f.accept(stored.ID, func(w *store.Write) {
				w.Resource.Status, w.Expect, w.StatusOnly = fmt.Appendf(nil, c.status, stored.ETag), stored.ETag, true
				w.Operation.ID, w.Operation.Verb, w.Operation.Kind = c.id, c.verb, ""
			})
		}
		restored := f.open(f.T)
		f.wantCode(restored.Import(f.ctx, iterate(f.export(f.Store))), "", "import")
		for _, f.Store = range []store.Store{f.Store, restored} {
			leased := f.lease(len(cases))
			f.wantEqual(len(cases), len(leased), "the number of leases")
			for _, l := range leased {
				want := cases[l.Resource.ID.Name()]
				_, live := f.get(l.Resource.ID)
				f.wantEqual([]any{want.kind, want.kind, want.plan, want.plan},
					[]any{l.Operation.Kind, live.Kind, l.Operation.Plan, f.status(want.id).Plan}, l.Resource.ID.Name())
			}
		}
	},
}
