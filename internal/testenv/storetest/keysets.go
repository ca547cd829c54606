package storetest

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

var sealedValue = json.RawMessage(`{"password":{"$sealed":"AA=="}}`)

// sealedWith gives a write values that are sealed with the given version.
func sealedWith(version int64) func(*store.Write) {
	return func(w *store.Write) { w.Resource.Properties, w.Resource.Keyset = sealedValue, version }
}

func (f *fixture) addKeyset(name string) int64 {
	f.Helper()
	k, err := f.AddKeyset(f.ctx, []byte(name), f.now)
	f.wantCode(err, "", "add keyset")
	return k.Version
}

func (f *fixture) promote(version int64) error {
	return f.PromoteKeyset(f.ctx, version, f.now.Add(-time.Minute), f.now)
}

func (f *fixture) states() map[int64]store.KeysetState {
	f.Helper()
	ks, err := f.Versions(f.ctx)
	f.wantCode(err, "", "versions")
	out := map[int64]store.KeysetState{}
	for _, k := range ks {
		out[k.Version] = k.State
	}
	return out
}

var keysetCases = map[string]func(*fixture){
	"a version is added, acknowledged and promoted, and its predecessor is disabled": func(f *fixture) {
		f.start([]string{"g"})
		one, err := f.Keyset(f.ctx, []byte("one"))
		f.wantCode(err, "", "keyset")
		f.wantEqual([]byte("one"), one, "the first keyset")
		beat := func(name string, version int64) {
			f.Helper()
			f.wantCode(f.Heartbeat(f.ctx, store.Replica{Name: name, Started: f.now, Seen: f.now, Keyset: version}), "", "heartbeat")
		}
		beat("dead", 1)
		f.now = f.now.Add(time.Hour)
		beat("a", 1)
		beat("b", 1)
		two := f.addKeyset("two")
		_, err = f.AddKeyset(f.ctx, []byte("three"), f.now)
		f.wantMessage(f.wantCode(err, core.CodeConflict, "add a version while another is pending"), fmt.Sprint(two))
		beat("b", two)
		f.wantMessage(f.wantCode(f.promote(two), core.CodeConflict, "promote before all replicas acknowledge"), " a:")
		still, err := f.Keyset(f.ctx, nil)
		f.wantCode(err, "", "keyset")
		f.wantEqual(one, still, "primary before the promotion")
		f.wantCode(f.DisableKeyset(f.ctx, 1, f.now), core.CodeConflict, "disable the primary")
		beat("a", two)
		f.wantCode(f.promote(two), "", "promote")
		f.wantCode(f.promote(two), "", "promote again")
		f.wantCode(f.promote(1), core.CodeConflict, "promote a retired one")
		f.wantCode(f.promote(9), core.CodeNotFound, "promote an unknown one")
		f.wantEqual(map[int64]store.KeysetState{1: store.KeysetRetired, two: store.KeysetPrimary}, f.states(), "states")
		now, err := f.Keyset(f.ctx, []byte("other"))
		f.wantCode(err, "", "keyset")
		f.wantEqual([]byte("two"), now, "primary")
		f.wantCode(f.DisableKeyset(f.ctx, 1, f.now), "", "disable")
		f.wantCode(f.DisableKeyset(f.ctx, 1, f.now), "", "disable again")
		three := f.addKeyset("three")
		f.wantCode(f.DisableKeyset(f.ctx, three, f.now), "", "disable a pending version")
		f.wantCode(f.Rewrap(f.ctx, two, []byte("two, rewrapped")), "", "rewrap")
		f.wantCode(f.Rewrap(f.ctx, 9, nil), core.CodeNotFound, "rewrap an unknown one")
		ks, err := f.Versions(f.ctx)
		f.wantCode(err, "", "versions")
		if len(ks) != 3 || string(ks[1].Wrapped) != "two, rewrapped" || ks[0].State != store.KeysetDisabled ||
			ks[2].State != store.KeysetDisabled || !ks[1].Changed.Equal(f.now) {
			f.Errorf("versions = %+v, want the second rewrapped and the other two disabled", ks)
		}
	},
	"replicas are added, updated and removed": func(f *fixture) {
		f.start(nil)
		a := store.Replica{Name: "a", Started: f.now, Seen: f.now, Keyset: 1}
		f.wantCode(f.Heartbeat(f.ctx, a), "", "heartbeat")
		f.now = f.now.Add(time.Minute)
		b := store.Replica{Name: "b", Started: f.now, Seen: f.now}
		f.wantCode(f.Heartbeat(f.ctx, b), "", "heartbeat")
		f.wantEqual([]store.Replica{b}, must(f.Replicas(f.ctx, f.now)), "recently seen replicas")
		a.Seen, a.Keyset = f.now, 2
		f.wantCode(f.Heartbeat(f.ctx, store.Replica{Name: "a", Started: f.now, Seen: f.now, Keyset: 2}), "", "heartbeat")
		f.wantEqual([]store.Replica{a, b}, must(f.Replicas(f.ctx, time.Time{})), "all")
		f.wantCode(f.RemoveReplica(f.ctx, "a"), "", "remove")
		f.wantCode(f.RemoveReplica(f.ctx, "a"), "", "remove again")
		f.wantEqual([]store.Replica{b}, must(f.Replicas(f.ctx, time.Time{})), "remaining replicas")
	},
	"Reseal checks and preserves the ETag and publishes no change": func(f *fixture) {
		var r recorder
		f.start([]string{"g"}, Listener(r.listen))
		_, err := f.Keyset(f.ctx, []byte("one"))
		f.wantCode(err, "", "keyset")
		f.write(ext("g", "plain"))
		f.write(ext("g", "says"), sealedWith(1))
		f.write(ext("g", "silent"), sealedWith(0)) // This writer does not record keyset versions.
		f.write(ext("g", "secrets"), func(w *store.Write) {
			w.Resource.Secrets = map[string]jsonRaw{"s": jsonRaw(`{"$sealed":"AQ=="}`)}
		})
		f.accept(ext("g", "ended"), func(w *store.Write) { w.Resource.Properties = []byte(`{}`) })
		l := f.leaseOne()
		next := l.Resource
		next.Properties, next.Keyset = sealedValue, 1
		f.wantCode(f.End(f.ctx, store.Ending{
			Operation: l.Operation.ID, Fence: l.Operation.Fence, State: core.StateSucceeded, Resource: &next, Now: f.now,
		}), "", "end")
		two := f.addKeyset("two")
		f.wantEqual([]string{}, f.list(store.Query{SealedBefore: 1}), "sealed before the first version")
		f.wantCode(f.promote(two), "", "promote")
		f.write(ext("g", "new"), sealedWith(two))
		want := []string{"ended", "says", "secrets", "silent"}
		for _, limit := range []int{0, 1, 3} {
			f.wantEqual(want, f.list(store.Query{SealedBefore: two, Limit: limit}), "rows to reseal")
		}
		f.wantEqual([]string{"says"},
			f.list(store.Query{SealedBefore: two, Scope: ext("g", "x").Scope(), Type: typeExt, Limit: 9, After: ext("g", "ended").Key()})[:1],
			"from the middle")
		f.wantMessage(f.wantCode(f.DisableKeyset(f.ctx, 1, f.now), core.CodeConflict, "disable a version in use"), "4")

		before, _ := f.get(ext("g", "says"))
		f.sync(&r)
		seen := len(r.ofKind(store.ChangeState))
		req := store.ResealRequest{
			ID: ext("G", "says"), Expect: before.ETag, Properties: json.RawMessage(`{"password":{"$sealed":"BB=="}}`), Keyset: two,
		}
		stale := req
		stale.Expect = "stale"
		f.wantCode(f.Reseal(f.ctx, stale), store.CodeChanged, "reseal a row that changed")
		f.wantCode(f.Reseal(f.ctx, req), "", "reseal")
		f.wantCode(f.Reseal(f.ctx, req), store.CodeChanged, "reseal a row twice")
		after, _ := f.get(ext("g", "says"))
		before.Properties, before.Keyset = req.Properties, two
		f.wantEqual(before, after, "the row, its entity tag included")
		f.sync(&r)
		if n := len(r.ofKind(store.ChangeState)); n != seen+1 { // sync itself publishes one change.
			f.Errorf("%d changes were published, want none", n-seen-1)
		}
		f.wantCode(f.Reseal(f.ctx, store.ResealRequest{ID: ext("g", "none"), Expect: "*", Keyset: two}), core.CodeNotFound,
			"reseal a missing row")
		for _, name := range want {
			row, _ := f.get(ext("g", name))
			if row.Keyset == two {
				continue
			}
			k := two
			if name == "silent" {
				k = 0 // The row turns out to have no sealed values.
			}
			f.wantCode(f.Reseal(f.ctx,
				store.ResealRequest{ID: row.ID, Expect: row.ETag, Properties: row.Properties, Secrets: row.Secrets, Keyset: k}),
				"", "seal "+name)
		}
		f.wantEqual([]string{}, f.list(store.Query{SealedBefore: two}), "rows left to reseal")
		f.wantCode(f.DisableKeyset(f.ctx, 1, f.now), "", "disable")
		_, err = f.Accept(f.ctx, store.Write{Resource: before, Expect: "*", Now: f.now})
		f.wantCode(err, "", "write a row sealed with the primary")
		late := store.Write{Resource: newResource(ext("g", "late"), core.StateSucceeded), Expect: "", Now: f.now}
		sealedWith(1)(&late)
		_, err = f.Accept(f.ctx, late)
		f.wantMessage(f.wantCode(err, store.CodeChanged, "a write sealed before the version was disabled"), "encrypt it again")
		f.mustNotExist(ext("g", "late"))
		f.wantCode(f.Reseal(f.ctx, store.ResealRequest{ID: ext("g", "says"), Expect: "*", Properties: sealedValue, Keyset: 1}),
			store.CodeChanged, "reseal with a disabled version")
		f.accept(ext("g", "ended"))
		l = f.leaseOne()
		next.Keyset = 1
		e := store.Ending{Operation: l.Operation.ID, Fence: l.Operation.Fence, State: core.StateSucceeded, Resource: &next, Now: f.now}
		f.wantCode(f.End(f.ctx, e), store.CodeChanged, "a result sealed before the version was disabled")
		next.Keyset = two
		f.wantCode(f.End(f.ctx, e), "", "the resealed result")
	},
	"concurrent writes never commit with a disabled version": func(f *fixture) {
		f.start([]string{"g"})
		_, err := f.Keyset(f.ctx, []byte("one"))
		f.wantCode(err, "", "keyset")
		two := f.addKeyset("two")
		f.wantCode(f.promote(two), "", "promote")
		errs := runConcurrently(9, func(i int) error {
			if i == 4 {
				return f.DisableKeyset(f.ctx, 1, f.now)
			}
			w := store.Write{Resource: newResource(ext("g", fmt.Sprintf("r%d", i)), core.StateSucceeded), Now: f.now}
			sealedWith(1)(&w)
			_, err := f.Accept(f.ctx, w)
			return err
		})
		disabled := f.states()[1] == store.KeysetDisabled
		named := len(f.list(store.Query{SealedBefore: two}))
		for i, err := range errs {
			if err != nil && !core.IsCode(err, store.CodeChanged) && !(i == 4 && core.IsCode(err, core.CodeConflict)) {
				f.Errorf("call %d: %v", i, err)
			}
		}
		if (errs[4] == nil) != disabled || disabled && named > 0 {
			f.Errorf("DisableKeyset = %v, disabled = %t, rows using the version = %d; want it disabled only on success and if unused",
				errs[4], disabled, named)
		}
	},
	"keyset and manifest changes are published": func(f *fixture) {
		var r recorder
		f.start([]string{"g"}, Listener(r.listen))
		_, err := f.Keyset(f.ctx, []byte("one"))
		f.wantCode(err, "", "keyset")
		two := f.addKeyset("two")
		f.wantCode(f.promote(two), "", "promote")
		f.wantCode(f.DisableKeyset(f.ctx, 1, f.now), "", "disable")
		f.wantCode(f.PutManifest(f.ctx, "A", json.RawMessage(`{}`), nil), "", "manifest")
		f.wantCode(f.DeleteManifest(f.ctx, "A", json.RawMessage(`{}`)), "", "manifest")
		f.sync(&r)
		f.wantEqual(4, len(r.ofKind(store.ChangeKeysets)), "keyset changes")
		for _, c := range r.ofKind(store.ChangeManifests) {
			f.wantEqual(store.ProviderID("A").Key(), c.ID.Key(), "provider ID of a manifest change")
		}
		f.wantEqual(2, len(r.ofKind(store.ChangeManifests)), "manifest changes")
	},
}
