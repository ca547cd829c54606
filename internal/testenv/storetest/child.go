package storetest

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// Store tests start child processes by running their own binary with these environment variables.
const (
	envRole     = "RADIAL_TEST_ROLE"
	envLocation = "RADIAL_TEST_LOCATION"
	envPoint    = "RADIAL_TEST_CRASH_AT"
)

// noCrash is the crash point of a child that runs to completion.
const noCrash = -2

// Main implements TestMain. It runs the tests or, in a child process, calls the function for the child's role
// with the store's location.
func Main(run func(), roles map[string]func(location string) error) {
	role := os.Getenv(envRole)
	if role == "" {
		// The model test takes half of the suite's time, so it runs fewer random sequences by default. -rapid.checks overrides this.
		if os.Getenv("RADIAL_FAULT") != "all" {
			if err := flag.Set("rapid.checks", "25"); err != nil {
				panic("storetest: " + err.Error()) // Package rapid defines the flag.
			}
		}
		run()
		return
	}
	runRole, known := roles[role]
	err := fmt.Errorf("unknown role %q", role)
	if known {
		err = runRole(os.Getenv(envLocation))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(3)
	}
	os.Exit(0)
}

// Child returns an unstarted command that runs this binary in the given role.
func Child(t *testing.T, role, location string) *exec.Cmd {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), exe)
	cmd.Env = append(os.Environ(), envRole+"="+role, envLocation+"="+location)
	cmd.Stderr = os.Stderr
	return cmd
}

// LastNumber returns the number in the last line that starts with word, or 0 if there is no such line.
func LastNumber(out []byte, word string) int {
	n := 0
	for line := range strings.Lines(string(out)) {
		if v, ok := strings.CutPrefix(strings.TrimSpace(line), word+" "); ok {
			n, _ = strconv.Atoi(v)
		}
	}
	return n
}

// MustDump calls [Dump] and fails the test on an error.
func MustDump(t *testing.T, s store.Store) string {
	t.Helper()
	d, err := Dump(t.Context(), s)
	if err != nil {
		t.Fatalf("dump: %v", err)
	}
	return d
}

// LeaseAndBlock leases an operation for an hour, prints its fence and waits to be killed.
func LeaseAndBlock(ctx context.Context, s store.Store, now time.Time) error {
	ls, err := s.Lease(ctx, store.Lease{Worker: "doomed", Max: 1, Now: now, Until: now.Add(time.Hour)})
	if err != nil || len(ls) != 1 {
		return fmt.Errorf("leased %d: %w", len(ls), err)
	}
	fmt.Println("holding", ls[0].Operation.Fence)
	time.Sleep(time.Hour) // An empty select would trip the deadlock detector.
	return nil
}

// CrashPoint returns the point at which a child must kill itself: 2n is before I/O effect n, 2n+1 is in the
// middle of it, and a negative value means never.
func CrashPoint() (int64, error) { return strconv.ParseInt(os.Getenv(envPoint), 10, 64) }

// CrashIfReached kills this process if the crash point belongs to effect n, counted from 0. half performs the
// first half of the effect.
func CrashIfReached(point, n int64, half func()) {
	if point < 0 || n != point/2 {
		return
	}
	if point%2 == 1 {
		half()
	}
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	select {}
}

// RunSteps runs the steps in a child process and prints the number of each completed step.
func RunSteps(ctx context.Context, s store.Store, steps []CrashStep) error {
	for i, step := range steps {
		if err := step.Do(ctx, s); err != nil {
			return fmt.Errorf("%s: %w", step.Name, err)
		}
		fmt.Println("step", i+1)
	}
	return nil
}

// Crash configures a store's crash recovery test. The child process has the role "crash", runs [CrashSteps] and
// kills itself at [CrashPoint]. If it completes, it prints the number of I/O effects.
type Crash struct {
	// Prepare returns the location of a new, empty store.
	Prepare func(t *testing.T) string
	// Open opens a store. After a crash, it must wait until the child's locks and connections are gone.
	Open func(t *testing.T, location string) store.Store
	// Now is a time at which all leases of the scenario have expired.
	Now time.Time
	// Sample is the number of crash points to test. RADIAL_FAULT=all tests all of them.
	Sample int
	// Effects is the minimum average number of I/O effects per step.
	Effects int
}

// Run kills child processes before and during I/O effects and reopens the store. It checks that the store has
// the state from before or after the interrupted call, and that its queue can be drained. RADIAL_SEED selects another sample.
func (c Crash) Run(t *testing.T) {
	// Record the state after each step of a run without crashes.
	steps := CrashSteps()
	reference := c.Open(t, c.Prepare(t))
	states := []string{MustDump(t, reference)}
	for _, step := range steps {
		if err := step.Do(t.Context(), reference); err != nil {
			t.Fatalf("%s: %v", step.Name, err)
		}
		states = append(states, MustDump(t, reference))
	}
	for i := 1; i < len(states); i++ {
		if states[i] == states[i-1] && !slices.Contains([]string{"keyset", "renew", "heartbeat"}, steps[i-1].Name) {
			t.Fatalf("step %q does not change the dump", steps[i-1].Name)
		}
	}
	out, err := c.child(t, c.Prepare(t), noCrash).Output()
	if err != nil {
		t.Fatalf("child without a crash point: %v", err)
	}
	effects := LastNumber(out, "effects")
	if effects < c.Effects*len(steps) {
		t.Fatalf("saw %d effects, want at least %d", effects, c.Effects*len(steps))
	}
	points := make([]int, 2*effects)
	for i := range points {
		points[i] = i
	}
	if os.Getenv("RADIAL_FAULT") != "all" {
		t.Logf("sampling from %d crash points", len(points))
		fuzztest.Rand(t).Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
		points = points[:c.Sample]
	}
	for _, p := range points {
		t.Run(fmt.Sprintf("point %d", p), func(t *testing.T) {
			t.Parallel()
			c.testCrashPoint(t, p, steps, states)
		})
	}
}

func (c Crash) child(t *testing.T, location string, point int) *exec.Cmd {
	cmd := Child(t, "crash", location)
	cmd.Env = append(cmd.Env, fmt.Sprintf("%s=%d", envPoint, point))
	return cmd
}

func (c Crash) testCrashPoint(t *testing.T, point int, steps []CrashStep, states []string) {
	location := c.Prepare(t)
	out, err := c.child(t, location, point).Output()
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		t.Fatalf("the child was not killed: %v\n%s", err, out)
	}
	done := LastNumber(out, "step")
	name := "closing"
	if done < len(steps) {
		name = steps[done].Name
	}
	s := c.Open(t, location)
	got := MustDump(t, s)
	if allowed := states[done:min(done+2, len(states))]; !slices.Contains(allowed, got) {
		t.Errorf("after a crash during %q, the store has neither the previous nor the next state:\n%s\nbefore:\n%s\nafter:\n%s",
			name, got, allowed[0], allowed[len(allowed)-1])
	}
	if err := Drain(t.Context(), s, c.Now); err != nil {
		t.Errorf("drain after a crash during %q: %v", name, err)
	}
}
