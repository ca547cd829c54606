//go:build integration && slow

package soak

import (
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/promises"
	"github.com/radial-project/radial/test/replicated"
)

// faultPause is the mean time between the end of one fault and the next.
const faultPause = 7 * time.Second

// faults return when the installation is whole again.
var faults = []struct {
	name   string
	inject func(s *system, t *testing.T, random *rand.Rand)
	// early faults are left out of the second half, so that the last controller runs long enough to show a leak.
	early bool
}{
	{name: "kill of a replica", inject: (*system).killReplica},
	{name: "kill of a replica", inject: (*system).killReplica},
	{name: "shutdown of a replica", inject: (*system).stopReplica},
	{name: "freeze of a replica", inject: (*system).freezeReplica},
	{name: "kill of the controller", inject: (*system).killController, early: true},
	{name: "closed connections to the servers", inject: func(s *system, _ *testing.T, _ *rand.Rand) { s.Disconnect() }},
	{name: "closed connections to PostgreSQL", inject: func(s *system, _ *testing.T, _ *rand.Rand) { s.Address.Disconnect() }},
	{name: "restart of PostgreSQL", inject: (*system).restartDatabase},
}

// injectFaults injects one fault at a time, in rounds that each have all of them in a random order.
func (s *system) injectFaults(t *testing.T, random *rand.Rand, duration time.Duration) {
	for start := time.Now(); ; {
		for _, i := range random.Perm(len(faults)) {
			f := faults[i]
			if f.early && time.Since(start) > duration/2 && s.faults[f.name] > 0 {
				continue
			}
			if time.Sleep(around(random, faultPause)); time.Since(start) > duration {
				return
			}
			s.checkProgramsRun(t)
			t.Logf("%s: %s", time.Now().Format(time.TimeOnly), f.name)
			s.faults[f.name]++
			f.inject(s, t, random)
		}
	}
}

// checkProgramsRun ends the test if a program has exited by itself.
func (s *system) checkProgramsRun(t *testing.T) {
	for _, p := range append(s.Replicas(), s.Controller) {
		select {
		case <-p.Done():
			t.Fatalf("%s has ended with %s", p.Name, p.Wait())
		default:
		}
	}
}

// victim returns the replica other than the survivor that runs the most operations.
func (s *system) victim(t *testing.T) (victim *replicated.Program) {
	most := -1.0
	for _, p := range s.Replicas()[1:] {
		metrics, err := scrape(t.Context(), p)
		must(t, err)
		if running := metrics["radial_operations_running"]; running > most {
			victim, most = p, running
		}
	}
	t.Logf("  %s runs %.0f operations", victim.Name, most)
	return victim
}

// spareSuspects waits for the operations that have lost two workers. Radial fails one that loses two more, as their likely cause.
func (s *system) spareSuspects(t *testing.T) {
	must(t, eventually(t.Context(), func() error {
		suspects, err := s.query("SELECT resource_id FROM operations WHERE ended = 0 AND crashes >= 2")
		return errors.Join(err, wait.Unless(len(suspects) == 0, "the operations %q have not ended", suspects))
	}))
}

func (s *system) killReplica(t *testing.T, _ *rand.Rand) {
	s.spareSuspects(t)
	s.Remove(s.victim(t)).Kill()
	s.AddReplica(t)
}

func (s *system) stopReplica(t *testing.T, _ *rand.Rand) {
	p := s.Remove(s.victim(t))
	if p.Stop(syscall.SIGTERM, patience); !p.Wait().Success() {
		t.Errorf("%s has ended with %s after SIGTERM", p.Name, p.Wait())
	}
	s.AddReplica(t)
}

// freezeReplica outlasts the lease. The replica still gets connections, as it does until its probe fails.
func (s *system) freezeReplica(t *testing.T, random *rand.Rand) {
	s.spareSuspects(t)
	p := s.victim(t)
	must(t, syscall.Kill(p.PID(), syscall.SIGSTOP))
	time.Sleep(promises.Lease + around(random, 2*promises.Lease))
	must(t, syscall.Kill(p.PID(), syscall.SIGCONT))
}

func (s *system) killController(t *testing.T, _ *rand.Rand) {
	s.Controller.Kill()
	s.StartController(t)
}

func (s *system) restartDatabase(t *testing.T, random *rand.Rand) {
	if random.IntN(2) == 0 {
		s.Database.Crash(t)
	} else {
		s.Database.Stop(t)
	}
	time.Sleep(around(random, promises.Lease))
	s.Database.Restart(t)
}
