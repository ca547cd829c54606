//go:build integration && slow

package soak

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/test/promises"
)

// lanes is the number of histories that run at once.
const lanes = 4

// work has only steps that must succeed, so that a failed operation is always the result of a fault.
var work = promises.Profile{
	Steps: 8,
	Calm:  true,
	First: promises.History{{Verb: "mode", Site: "a", Arg: "repair"}, {Verb: "mode", Site: "b", Arg: "repair"}},
	Without: []string{
		"kill", "mode", "retention", "retain", "broken", "existing", "move", "reject", "cascade", "truncate", "implicit", "register-secret",
		"undelete",
		"check-stack", "repair-stack", "why", "extend", "password", "set-env", "undo", "erase-service",
		"extra", "hook", "tier", "small", "bare", "keep",
	},
}

// warmUps use every way in and every driver, so that the levels after them include whatever is made once.
var warmUps = []string{
	"add a/stack/owl terraform\nadd a/stack/yak container\nadd a/stack/gnu azure\napproval a All\nedit a/stack/yak",
	"tenants\nadd a/recipe/owl helm\nadd a/recipe/yak adopted\nadd a/api/gnu nested\nmode a repair\nhand a/recipe/owl patch",
	"tenants\nadd b/git/owl objects\nadd b/inline/yak compute\nadd b/config/gnu bicep\nadd b/deploy/emu bicep",
}

func (s *system) warmUp(t *testing.T) {
	var running sync.WaitGroup
	for _, text := range warmUps {
		h, err := promises.Parse(text)
		must(t, err)
		running.Go(func() { s.runHistory(t, "the warm-up", h) })
	}
	running.Wait()
}

// runHistories runs the histories of the seeds from the given one on, and begins no more when ctx is done.
func (s *system) runHistories(ctx context.Context, t *testing.T, seed uint64) {
	var started atomic.Uint64
	var running sync.WaitGroup
	for range lanes {
		running.Go(func() {
			for ctx.Err() == nil {
				own := seed + started.Add(1) - 1
				s.runHistory(t, fmt.Sprint("the seed ", own), promises.Generate(own, work))
			}
		})
	}
	running.Wait()
}

// runHistory accepts no known failure, because a history that ends early leaves its resources behind.
func (s *system) runHistory(t *testing.T, origin string, h promises.History) {
	if result := s.Run(h); result.Failed() {
		t.Errorf("%s fails: %s", origin, result)
	}
}
