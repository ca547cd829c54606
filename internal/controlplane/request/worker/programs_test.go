package worker_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// link is one replica's connection to the store. While it is cut, its session is lost and its calls fail.
type link struct {
	store.Store
	down atomic.Bool
	// sessions is whether this replica sees a session of the others.
	sessions bool
}

func (l *link) call(ctx context.Context, call func() error) error {
	if l.down.Load() {
		return store.ReportOutage(ctx, store.Unavailable(store.Outage{Summary: "the link is cut"}))
	}
	return call()
}

func (l *link) Lease(ctx context.Context, req store.Lease) (leased []store.Leased, err error) {
	err = l.call(ctx, func() error { leased, err = l.Store.Lease(ctx, req); return err })
	return leased, err
}

func (l *link) ListProgramLeases(ctx context.Context) (leases []store.ProgramLease, err error) {
	err = l.call(ctx, func() error { leases, err = l.Store.ListProgramLeases(ctx); return err })
	for i := range leases {
		leases[i].HasSession = l.sessions
	}
	return leases, err
}

func (l *link) Renew(ctx context.Context, op string, fence int64, until time.Time) error {
	return l.call(ctx, func() error { return l.Store.Renew(ctx, op, fence, until) })
}

func (l *link) RenewProgramLease(ctx context.Context, op string, fence int64, until time.Time) error {
	return l.call(ctx, func() error { return l.Store.RenewProgramLease(ctx, op, fence, until) })
}

func (l *link) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	return l.call(ctx, func() error { return l.Store.SaveOutputs(ctx, op, fence, put, drop) })
}

func (l *link) End(ctx context.Context, e store.Ending) error {
	return l.call(ctx, func() error { return l.Store.End(ctx, e) })
}

func (l *link) HoldSession(ctx context.Context, s store.Session) error {
	if !l.down.Load() {
		s.Opened()
	}
	for !l.down.Load() && core.Sleep(ctx, 100*time.Millisecond) == nil {
	}
	return store.Unavailable(store.Outage{Summary: "the session has ended"})
}

// programs stands for the program of one operation, on whichever replica it runs. The first run takes ten minutes, and later
// ones end at once. Each stores its state as an output.
type programs struct {
	t       *testing.T
	running atomic.Bool
	mu      sync.Mutex
	events  []string
}

func (p *programs) note(job *worker.Job, event string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events = append(p.events, strings.TrimPrefix(job.Operation.Worker, store.SessionPrefix)+" "+event)
	return len(p.events)
}

func (p *programs) Run(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	permit, err := job.Permit(ctx)
	if err != nil {
		return worker.Outcome{}, err
	}
	if p.running.Swap(true) {
		p.t.Error("two programs run at once")
	}
	state := []core.Output{{ID: testGroup.Resource("A.B/states", "s"), State: core.OutputCreated}}
	if p.note(job, "starts") == 1 {
		for end := time.Now().Add(10 * time.Minute); err == nil && time.Now().Before(end); err = core.Sleep(ctx, 10*time.Second) {
			_ = job.SaveOutputs(ctx, nil, []core.ID{state[0].ID}) // A call that fails must not interrupt the program.
		}
	}
	if err != nil { // This program ignores the interruption until it is killed.
		p.note(job, "is interrupted")
		_, kill, _ := permit.Deadline()
		time.Sleep(time.Until(kill))
	}
	p.running.Store(false)
	for ; ; time.Sleep(time.Second) {
		switch saveErr := job.SaveOutputs(context.WithoutCancel(ctx), state, nil); {
		case saveErr == nil:
			p.note(job, "stores")
			return worker.Outcome{}, err
		case core.IsCode(saveErr, core.CodeFenced):
			p.note(job, "is fenced")
			return worker.Outcome{}, saveErr
		}
	}
}

// outage cuts the links of the replica that runs a program and of another one, for the given times.
type outage struct {
	holder, other time.Duration
	// skew is added to the other replica's clock, and lease replaces its lease.
	skew, lease time.Duration
	// cancel requests a cancellation just before the holder's link is back.
	cancel bool
	// frozen means that the holder's session seems to stay open.
	frozen bool
}

// play returns the finished operation and what its programs did.
func (o outage) play(f *fixture) (core.Operation, []string) {
	p, holder, other := &programs{t: f.t}, &link{Store: f.s}, &link{Store: f.s, sessions: o.frozen}
	f.startPool(worker.Options{Queue: holder, Reader: f.s, Worker: "holder", FastTakeover: true}, p)
	id := f.put("A.B/things", "a", 24*time.Hour)
	time.Sleep(time.Second)
	now := func() time.Time { return time.Now().Add(o.skew) }
	f.startPool(worker.Options{Queue: other, Reader: f.s, Worker: "other", FastTakeover: true, Lease: o.lease, Now: now}, p)
	time.Sleep(worker.DefaultLease/3 - 1100*time.Millisecond) // The worst moment is just before a renewal.
	holder.down.Store(true)
	other.down.Store(o.other > 0)
	time.AfterFunc(o.other, func() { other.down.Store(false) })
	time.Sleep(o.holder)
	if o.cancel {
		if _, err := f.s.Cancel(f.t.Context(), store.Cancel{Operation: id, Error: core.Errorf(core.CodeCanceled, "canceled")}); err != nil {
			f.t.Error(err)
		}
	}
	holder.down.Store(false)
	time.Sleep(11 * time.Minute)
	op := f.await(id)
	p.mu.Lock()
	defer p.mu.Unlock()
	return op, slices.Clone(p.events)
}

func TestProgramRunsOnceAtATimeAndItsStateIsStoredFirst(t *testing.T) {
	t.Parallel()
	const (
		undisturbed = "holder starts, holder stores"
		resumed     = "holder starts, holder is interrupted, holder stores, holder starts, holder stores"
		takenOver   = "holder starts, holder is interrupted, other starts, other stores, holder is fenced"
		long        = 10 * time.Minute
	)
	for name, c := range map[string]struct {
		outage
		want string
	}{
		"a cut of 5 s does not interrupt":                      {outage{holder: 5 * time.Second}, undisturbed},
		"a cut of 90 s does not interrupt":                     {outage{holder: 90 * time.Second}, undisturbed},
		"an outage of 90 s does not interrupt":                 {outage{holder: 90 * time.Second, other: 90 * time.Second}, undisturbed},
		"a clock that is ahead does not hasten a takeover":     {outage{holder: 90 * time.Second, skew: time.Hour}, undisturbed},
		"a shorter lease does not hasten a takeover":           {outage{holder: 90 * time.Second, lease: time.Second}, undisturbed},
		"after a long outage the holder goes first":            {outage{holder: long, other: long}, resumed},
		"after a long outage the holder has time to come back": {outage{holder: long + 100*time.Second, other: long}, resumed},
		"a holder that stays away is taken over":               {outage{holder: long}, takenOver},
		"a holder with a session is given longer":              {outage{holder: 9 * time.Minute, frozen: true}, resumed},
		"a session does not block a takeover for ever":         {outage{holder: 11 * time.Minute, frozen: true}, takenOver},
		"a cancellation waits for the holder's state": {
			outage{holder: long, other: long, cancel: true}, "holder starts, holder is interrupted, holder stores",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(t)
				op, events := c.play(f)
				got := strings.Join(events, ", ")
				if got != c.want && !(c.cancel && strings.HasPrefix(got, c.want)) || !c.cancel && op.State != core.StateSucceeded {
					t.Errorf("the operation is %s after:\n%s\nwant:\n%s", op.State, got, c.want)
				}
				messages, err := f.s.Messages(t.Context(), op.ID, 0, 0)
				warned := slices.ContainsFunc(messages, func(m store.Message) bool { return strings.Contains(m.Text, "is lost") })
				logged := strings.Contains(f.log.String(), "taken over before the results of its program were stored")
				if want := c.want == takenOver; err != nil || warned != want || logged != want {
					t.Errorf("the loss is in the operation's log: %t (error %v), and in the server's: %t; want %t", warned, err, logged, want)
				}
			})
		})
	}
}
