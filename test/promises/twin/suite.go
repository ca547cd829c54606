package twin

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/gitopstest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/replicated"
)

const (
	// batchSize is the most histories that run at once.
	batchSize = 25
	// lanes is the most histories that are within a step, so that a step's patience is not spent on waiting for the processor.
	lanes = 12
	// linger is how long the test watches for something that must not happen. On a slow machine it may miss a fault, but reports none.
	linger = 3 * time.Second
)

// Suite is an installation that runs histories, each in two namespaces of its own.
// RADIAL_PROGRAMS and RADIAL_MANIFESTS name directories with the programs and the manifests of another version.
type Suite struct {
	*replicated.Installation
	// ArgoCD and Flux must be set for the histories that use them.
	ArgoCD *gitopstest.ArgoCD
	Flux   *gitopstest.Flux

	t        *testing.T
	recorder *recorder
	// patience ends a wait that hangs. RADIAL_PATIENCE sets it.
	patience time.Duration
	// busy has an entry for each history that is within a step.
	busy chan struct{}
	// down has the programs that are stopped. It changes only while no history is within a step.
	down map[string]bool
}

// Start runs an installation until the test ends.
func Start(t *testing.T) *Suite { return start(t, false) }

// StartWithWebhook is like Start, but on a Kubernetes whose rollouts the webhook holds.
func StartWithWebhook(t *testing.T) *Suite { return start(t, true) }

func start(t *testing.T, webhook bool) *Suite {
	t.Helper()
	s := &Suite{t: t, patience: wait.Timeout, busy: make(chan struct{}, lanes), down: map[string]bool{}}
	if patience, err := time.ParseDuration(os.Getenv("RADIAL_PATIENCE")); err == nil {
		s.patience = patience
	}

	registry := ocitest.Registry(t, "")
	s.Installation = replicated.Start(t, replicated.Options{
		Dir: t.ArtifactDir(), Replicas: 1, LogLevel: "info", Flags: []string{"--lease", "10s", "--allow-private-addresses", registry},
		Programs: os.Getenv("RADIAL_PROGRAMS"), Manifests: os.Getenv("RADIAL_MANIFESTS"), Webhook: webhook,
	})
	s.recorder = record(t, s.Admin)

	for _, args := range [][]string{
		{"login", s.URL, "--ca-file", s.CAFile(), "--kubeconfig-user"},
		{"group", "create", "default"},
		{"resource-type", "create", "-f", "testdata/types.yaml"},
		{"env", "create", "default", "--allow-namespace", "*"},
		{
			"recipe", "register", "default", "-e", "default", "--resource-type", "Twin.Tests/databases",
			"--template-path", "testdata/database.bicep", "--publish", registry + "/database:1.0.0", "--plain-http",
		},
	} {
		if out, err := s.command(wait.Context(t), s.Executable(t, "radial"), args...).CombinedOutput(); err != nil {
			t.Fatalf("radial %s: %v: %s", strings.Join(args, " "), err, out)
		}
	}
	return s
}

// command prepares a program that acts as the cluster's administrator.
func (s *Suite) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = []string{
		"HOME=" + s.File("home"), "KUBECONFIG=" + s.Cluster.Kubeconfig,
		// Thousands of these programs run for a moment each, so they go without collections, idle threads and a cache on disk.
		"GOGC=off", "GOMEMLIMIT=200MiB", "GOMAXPROCS=1", "KUBECACHEDIR=" + os.DevNull,
	}
	return cmd
}

// batch has histories that run at once. The outages of each are the beginning of the batch's.
type batch struct {
	names   []string
	outages History
}

// batches divides histories into those that can run at once.
func batches(histories map[string]History) (all []*batch) {
	for _, name := range slices.Sorted(maps.Keys(histories)) {
		outages := histories[name].outages()
		i := slices.IndexFunc(all, func(b *batch) bool {
			common := min(len(outages), len(b.outages))
			return len(b.names) < batchSize && slices.Equal(outages[:common], b.outages[:common])
		})
		if i < 0 {
			i = len(all)
			all = append(all, &batch{})
		}

		all[i].names = append(all[i].names, name)
		if len(outages) > len(all[i].outages) {
			all[i].outages = outages
		}
	}
	return all
}

// Check runs each history as a subtest of its name.
func (s *Suite) Check(histories map[string]History) {
	for _, b := range batches(histories) {
		// A history sends on its channel when it reaches an outage, and receives when that has happened. It closes it at its end.
		var turns []chan struct{}
		for _, name := range b.names {
			turn := make(chan struct{})
			turns = append(turns, turn)
			go func() {
				defer close(turn)
				s.t.Run(name, func(t *testing.T) { s.newRun(t, turn).play(histories[name]) })
			}()
		}

		for _, outage := range b.outages {
			turns = arrivals(turns)
			s.cause(outage)
			for _, turn := range turns {
				turn <- struct{}{}
			}
		}

		arrivals(turns)
		s.cause("start server")
		s.cause("start controller")
		s.cause("start webhook")
	}
}

// arrivals waits until every history has reached an outage or its end, and returns the channels of those that go on.
func arrivals(turns []chan struct{}) []chan struct{} {
	return slices.DeleteFunc(turns, func(turn chan struct{}) bool {
		_, open := <-turn
		return !open
	})
}

// cause kills or starts a program, unless it is in that state.
func (s *Suite) cause(outage Step) {
	stops := outage.verb() == "stop"
	if s.down[outage.argument()] == stops {
		return
	}
	s.down[outage.argument()] = stops

	server := s.Replicas()[0]
	switch outage {
	case "stop server":
		server.Kill()
	case "stop controller":
		s.Controller.Kill()
	case "start server":
		s.AddReplica(s.t)
		s.Remove(server)
	case "start controller":
		s.LaunchController(s.t)
	case "stop webhook", "start webhook":
		s.RouteWebhook(s.t, !stops)
	}

	if !s.down["server"] && !s.down["controller"] {
		s.Controller.AwaitReady(s.t)
	}
}
