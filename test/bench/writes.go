package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/test/fault/plane"
)

// The inert type that the measurements write.
const (
	benchType    = "Bench.Radial/notes"
	benchVersion = "2026-01-01"
	benchJSON    = `{"namespace":"Bench.Radial","types":{"notes":{"capabilities":["ManualResourceProvisioning"],"apiVersions":{"2026-01-01":` +
		`{"schema":{"type":"object","properties":{"text":{"type":"string"},"url":{"type":"string"}}}}}}}}`
	body = `{"location":"global","properties":{"text":"hello"}}`
)

// process is a running radial-server binary and a client for it.
type process struct {
	*plane.Client
	*proctest.Process
}

// startServer starts radial-server on a store, given as a file path or a URL.
func (b *bench) startServer(store string, args ...string) (*process, error) {
	return b.startServerWith(nil, store, args...)
}

// startServerWith is [bench.startServer] with more environment variables.
func (b *bench) startServerWith(env []string, store string, args ...string) (*process, error) {
	name := filepath.Join(b.dir, fmt.Sprintf("server-%d", time.Now().UnixNano()))
	cmd := exec.Command(filepath.Join(b.bin, "radial-server"), append([]string{"--developer-mode", "--listen", "127.0.0.1:0",
		"--store", store, "--key-file", filepath.Join(b.dir, "key"), "--ready-file", name + ".ready"}, args...)...)
	cmd.Env = append(cmd.Environ(), env...)
	child, err := proctest.Start(cmd, name+".log")
	if err != nil {
		return nil, err
	}
	url, err := child.WaitFor(name+".ready", `\S+`)
	if err != nil {
		return nil, err
	}
	p := &process{plane.NewClient(url), child}
	return p, p.register(b.ctx)
}

func (p *process) register(ctx context.Context) error {
	if err := p.Do(ctx, http.MethodPut, plane.Group+plane.UCP, `{}`); err != nil {
		return err
	}
	return p.Do(ctx, http.MethodPut,
		"/planes/radius/local/providers/System.Resources/resourceproviders/Bench.Radial/manifest"+plane.UCP, benchJSON)
}

// memory returns the named field of /proc/PID/status in megabytes.
func (p *process) memory(name string) (float64, error) {
	return megabytes(fmt.Sprintf("/proc/%d/status", p.PID()), name)
}

// megabytes reads a line of the form "name: 123 kB" from a file in /proc.
func megabytes(path, name string) (float64, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(raw)) {
		if v, ok := strings.CutPrefix(line, name+":"); ok {
			kb, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(v), "kB")), 64)
			return kb / 1024, err
		}
	}
	return 0, fmt.Errorf("no %s in /proc", name)
}

// cpuTime returns the CPU time that the process has used, in milliseconds.
func (p *process) cpuTime() (float64, error) { return cpuTimeOf(p.PID()) }

func cpuTimeOf(pid int) (float64, error) {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// User and system time are fields 14 and 15, in hundredths of a second. Field 2 is the name in parentheses,
	// which may contain spaces.
	fields := strings.Fields(string(raw[bytes.LastIndexByte(raw, ')')+1:]))
	if len(fields) < 13 {
		return 0, fmt.Errorf("/proc/%d/stat has %d fields", pid, len(fields))
	}
	user, err1 := strconv.ParseFloat(fields[11], 64)
	system, err2 := strconv.ParseFloat(fields[12], 64)
	return (user + system) * 10, errors.Join(err1, err2)
}

func notePath(prefix string, i int) string {
	return fmt.Sprintf("%s/providers/%s/%s%d?api-version=%s", plane.Group, benchType, prefix, i, benchVersion)
}

// load creates and deletes n resources from the given number of clients. It returns the milliseconds from each
// PUT to Succeeded, and the operations (PUTs and DELETEs) per second.
func (p *process) load(ctx context.Context, prefix string, n, clients int) ([]float64, float64, error) {
	times := make([]float64, n)
	start := time.Now()
	err := parallel(n, clients, func(i int) error {
		path := notePath(prefix, i)
		t := time.Now()
		if err := p.Do(ctx, http.MethodPut, path, body); err != nil {
			return err
		}
		times[i] = milliseconds(time.Since(t))
		return p.Do(ctx, http.MethodDelete, path, "")
	})
	return times, float64(2*n) / time.Since(start).Seconds(), err
}

// goals holds the performance targets of one kind of store.
type goals struct {
	name         string
	baseline     string
	hasRatioGoal bool // whether the ratio to the baseline has a goal
}

// measureWrites measures writes through the HTTP API: first the latency of one client, then throughput. The
// latency rounds alternate with the baseline so that both see the same machine load.
func (b *bench) measureWrites(store string, f *writeBaseline, g goals) error {
	p, err := b.startServer(store)
	if err != nil {
		return err
	}
	defer p.Terminate()
	if _, _, err := p.load(b.ctx, "warm", 50, 2); err != nil {
		return err
	}
	var measured, baseline []float64
	const turns = 8
	for i := range turns {
		t, err := timeBaseline(b.ctx, f, i*b.n, b.n/turns)
		if err != nil {
			return err
		}
		o, _, err := p.load(b.ctx, fmt.Sprintf("one%d-", i), b.n/turns, 1)
		if err != nil {
			return err
		}
		measured, baseline = append(measured, o...), append(baseline, t...)
	}
	p50 := result{
		Name: g.name + ": PUT to Succeeded, one client, p50", Value: quantile(measured, .5), Unit: "ms",
		Baseline: quantile(baseline, .5), BaselineName: g.baseline,
	}
	if g.hasRatioGoal {
		p50 = p50.ratioAtMost(1.3)
	}
	b.add(p50)
	b.add(result{
		Name: g.name + ": PUT to Succeeded, one client, p99", Value: quantile(measured, .99), Unit: "ms", Baseline: quantile(baseline, .99),
		BaselineName: "same baseline",
	})
	return b.throughput(p, g)
}

// throughput measures a server under sixteen clients.
func (b *bench) throughput(p *process, g goals) error {
	before, err := p.cpuTime()
	if err != nil {
		return err
	}
	sixteen, rate, err := p.load(b.ctx, "sixteen", b.n*6, 16)
	if err != nil {
		return err
	}
	after, err := p.cpuTime()
	if err != nil {
		return err
	}
	b.add(result{Name: g.name + ": throughput, 16 clients", Value: rate, Unit: "/s"})
	b.add(result{Name: g.name + ": PUT to Succeeded, 16 clients, p50", Value: quantile(sixteen, .5), Unit: "ms"})
	// Unlike elapsed time, CPU time does not depend on other load on the machine.
	b.add(result{Name: g.name + ": server CPU time per operation", Value: (after - before) / float64(b.n*12), Unit: "ms"})
	return nil
}

func (b *bench) sqlite() error {
	f, err := newSQLiteBaseline(b.ctx, filepath.Join(b.dir, "floor.db"))
	if err != nil {
		return err
	}
	defer f.close()
	return b.measureWrites(filepath.Join(b.dir, "wire.db"), f, goals{name: "SQLite", hasRatioGoal: true,
		baseline: "two commits of the same rows, synchronous=FULL, and two loopback requests"})
}
