package worker

import (
	"errors"
	"fmt"
	"time"
)

// stuckAfter is how long a Lease call may take before the process is considered stuck. An unavailable store
// returns an error much sooner.
const stuckAfter = 2 * time.Minute

// Started returns a channel that is closed once [Pool.Run] has begun. Until then, [Pool.CheckHealth] fails.
func (p *Pool) Started() <-chan struct{} { return p.started }

// CheckHealth returns an error if the workers are stopped or stuck, so that a restart would help. It returns
// nil when all workers are busy, and also when the store is unavailable, because the workers retry.
func (p *Pool) CheckHealth() error {
	switch since := p.leasingSince.Load(); {
	case !p.working.Load():
		return errors.New("the workers are not running")
	case since != nil && p.opts.Now().Sub(*since) > stuckAfter:
		return fmt.Errorf("the store has not responded to the workers since %s", since.UTC().Format(time.RFC3339))
	}
	return nil
}
