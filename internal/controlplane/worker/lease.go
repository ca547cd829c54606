package worker

import (
	"context"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// lease keeps an operation leased while its controller runs.
type lease struct {
	mu      sync.Mutex
	stopped bool
	renew   *time.Timer
	expire  *time.Timer
}

// keepAlive renews the lease after each third of its duration, and cancels the context when four fifths have
// passed without a renewal.
func (p *Pool) keepAlive(job *Job, cancel context.CancelCauseFunc) *lease {
	l := &lease{}
	id, fence, age := job.Operation.ID, job.Operation.Fence, time.Since(job.requested)
	if age >= p.opts.Lease*4/5 {
		cancel(errLeaseLost)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expire = time.AfterFunc(p.opts.Lease*4/5-age, func() { cancel(errLeaseLost) })
	l.renew = time.AfterFunc(p.opts.Lease/3-age, func() {
		started := time.Now()
		ctx, done := context.WithTimeout(context.Background(), p.opts.Lease/3)
		err := p.opts.Queue.Renew(ctx, id, fence, p.opts.Now().Add(p.opts.Lease))
		done()
		if core.IsCode(err, core.CodeFenced) || core.IsCode(err, core.CodeNotFound) {
			cancel(errLeaseLost)
			return
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.stopped {
			return
		}
		if err != nil {
			l.renew.Reset(p.opts.Lease / 15)
			return
		}
		l.expire.Reset(p.opts.Lease*4/5 - time.Since(started))
		l.renew.Reset(p.opts.Lease / 3)
	})
	return l
}

func (l *lease) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	l.renew.Stop()
	l.expire.Stop()
}
