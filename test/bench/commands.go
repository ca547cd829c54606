package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

const (
	smallCompany = 30
	// commandPause precedes each run of a command, so that no command finds a server that is still busy with the previous one, or that
	// keeps something only for the reload of a page.
	commandPause = 16 * time.Second
	// A command with a goal, and each measurement of a new server, has the median of commandRounds.
	commandRounds = 3
	commandGoal   = 1.2
	// serverPlaceholder represents the address of the server in a command.
	serverPlaceholder = "URL"
)

// healthGain is the goal for the server's time until all health is known.
var healthGain = gain{commit: "3748db2d", limit: 0.2}

// typedCommand is a command line of radial.
type typedCommand struct {
	line string
	// hasGoal is true for a question whose cost must not grow with the company.
	hasGoal bool
}

var typedCommands = []typedCommand{
	{line: "wait app/team0 --settle 0s", hasGoal: true},
	{line: "resource list -n team0", hasGoal: true},
	{line: "doctor -n team0", hasGoal: true},
	{line: "app list"},
	{line: "doctor -A"},
	{line: "doctor --production"},
	{line: "adopt -A --dry-run"},
	{line: "backup setup --dry-run --bucket URL/backups --bucket-service-account backups"},
	{line: "drift"},
	{line: "show app/team0"},
	{line: "why app/team0"},
	{line: "validate rendered.yaml -n team0 --release shop"},
	{line: "graph app/team0"},
	{line: "catalog"},
	{line: "recovery list"},
	{line: "plan list"},
	{line: "resource list"},
	{line: "env create staging --from default"},
	{line: "team create billing -e staging --member group:billing"},
	{line: "env export default"},
	{line: "__complete show team"},
}

// commandCost has the milliseconds of one run: the CPU times of the CLI and of the server, and the time that the user waits.
type commandCost struct{ cli, server, took float64 }

func (c commandCost) cpu() float64 { return c.cli + c.server }

func (c commandCost) String() string {
	return fmt.Sprintf("CLI %.0f ms, server %.0f ms, took %.0f ms", c.cli, c.server, c.took)
}

func medianCost(runs []commandCost) commandCost {
	slices.SortFunc(runs, func(a, b commandCost) int { return cmp.Compare(a.cpu(), b.cpu()) })
	return runs[len(runs)/2]
}

// commands measures what people type while no dashboard is open, with 600 workloads beside 30. The flag -n scales the larger: 400 gives
// the full size.
func (b *bench) commands() (err error) {
	if err := b.stopCluster(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(b.ctx, time.Hour)
	var sizes []chartCompany
	defer func() {
		cancel()
		for _, c := range sizes {
			err = errors.Join(err, c.stop())
		}
	}()
	for _, workloads := range []int{smallCompany, max(b.n*3/2, 2*smallCompany)} {
		c, began := chartCompany{&company{bench: b, namespaces: workloads / workloadsPerNamespace}}, time.Now()
		sizes = append(sizes, c)
		if err := c.fill(ctx); err != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "  installed %d workloads in %s\n", c.workloads(), time.Since(began).Round(time.Second))

		// What the first question costs a server has rows of its own.
		if _, err := c.run(ctx, c.server, "show app/team0"); err != nil {
			return err
		}
	}

	for _, command := range typedCommands {
		if err := b.compareSizes(ctx, command, sizes[0], sizes[1]); err != nil {
			return err
		}
	}
	return b.measureNewServers(ctx, sizes[1])
}

func (b *bench) compareSizes(ctx context.Context, command typedCommand, small, large chartCompany) error {
	rounds := 1
	if command.hasGoal {
		rounds = commandRounds
	}
	var runs [2][]commandCost
	for range rounds {
		if err := core.Sleep(ctx, commandPause); err != nil {
			return err
		}
		for i, c := range []chartCompany{small, large} {
			cost, err := c.run(ctx, c.server, command.line)
			if err != nil {
				return err
			}
			runs[i] = append(runs[i], cost)
		}
	}

	name, _, _ := strings.Cut(command.line, " --bucket")
	baseline, cost := medianCost(runs[0]), medianCost(runs[1])
	fmt.Fprintf(os.Stderr, "  %s: %s; beside %s\n", name, cost, baseline)
	row := result{Name: fmt.Sprintf("CPU time of %s, %d workloads", name, large.workloads()), Value: cost.cpu(), Unit: "ms",
		Baseline: baseline.cpu(), BaselineName: fmt.Sprintf("with %d", small.workloads())}
	if command.hasGoal {
		row = row.ratioAtMost(commandGoal)
	}
	b.add(row)
	return nil
}

// run runs a command line of radial against a server.
func (c chartCompany) run(ctx context.Context, server *proctest.Process, line string) (commandCost, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	cmd := c.command(ctx, "radial", strings.Fields(strings.ReplaceAll(line, serverPlaceholder, c.url))...)

	began := time.Now()
	used, err := cpuDuring(server, func() error {
		out, err := cmd.CombinedOutput()
		if strings.Contains(string(out), "docs/guides/troubleshooting.md") { // The doctor misses the pods of the installation.
			return nil
		}
		if err != nil {
			return fmt.Errorf("radial %s with %d workloads: %w\n%.2000s", line, c.workloads(), err, out)
		}
		return nil
	})
	if err != nil {
		return commandCost{}, err
	}
	own := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return commandCost{cli: milliseconds(own), server: used, took: milliseconds(time.Since(began))}, c.failure()
}

// measureNewServers measures the first question to a server, which reads the whole company.
func (b *bench) measureNewServers(ctx context.Context, c chartCompany) error {
	for _, first := range []struct {
		name string
		ask  func(ctx context.Context, server *proctest.Process, address string) (float64, error)
	}{{"the first app list", c.firstList}, {"the first dashboard", c.firstDashboard}} {
		var times []float64
		for range commandRounds {
			server, address, err := c.startReplica()
			if err != nil {
				return err
			}
			used, err := first.ask(ctx, server, address)
			server.Terminate()
			if err != nil {
				return err
			}
			times = append(times, used)
		}
		b.add(result{Name: fmt.Sprintf("a new server's CPU time for %s, %d workloads", first.name, c.workloads()),
			Value: quantile(times, .5), Unit: "ms", gain: healthGain})
	}
	return nil
}

func (c chartCompany) startReplica() (server *proctest.Process, address string, _ error) {
	return c.launch("radial-server", "", syscall.SIGTERM, "--listen", "127.0.0.1:0", "--metrics-listen", "0", "--workers=false",
		"--store", pgtest.URL(c.pg.DSN("radial")), "--key-file", c.path("key"), "--tls-self-made", c.path("tls"),
		"--kubeconfig", c.path(installation.ServerAccount+".kubeconfig"), "--roots", "serviceAccount:"+installation.Namespace+"/"+rootAccount)
}

func (c chartCompany) firstList(ctx context.Context, server *proctest.Process, address string) (float64, error) {
	if err := c.writeContext(address); err != nil {
		return 0, err
	}
	cost, err := c.run(ctx, server, "app list")
	return cost.server, err
}

// firstDashboard reads the stream of the dashboard until it has the health and the discovered dependencies of all workloads.
func (c chartCompany) firstDashboard(ctx context.Context, server *proctest.Process, address string) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	isComplete := func(nodes map[string]arm.TopologyNode) bool {
		for _, n := range nodes {
			if n.Health == arm.HealthUnknown || n.Incomplete != "" {
				return false
			}
		}
		return len(nodes) > c.workloads()
	}
	return cpuDuring(server, func() error {
		return (&copiedCompany{company: c.company}).follow(ctx, rootAccount, address+arm.TopologyPath+"?"+arm.FoundParameter+"=true", isComplete)
	})
}

// cpuDuring returns the milliseconds of CPU time that a process uses during some work.
func cpuDuring(p *proctest.Process, work func() error) (float64, error) {
	before, err := cpuOfThreads(p)
	if err != nil {
		return 0, err
	}
	if err := work(); err != nil {
		return 0, err
	}
	after, err := cpuOfThreads(p)
	return milliseconds(after - before), err
}

// cpuOfThreads reads the scheduler's statistics, because the clock ticks of a process are too coarse for one command.
func cpuOfThreads(p *proctest.Process) (total time.Duration, _ error) {
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", p.PID()))
	if err != nil {
		return 0, err
	}
	if len(files) == 0 {
		return 0, fmt.Errorf("/proc has no statistics of the scheduler for process %d", p.PID())
	}

	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return 0, err
		}
		first, _, _ := strings.Cut(string(text), " ")
		nanoseconds, err := strconv.ParseInt(first, 10, 64)
		if err != nil {
			return 0, err
		}
		total += time.Duration(nanoseconds)
	}
	return total, nil
}
