package worker

import (
	"context"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// leaseTerms holds the deadlines of a lease. Each counts from the start of the lease's latest renewal.
type leaseTerms struct {
	// stop is when the controller is canceled, kill when its program is killed, and expiry when the lease may be taken over.
	stop, kill, expiry time.Duration
}

// ordinaryTerms returns the terms for work that the store's fence protects.
func ordinaryTerms(lease time.Duration) leaseTerms {
	return leaseTerms{stop: lease * 4 / 5, kill: lease * 4 / 5, expiry: lease}
}

// programTerms returns the terms of a program lease. With the default lease, a program outlasts an outage of 90 s, and
// then has 12 s to save its state.
func programTerms(lease time.Duration) leaseTerms {
	return leaseTerms{stop: 7 * lease, kill: 8*lease - lease/5, expiry: 8 * lease}
}

// lease keeps an operation leased while its controller runs. Once it is a program lease, it is the [core.Permit] of the
// operation's programs.
type lease struct {
	job *Job
	// lost cancels the job for good.
	lost func()

	mu      sync.Mutex
	stopped bool
	program bool
	// renewed is when the latest successful renewal was requested. extended is closed by the next one.
	renewed  time.Time
	extended chan struct{}
	// failing is true while renewals fail.
	failing           bool
	renewal, deadline *time.Timer
}

// keepAlive renews the lease after each third of an ordinary lease's duration, and stops the controller when its terms
// say so.
func (p *Pool) keepAlive(job *Job, cancel context.CancelCauseFunc) *lease {
	l := &lease{job: job, lost: func() { cancel(errLeaseLost) }, renewed: job.requested, extended: make(chan struct{})}
	age, terms := time.Since(job.requested), ordinaryTerms(p.opts.Lease)
	if age >= terms.stop {
		l.lost()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deadline = time.AfterFunc(terms.stop-age, l.checkDeadline)
	l.renewal = time.AfterFunc(p.opts.Lease/3-age, l.renewInBackground)
	return l
}

func (l *lease) isProgram() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.program
}

func (l *lease) terms(program bool) leaseTerms {
	if program {
		return programTerms(l.job.pool.opts.Lease)
	}
	return ordinaryTerms(l.job.pool.opts.Lease)
}

// renewInBackground renews the lease and schedules the next renewal. It gives up only if another worker has the operation.
func (l *lease) renewInBackground() {
	o := &l.job.pool.opts
	ctx, cancel := context.WithTimeout(context.Background(), o.Lease/3)
	defer cancel()
	err := l.renew(ctx, l.isProgram())
	if core.IsCode(err, core.CodeFenced) || core.IsCode(err, core.CodeNotFound) {
		l.lost()
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stopped {
		return
	}
	if err != nil && l.program && !l.failing {
		o.Log.Warn("cannot renew the lease of an operation that runs a program; its state is lost if this process ends before it is stored",
			"operation", l.job.Operation.ID, "error", store.Explain(err).Error())
	}
	if l.failing = err != nil; l.failing {
		l.renewal.Reset(o.Lease / 15)
	} else {
		l.renewal.Reset(o.Lease / 3)
	}
}

// renew extends the lease in the store, as a program lease if program is true, and moves the deadline.
func (l *lease) renew(ctx context.Context, program bool) error {
	o, op, terms := &l.job.pool.opts, &l.job.Operation, l.terms(program)
	extend := o.Queue.Renew
	if program {
		extend = o.Queue.RenewProgramLease
	}
	started := time.Now()
	if err := extend(ctx, op.ID, op.Fence, o.Now().Add(terms.expiry)); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if overtaken := l.program && !program || l.program == program && started.Before(l.renewed); overtaken || l.stopped {
		return nil
	}
	l.program, l.renewed = program, started
	l.deadline.Reset(terms.stop - time.Since(started))
	close(l.extended)
	l.extended = make(chan struct{})
	return nil
}

// checkDeadline stops the controller if the lease was not renewed in time. A program lease is not given up, because the
// worker may have a state to store.
func (l *lease) checkDeadline() {
	l.mu.Lock()
	program, due := l.program, time.Since(l.renewed) >= l.terms(l.program).stop
	l.mu.Unlock()
	switch {
	case due && program:
		l.Expired()
	case due:
		l.lost()
	}
}

// Deadline implements [core.Permit].
func (l *lease) Deadline() (interrupt, kill time.Time, extended <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	terms := l.terms(l.program)
	return l.renewed.Add(terms.stop), l.renewed.Add(terms.kill), l.extended
}

// Expired implements [core.Permit].
func (l *lease) Expired() {
	if a := l.job.attempt.Load(); a != nil {
		a.interrupt()
	} else {
		l.lost()
	}
}

func (l *lease) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	l.renewal.Stop()
	l.deadline.Stop()
}
