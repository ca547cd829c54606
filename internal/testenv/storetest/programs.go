package storetest

import (
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// renewProgram renews l as a program lease and returns it as it is listed.
func (f *fixture) renewProgram(l store.Leased, until time.Time) store.ProgramLease {
	f.Helper()
	f.wantCode(f.RenewProgramLease(f.ctx, l.Operation.ID, l.Operation.Fence, until), "", "renew the program lease")
	listed, err := f.ListProgramLeases(f.ctx)
	if err != nil || len(listed) != 1 || listed[0].Operation != l.Operation.ID || listed[0].Fence != l.Operation.Fence {
		f.Fatalf("the program leases are %+v (error %v), want that of %s", listed, err, l.Operation.ID)
	}
	return listed[0]
}

func (f *fixture) revoke(l store.ProgramLease) bool {
	f.Helper()
	revoked, err := f.RevokeProgramLease(f.ctx, l, store.Message{Time: f.now, Text: "revoked"})
	f.wantCode(err, "", "revoke")
	return revoked
}

var programLeaseCases = map[string]func(*fixture){
	"neither time nor a cancellation nor the deadline ends a program lease": func(f *fixture) {
		l, a := f.attach()
		f.renewProgram(l, f.now.Add(leaseDuration))
		f.now = f.now.Add(48 * time.Hour)
		f.wantEqual([]string{}, operationIDs(f.lease(1)), "leased")
		expired, err := f.Expire(f.ctx, store.Expiry{Error: errCanceledByAlice, Now: f.now, Limit: 10})
		f.wantCode(err, "", "expire")
		op, err := f.cancel(l.Operation.ID)
		if err != nil || len(expired) > 0 || !op.Ended.IsZero() || op.CancelRequested.IsZero() {
			f.Errorf("the operation is %+v (error %v), want it live with a cancellation request", op, err)
		}
		if n, next, err := f.Pending(f.ctx); n != 1 || !next.IsZero() || err != nil {
			f.Errorf("Pending = %d, %v, %v; want one operation and no expiry to wait for", n, next, err)
		}
		_, err = f.Accept(f.ctx, f.newPut(a.Resource))
		f.wantCode(err, core.CodeConflict, "another write")
		f.wantCode(f.saveAttachment(l, a), "", "save the state")
		f.finish(l, core.StateCanceled)
		listed, err := f.ListProgramLeases(f.ctx)
		f.wantCode(err, "", "list")
		f.wantEqual(0, len(listed), "program leases after the end")
	},
	"a cancellation of the parent leaves a program lease to its worker": func(f *fixture) {
		f.start([]string{"g"})
		parent := f.accept(ext("g", "parent"))
		f.leaseOne()
		child := f.accept(ext("g", "child"), func(w *store.Write) { w.Operation.Parent = parent })
		f.renewProgram(f.leaseOne(), f.now.Add(leaseDuration))
		f.now = f.now.Add(time.Hour)
		_, err := f.cancel(parent)
		if op := f.status(child); err != nil || !op.Ended.IsZero() || op.CancelRequested.IsZero() {
			f.Errorf("the child is %+v (error %v), want it live with a cancellation request", op, err)
		}
	},
	"a late ordinary renewal does not shorten a program lease": func(f *fixture) {
		l, _ := f.attach()
		want := f.renewProgram(l, f.now.Add(time.Hour)).Until
		f.wantCode(f.Renew(f.ctx, l.Operation.ID, l.Operation.Fence, f.now.Add(leaseDuration)), "", "renew")
		if got := f.status(l.Operation.ID).LeaseUntil; !got.Equal(want) {
			f.Errorf("the lease lasts until %v, want %v", got, want)
		}
	},
	"a renewal prevents a revocation even if the clock was set back": func(f *fixture) {
		l, _ := f.attach()
		seen := f.renewProgram(l, f.now.Add(time.Hour))
		f.renewProgram(l, f.now.Add(time.Minute))
		f.wantEqual(false, f.revoke(seen), "revoked")
		messages, err := f.Messages(f.ctx, l.Operation.ID, 0, 0)
		f.wantCode(err, "", "messages")
		f.wantEqual(0, len(messages), "messages")
	},
	"a revoked lease is logged and taken over": func(f *fixture) {
		l, a := f.attach()
		seen := f.renewProgram(l, f.now.Add(time.Hour))
		f.wantEqual([]bool{true, false}, []bool{f.revoke(seen), f.revoke(seen)}, "revoked")
		f.wantCode(f.RenewProgramLease(f.ctx, l.Operation.ID, l.Operation.Fence, f.now), core.CodeFenced, "renew after the revocation")
		f.wantCode(f.saveAttachment(l, a), "", "save the state before the takeover")
		f.wantEqual(1, f.leaseOne().Operation.Crashes, "crashes")
		f.wantCode(f.saveAttachment(l, a), core.CodeFenced, "save the state after the takeover")
		if messages, err := f.Messages(f.ctx, l.Operation.ID, 0, 0); err != nil || len(messages) != 1 || messages[0].Text != "revoked" {
			f.Errorf("the log is %v (error %v), want the message of the revocation", messages, err)
		}
	},
	"a released program lease can be leased at once": func(f *fixture) {
		l, _ := f.attach()
		f.renewProgram(l, f.now.Add(time.Hour))
		f.wantCode(f.Release(f.ctx, l.Operation.ID, l.Operation.Fence), "", "release")
		f.wantEqual(0, f.leaseOne().Operation.Crashes, "crashes")
	},
}
