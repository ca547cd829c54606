package dev

import (
	"context"
	"errors"
	"slices"
	"testing"
)

func TestStepsRunTogetherAndAreReportedInOrder(t *testing.T) {
	var early *step
	late := newStep("late", func(ctx, _ context.Context) (string, error) { return "", early.wait(ctx) })
	early = newStep("early", func(context.Context, context.Context) (string, error) { return "", nil })
	last := newStep("last", func(context.Context, context.Context) (string, error) {
		if late.result == "" {
			return "", errors.New("it ran before a step that it needs")
		}
		return "", nil
	}, late)
	var done []string
	err := runSteps(t.Context(), t.Context(), []*step{late, early, last}, func(e Event) {
		if e.Done != "" {
			done = append(done, e.Step)
		}
	})
	if want := []string{"late", "early", "last"}; err != nil || !slices.Equal(done, want) {
		t.Errorf("the steps %q were reported (error: %v), want %q", done, err, want)
	}
}

func TestFailedStepInterruptsTheOthersAndIsNamed(t *testing.T) {
	stopped := false
	slow := newStep("slow", func(ctx, _ context.Context) (string, error) {
		<-ctx.Done()
		stopped = true
		return "", ctx.Err()
	})
	broken := newStep("broken", func(context.Context, context.Context) (string, error) { return "", errors.New("no disk") })
	dependent := newStep("dependent", func(context.Context, context.Context) (string, error) {
		t.Error("a step ran although one that it needs had failed")
		return "", nil
	}, broken)
	err := runSteps(t.Context(), t.Context(), []*step{slow, broken, dependent}, func(Event) {})
	if err == nil || err.Error() != "broken: no disk" || !stopped {
		t.Errorf("got the error %v and stopped = %t, want the failure of the broken step after the slow one has stopped", err, stopped)
	}
}
