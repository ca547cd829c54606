package storetest

import (
	"time"

	"github.com/radial-project/radial/internal/store"
)

var callCases = map[string]func(*fixture){
	"a call is leased once and takes the first answer of its cluster": func(f *fixture) {
		f.start(nil).postCalls("b", "a")
		f.wantEqual([]string{"b", "a"}, f.callIDs(f.OpenCalls(f.ctx, "east", f.now)), "the open calls")
		f.wantEqual(0, len(f.callIDs(f.OpenCalls(f.ctx, "west", f.now))), "the calls of another cluster")
		f.wantEqual(nil, f.AnswerCall(f.ctx, "east", "a", "not leased"), "the error")
		for range 2 {
			f.wantEqual([]string{"a"}, f.callIDs(f.LeaseCalls(f.ctx, []string{"a"}, "one")), "the first lease")
		}
		f.wantEqual([]string{"b"}, f.callIDs(f.LeaseCalls(f.ctx, []string{"a", "b"}, "two")), "the second lease")
		for _, a := range [][2]string{{"west", "foreign"}, {"east", "first"}, {"east", "second"}} {
			f.wantEqual(nil, f.AnswerCall(f.ctx, a[0], "a", a[1]), "the error")
		}
		call, err := f.Call(f.ctx, "a")
		f.wantEqual([]any{"first", nil}, []any{call.Answer, err}, "the answer")
		f.wantEqual([]string{"b"}, f.callIDs(f.OpenCalls(f.ctx, "east", f.now)), "the unanswered calls")
	},
	"a running write stays until it expires": func(f *fixture) {
		f.start(nil).postCalls("waiting", "running")
		f.callIDs(f.LeaseCalls(f.ctx, []string{"running"}, "one"))
		for _, err := range []error{f.WithdrawCall(f.ctx, "waiting"), f.WithdrawCall(f.ctx, "running"), f.SweepCalls(f.ctx, f.now)} {
			f.wantEqual(nil, err, "the error")
		}
		f.wantEqual([]string{"running"}, f.callIDs(f.OpenCalls(f.ctx, "east", f.now)), "the open calls")
		later := f.now.Add(time.Minute)
		f.wantEqual(0, len(f.callIDs(f.OpenCalls(f.ctx, "east", later))), "the open calls after the expiry")
		f.wantEqual(nil, f.SweepCalls(f.ctx, later), "the error")
		call, err := f.Call(f.ctx, "running")
		f.wantEqual([]any{"", nil}, []any{call.ID, err}, "the swept call")
	},
}

// postCalls posts writes for the cluster east.
func (f *fixture) postCalls(ids ...string) {
	f.Helper()
	for _, id := range ids {
		call := store.Call{ID: id, Cluster: "east", Object: id, Writes: true, Expires: f.now.Add(leaseDuration), Request: "sealed"}
		f.wantEqual(nil, f.PostCall(f.ctx, call), "the error")
	}
}

func (f *fixture) callIDs(calls []store.Call, err error) (ids []string) {
	f.Helper()
	f.wantEqual(nil, err, "the error")
	for _, c := range calls {
		ids = append(ids, c.ID)
	}
	return ids
}
