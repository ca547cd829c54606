// Command bench benchmarks the Radial binaries and prints each result next to a baseline measured in the same run.
// It reports whether each goal is met, but does not fail if one is missed.
//
//	bench [-only sqlite,postgres,…] [-n 400] [-beside DIR] [-turns 2] [-json] [-keep]
//
// The parts run in this order:
//   - bicep and lsp measure the Bicep compiler and its language server, before other parts start servers.
//   - sqlite, postgres, slowdisk, river and statements measure writes through the HTTP API.
//   - feed measures the change feed beside an open transaction of another application.
//   - scale and graph measure a store of 100,000 resources.
//   - recovery measures a killed server.
//   - copy measures the scripts of radial resource copy with 1 GB of PostgreSQL, without a pod.
//   - postgresql-recipe, mysql-recipe and mongodb-recipe measure the pods of those recipes with up to 1 GB of data. -n 40 runs a tenth.
//   - types measures a manifest of 4,000 resource types.
//   - adopt and idle measure the controller. idle runs before later parts add workloads that need time to settle.
//   - template, deploy, stack, azure, cloud, terraform and helm measure the features of the same names.
//   - forecast measures the preview of a change to a Terraform recipe that many resources use.
//   - release, fleet, restart, rotation and webhook measure adopted Deployments, each on a new cluster.
//   - request measures a new Recipe for a bundled database, on a new cluster.
//   - roundtrips counts the API requests and the write transactions of such a Recipe, on a new cluster.
//   - preview measures the preview of a recipe change, on a new cluster.
//   - why measures radial why for each fault of test/why, on a new cluster.
//   - topology measures the topology stream, on a new cluster.
//   - namespaces measures an idle installation with a dashboard and 20 or 2,000 namespaces, on a new cluster.
//   - firstuse measures the time from a release archive to the first adopted Deployment.
//   - drift measures how soon a change is reported, and what unchanged objects cost, on a new cluster.
//   - gitops measures a DeploymentTemplate beside Flux's kustomize-controller (make flux), on a new cluster.
//   - devstart measures the start of developer mode on an existing directory.
//   - dashboard measures the web dashboard in Chromium, on a new cluster.
//   - password measures for how long a rotation locks a client out, on the real node.
//   - team measures a team's application on a new server with 10,000 workloads, beside 100. -n 40 runs 1,000.
//   - commands measures what people type, with 600 workloads beside 30 and no dashboard. -n 100 runs 150.
//   - company measures 10,000 workloads and 100 member clusters beside a tenth of them. -n 40 runs a tenth of both.
//
// The binaries are read from $RADIAL_BIN, or from bin/ by default. With -beside, each part also runs with the programs of another
// version, in turns, and each result is also printed as a multiple of that version's.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/test/fault/plane"
)

// result is one row of the report.
type result struct {
	Name string `json:"name"`
	// Value is the measurement in Unit. Baseline is the value that it is compared with, in the same unit, or
	// zero if there is none.
	Value        float64 `json:"value"`
	Unit         string  `json:"unit"`
	Baseline     float64 `json:"beside,omitempty"`
	BaselineName string  `json:"what,omitempty"`
	// Goal describes the project's performance target, and Met reports whether Value meets it.
	Goal string `json:"goal,omitempty"`
	Met  bool   `json:"met,omitempty"`
	// gain is the goal that applies beside one earlier version, if there is one.
	gain gain
}

// gain limits a result to a multiple of the same result with the programs of a commit.
type gain struct {
	commit string
	limit  float64
}

// bench holds the state and the results of one run.
type bench struct {
	ctx     context.Context
	bin     string
	dir     string
	n       int
	keep    bool
	results []result
	started bool // developer mode is running
	pg      *pgtest.Server
}

// options holds the flags.
type options struct {
	only, beside string
	n, turns     int
	asJSON, keep bool
}

// part is a benchmark that can be selected with -only.
type part struct {
	name    string
	measure func(*bench) error
}

func parts() []part {
	return []part{
		{"bicep", (*bench).bicep}, {"lsp", (*bench).languageServer},
		{"sqlite", (*bench).sqlite}, {"postgres", (*bench).postgres}, {"slowdisk", (*bench).slowDisk}, {"river", (*bench).river},
		{"statements", (*bench).statements}, {"feed", (*bench).feed},
		{"scale", (*bench).scale}, {"graph", (*bench).graph}, {"recovery", (*bench).recovery},
		{"copy", (*bench).copyDatabase}, {"postgresql-recipe", (*bench).postgreSQLRecipe}, {"mysql-recipe", (*bench).mySQLRecipe},
		{"mongodb-recipe", (*bench).mongoDBRecipe}, {"types", (*bench).types}, {"rules", (*bench).rules},
		{"adopt", (*bench).adopt}, {"idle", (*bench).idle}, {"template", (*bench).evaluate}, {"deploy", (*bench).deploy},
		{"stack", (*bench).stack}, {"azure", (*bench).azure}, {"cloud", (*bench).cloud}, {"terraform", (*bench).terraform},
		{"forecast", (*bench).forecast}, {"helm", (*bench).helm},
		{"release", (*bench).release}, {"fleet", (*bench).fleet}, {"restart", (*bench).restart},
		{"rotation", (*bench).rotation}, {"webhook", (*bench).webhook}, {"request", (*bench).request}, {"roundtrips", (*bench).roundTrips},
		{"preview", (*bench).preview}, {"why", (*bench).explain}, {"topology", (*bench).topology}, {"firstuse", (*bench).firstUse},
		{"namespaces", (*bench).namespaces}, {"drift", (*bench).drift},
		{"gitops", (*bench).gitOps}, {"devstart", (*bench).devStart}, {"dashboard", (*bench).dashboard},
		{"password", (*bench).password}, {"team", (*bench).team}, {"commands", (*bench).commands}, {"company", (*bench).company},
	}
}

func main() {
	plane.Main()
	var names []string
	for _, p := range parts() {
		names = append(names, p.name)
	}
	var o options
	flag.StringVar(&o.only, "only", strings.Join(names, ","), "comma-separated parts to run")
	flag.IntVar(&o.n, "n", 400, "number of writes per measurement, with which the sizes of other parts scale")
	flag.StringVar(&o.beside, "beside", "", "`directory` with the programs of a version to compare with")
	flag.IntVar(&o.turns, "turns", 2, "number of times that each version runs a part, with -beside")
	flag.BoolVar(&o.asJSON, "json", false, "print JSON lines")
	flag.BoolVar(&o.keep, "keep", false, "keep the working directory and its logs")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var err error
	if samples := os.Getenv(samplesVariable); samples != "" {
		err = compileSamples(ctx, samples)
	} else {
		err = run(ctx, o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) (err error) {
	bin, err := filepath.Abs(cmp.Or(os.Getenv("RADIAL_BIN"), "bin"))
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(bin, "radial-server")); err != nil {
		return fmt.Errorf("%w: run 'make build' first", err)
	}
	only := strings.Split(o.only, ",")
	for _, name := range only {
		if !slices.ContainsFunc(parts(), func(p part) bool { return p.name == name }) {
			return fmt.Errorf("unknown part %q", name)
		}
	}
	dir, err := os.MkdirTemp("", "radial-bench-")
	if err != nil {
		return err
	}
	b := &bench{ctx: ctx, bin: bin, dir: dir, n: o.n, keep: o.keep}
	defer func() { err = b.finish(err) }()
	start := time.Now()
	for _, p := range parts() {
		if !slices.Contains(only, p.name) {
			continue
		}
		if o.beside != "" {
			p = p.inTurns(o.beside, o.turns)
		}
		before := len(b.results)
		fmt.Fprintf(os.Stderr, "measuring %s…\n", p.name)
		if err := p.measure(b); errors.Is(err, pgtest.ErrMissing) {
			fmt.Fprintln(os.Stderr, "  skipped:", err)
		} else if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		printResults(b.results[before:], o.asJSON)
	}
	b.summarize(time.Since(start))
	return nil
}

// finish stops the servers of a run that ended with err, and removes its directory unless the logs are needed.
func (b *bench) finish(err error) error {
	b.ctx = context.WithoutCancel(b.ctx)
	err = errors.Join(err, b.stopCluster())
	if b.pg != nil {
		b.pg.Shutdown()
	}
	if err == nil && !b.keep {
		return os.RemoveAll(b.dir)
	}
	fmt.Fprintln(os.Stderr, "logs are in", b.dir)
	return err
}

// summarize prints how many goals were met and which were missed.
func (b *bench) summarize(took time.Duration) {
	met, missed := 0, []string(nil)
	for _, f := range b.results {
		switch {
		case f.Goal == "":
		case f.Met:
			met++
		default:
			missed = append(missed, f.Name)
		}
	}
	fmt.Fprintf(os.Stderr, "%d goals met, %d missed, in %s\n", met, len(missed), took.Round(time.Second))
	for _, name := range missed {
		fmt.Fprintln(os.Stderr, "  missed:", name)
	}
}

func printResults(fs []result, asJSON bool) {
	for _, f := range fs {
		if asJSON {
			_ = json.NewEncoder(os.Stdout).Encode(f)
			continue
		}
		line := fmt.Sprintf("%-66s %10.2f %-3s", f.Name, f.Value, f.Unit)
		if f.Baseline != 0 {
			line += fmt.Sprintf("  %.2f× of %.2f %s (%s)", f.Value/f.Baseline, f.Baseline, f.Unit, f.BaselineName)
		}
		if f.Goal != "" {
			line += "  goal " + f.Goal + ": "
			if f.Met {
				line += "met"
			} else {
				line += "MISSED"
			}
		}
		fmt.Println(line)
	}
}

func (b *bench) add(f result) { b.results = append(b.results, f) }

// atMost and atLeast set the goal of a count or a size, and evaluate it. A time or a rate depends on the machine, so its goal is a ratio.
func (f result) atMost(limit float64) result {
	f.Goal, f.Met = strings.TrimSpace(fmt.Sprintf("≤ %.4g %s", limit, f.Unit)), f.Value <= limit
	return f
}

func (f result) atLeast(limit float64) result {
	f.Goal, f.Met = strings.TrimSpace(fmt.Sprintf("≥ %.4g %s", limit, f.Unit)), f.Value >= limit
	return f
}

// ratioAtMost and ratioAtLeast set the goal of a result as a multiple of its baseline, and evaluate it.
func (f result) ratioAtMost(limit float64) result {
	f.Goal, f.Met = fmt.Sprintf("≤ %.4g×", limit), f.Value <= limit*f.Baseline
	return f
}

func (f result) ratioAtLeast(limit float64) result {
	f.Goal, f.Met = fmt.Sprintf("≥ %.4g×", limit), f.Value >= limit*f.Baseline
	return f
}

// stateDir is developer mode's own directory. It must not contain PostgreSQL's files, which may belong to another user.
func (b *bench) stateDir() string { return filepath.Join(b.dir, "dev") }

// startCluster starts developer mode unless it is already running.
func (b *bench) startCluster() error {
	if b.started {
		return nil
	}
	fmt.Fprintln(os.Stderr, "starting developer mode…")
	if err := b.radial("dev", "start", "--dir", b.stateDir(), "--detach"); err != nil {
		return err
	}
	b.started = true
	manifest, err := b.writeFile("bench-type.json", benchJSON)
	if err != nil {
		return err
	}
	return b.radial("resource-type", "create", "-f", manifest)
}

func (b *bench) stopCluster() error {
	if !b.started {
		return nil
	}
	b.started = false
	return b.radial("dev", "stop", "--dir", b.stateDir())
}

// radial runs the radial CLI against this run's state directory.
func (b *bench) radial(args ...string) error { return b.radialWithin(3*time.Minute, args...) }

func (b *bench) radialWithin(limit time.Duration, args ...string) error {
	ctx, cancel := context.WithTimeout(b.ctx, limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(b.bin, "radial"), args...)
	cmd.Env = append(os.Environ(), "RADIAL_DIR="+b.stateDir())
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("radial %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

func (b *bench) writeFile(name, content string) (string, error) {
	p := filepath.Join(b.dir, name)
	return p, os.WriteFile(p, []byte(content), 0o600)
}

// quantile sorts values in place and returns their q-quantile.
func quantile(values []float64, q float64) float64 {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[min(len(values)-1, int(float64(len(values))*q))]
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// parallel calls do for 0 to n-1 from a fixed number of goroutines and stops at the first error.
func parallel(n, workers int, do func(i int) error) error {
	var next atomic.Int64
	var g errgroup.Group
	for range workers {
		g.Go(func() error {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				if err := do(i); err != nil {
					next.Store(int64(n))
					return err
				}
			}
			return nil
		})
	}
	return g.Wait()
}
