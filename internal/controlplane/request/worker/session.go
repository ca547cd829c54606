package worker

import (
	"context"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// reopenLimit is how long controllers keep running while a lost session is opened again. The rest of the grace
// period is their time to stop before another worker may take over.
const reopenLimit = store.SessionGrace / 2

// session tracks whether the other processes can see that this one is alive.
type session struct {
	mu sync.Mutex
	// period is done when the session has been lost for reopenLimit. Leases that were taken or renewed during a
	// period are safe until it is done.
	period context.Context
	end    context.CancelFunc
	// reopened is closed when the next period begins.
	reopened chan struct{}
}

// newSession returns a session that is either not yet open or, for workers that need none, open forever.
func newSession(needed bool) *session {
	s := &session{period: context.Background(), reopened: make(chan struct{})}
	if needed {
		s.period, s.end = context.WithCancel(s.period)
		s.end()
	}
	return s
}

// current returns the current period, which may be done, and a channel that is closed when the next begins.
func (s *session) current() (period context.Context, reopened <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.period, s.reopened
}

// await returns the current period as soon as there is one that is not done.
func (s *session) await(ctx context.Context) (context.Context, error) {
	for {
		period, reopened := s.current()
		if period.Err() == nil {
			return period, nil
		}
		select {
		case <-reopened:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// open begins a new period unless the current one goes on. It returns the function that ends the period.
func (s *session) open() (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.period.Err() != nil {
		s.period, s.end = context.WithCancel(context.Background())
		close(s.reopened)
		s.reopened = make(chan struct{})
	}
	return s.end
}

// holdSession keeps the pool's session open until ctx is done.
func (p *Pool) holdSession(ctx context.Context) {
	backoff, failures := core.Backoff{Initial: initialRetryDelay, Max: reopenLimit / 5}, 0
	// end ends the period of the open session, and limit calls it while the session is lost.
	var end func()
	var limit *time.Timer
	s := store.Session{Worker: p.opts.Worker, First: true, Departed: func() { signal(p.departed) }, Opened: func() {
		if limit != nil && !limit.Stop() {
			end() // The timer has fired, but its function may not have run yet.
		}
		end, limit, failures = p.session.open(), nil, 0
	}}
	for {
		err := p.opts.Queue.HoldSession(ctx, s)
		if ctx.Err() != nil {
			return
		}
		if end != nil && limit == nil {
			s.First, limit = false, time.AfterFunc(reopenLimit, end)
		}
		if failures == 0 {
			p.opts.Log.Warn("the workers have no session in the store; operations pause until they have one", "error", store.Explain(err).Error())
		}
		if core.Sleep(ctx, backoff.Delay(failures)) != nil {
			return
		}
		failures++
		// After its period, each job renews its own lease before it continues.
		if period, _ := p.session.current(); period.Err() == nil {
			s.Restore = p.opts.Now().Add(p.opts.Lease)
		} else {
			s.Restore = time.Time{}
		}
	}
}
