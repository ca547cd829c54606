package worker

import (
	"errors"
	"fmt"
	"time"
)

// stuckAfter is how long the store may take to answer a worker before the
// process counts as stuck: a store that is away answers with an error long
// before.
const stuckAfter = 2 * time.Minute

// Working reports whether the workers live: nil, or why a new process would do
// better. A store that is away is no reason, since they ask it again; nor is it
// that all of them are busy.
func (p *Pool) Working() error {
	switch since := p.leasingSince.Load(); {
	case !p.working.Load():
		return errors.New("the workers do not run")
	case since != nil && p.o.Now().Sub(*since) > stuckAfter:
		return fmt.Errorf("the store has not answered the workers since %s", since.UTC().Format(time.RFC3339))
	}
	return nil
}
