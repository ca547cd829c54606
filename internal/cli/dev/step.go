package dev

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// step is one step of the startup.
type step struct {
	name string
	// do returns a description of its result.
	do    func(ctx, backgroundCtx context.Context) (string, error)
	needs []*step
	// succeeded is closed once result is set.
	succeeded chan struct{}
	result    string
}

func newStep(name string, do func(ctx, backgroundCtx context.Context) (string, error), needs ...*step) *step {
	return &step{name: name, do: do, needs: needs, succeeded: make(chan struct{})}
}

// wait returns when the step has succeeded, or with the cause of ctx.
func (s *step) wait(ctx context.Context) error {
	select {
	case <-s.succeeded:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (s *step) run(ctx, backgroundCtx context.Context) error {
	for _, needed := range s.needs {
		if err := needed.wait(ctx); err != nil {
			return err
		}
	}
	began := time.Now()
	done, err := s.do(ctx, backgroundCtx)
	if err != nil {
		return err
	}
	s.result = fmt.Sprintf("%s (%.1f s)", done, time.Since(began).Seconds())
	close(s.succeeded)
	return nil
}

// runSteps runs each step as soon as those that it needs have succeeded, and reports them in the order of the list. The
// first failure interrupts the other steps. No step is running when it returns.
func runSteps(ctx, backgroundCtx context.Context, steps []*step, report func(Event)) error {
	var running sync.WaitGroup
	defer running.Wait()
	stepsCtx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for _, s := range steps {
		running.Go(func() {
			if err := s.run(stepsCtx, backgroundCtx); err != nil {
				fail(fmt.Errorf("%s: %w", s.name, err))
			}
		})
	}
	for _, s := range steps {
		report(Event{Step: s.name})
		switch err := s.wait(stepsCtx); {
		case ctx.Err() != nil: // A program has failed to start, or the user has interrupted.
			return fmt.Errorf("%s: %w", s.name, context.Cause(ctx))
		case err != nil:
			return err
		}
		report(Event{Step: s.name, Done: s.result})
	}
	return nil
}
