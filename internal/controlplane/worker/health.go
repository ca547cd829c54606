package worker

import (
	"errors"
	"fmt"
	"time"
)

// stuckAfter is how long a Lease call may take before the process is considered stuck. An unavailable store
// returns an error much sooner.
const stuckAfter = 2 * time.Minute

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
