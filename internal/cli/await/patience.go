package await

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// unseen is the reason for waiting while the status of an object is older than the object.
	unseen = "the controller has not seen its latest version yet"
	// doubtAfter is how long that may last before the user is asked about the controller.
	doubtAfter = 15 * time.Second
	doubt      = "; is a radial-controller running for this cluster?"
)

// refusal is a failure that the controller retries in vain until somebody acts. The user may just have done so, before the controller
// has noticed, so a refusal ends a wait only if it lasts.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// patience runs an action once an object has stayed in one state for some time. The zero value has seen no state.
type patience struct {
	mu    sync.Mutex
	state string
	// changes counts the states, so that the timer of an earlier one does nothing.
	changes int
}

// observe calls act after a delay, unless another state is observed before. act may be nil. It reports whether the state is new.
func (p *patience) observe(state string, delay time.Duration, act func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if state == p.state {
		return false
	}
	p.state, p.changes = state, p.changes+1
	if current := p.changes; act != nil {
		time.AfterFunc(delay, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			if p.changes == current {
				act()
			}
		})
	}
	return true
}

// settleWithin shortens a delay so that it leaves time for a last request before --timeout.
func settleWithin(ctx context.Context, delay time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(delay, time.Until(deadline)/2)
	}
	return delay
}

func isRefusal(err error) bool { return errors.As(err, new(refusal)) }
