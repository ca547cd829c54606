package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

const megabyte = 1 << 20

// measuredPrograms names the programs in the order of [phaseCost.programs].
var measuredPrograms = [...]string{"the server", "the controller", "PostgreSQL"}

// programCost holds CPU seconds and megabytes of memory. The memory of Radial's programs is the peak of their resident set,
// and that of PostgreSQL the sum of the proportional sets of its processes.
type programCost struct{ cpu, memory float64 }

// phaseCost is what a phase has used, or what has been used until a moment.
type phaseCost struct {
	programs [len(measuredPrograms)]programCost
	// transactions counts those that write, and wal the megabytes of the write-ahead log.
	transactions, wal float64
	// secretReads counts the reads of single Secrets in the server's own cluster.
	secretReads float64
	took        time.Duration
}

func (p phaseCost) String() string {
	text := p.took.Round(time.Second).String()
	for i, u := range p.programs {
		text += fmt.Sprintf("; %s %.2f CPU s, %.0f MB", measuredPrograms[i], u.cpu, u.memory)
	}
	return fmt.Sprintf("%s; %.0f write transactions, %.2f MB of WAL; %.0f reads of Secrets", text, p.transactions, p.wal, p.secretReads)
}

// figures divides the cost by the workloads of the server's own cluster. The members grow in proportion to those.
func (p phaseCost) figures(phase string, workloads int) (all []figure) {
	add := func(name string, total float64, unit string) {
		all = append(all, figure{result{Name: phase + ": " + name + " for each workload", Value: total / float64(workloads), Unit: unit}, true})
	}
	for i, u := range p.programs {
		add("CPU time of "+measuredPrograms[i], u.cpu*1e6, "µs")
		add("memory of "+measuredPrograms[i], u.memory*1024, "kB")
	}
	return append(all, figure{result: result{Name: phase + ": write transactions", Value: p.transactions}},
		figure{result: result{Name: phase + ": WAL", Value: p.wal, Unit: "MB"}})
}

// idleFigures returns the rates of a phase without a change. Their goals are those of the full size.
func (p phaseCost) idleFigures() []figure {
	seconds := p.took.Seconds()
	return []figure{
		{result: result{Name: "idle: the server's share of a core", Value: 100 * p.programs[0].cpu / seconds, Unit: "%"}.atMost(3)},
		{result: result{Name: "idle: write transactions", Value: p.transactions / seconds, Unit: "/s"}.atMost(10)},
		{result: result{Name: "idle: reads of Secrets", Value: p.secretReads / seconds, Unit: "/s"}.atMost(1)},
	}
}

// restartFigures returns the cost of a controller's restart to Radial's programs together.
func (p phaseCost) restartFigures() []figure {
	return []figure{{result: result{
		Name: "controller restart: CPU time of the server and the controller", Value: p.programs[0].cpu + p.programs[1].cpu, Unit: "s",
		gain: gain{commit: companyBaseline, limit: 0.3},
	}}}
}

// costOf runs a phase. If that replaces the controller, only the new one is counted.
func (c *company) costOf(ctx context.Context, phase func(context.Context) error) (phaseCost, error) {
	controller, start := c.controller, time.Now()
	for _, p := range []*proctest.Process{c.server, controller} {
		const resetPeak = "5"
		if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", p.PID()), []byte(resetPeak), 0); err != nil {
			return phaseCost{}, err
		}
	}
	before, err := c.used(ctx)
	if err == nil {
		err = phase(ctx)
	}
	if err = errors.Join(err, c.failure()); err != nil {
		return before, err
	}
	cost, err := c.used(ctx)
	if controller != c.controller {
		before.programs[1] = programCost{}
	}
	for i, u := range before.programs {
		cost.programs[i].cpu -= u.cpu
	}
	cost.transactions -= before.transactions
	cost.wal -= before.wal
	cost.secretReads -= before.secretReads
	cost.took = time.Since(start)
	return cost, err
}

func (c *company) used(ctx context.Context) (cost phaseCost, _ error) {
	for i, p := range []*proctest.Process{c.server, c.controller} {
		var err error
		if cost.programs[i], err = costOfProcess(strconv.Itoa(p.PID()), "status", "VmHWM"); err != nil {
			return cost, err
		}
	}
	postgres, err := c.postgresProcesses()
	if err != nil {
		return cost, err
	}
	for i, pid := range postgres {
		u, err := costOfProcess(pid, "smaps_rollup", "Pss")
		if err != nil && i == 0 { // A child may have exited.
			return cost, err
		}
		cost.programs[2].cpu += u.cpu
		cost.programs[2].memory += u.memory
	}
	if cost.secretReads, err = c.bench.countRequests(c.kube, `,resource="secrets".*verb="GET"`); err != nil {
		return cost, err
	}
	return cost, c.db.QueryRowContext(ctx, `SELECT pg_snapshot_xmax(pg_current_snapshot())::text::float8,
		(pg_current_wal_insert_lsn() - '0/0')::float8 / $1`, megabyte).Scan(&cost.transactions, &cost.wal)
}

// costOfProcess returns the CPU time of a process and of its children that have exited, and a field of one of its files in /proc.
func costOfProcess(pid, file, field string) (u programCost, _ error) {
	stat, err := os.ReadFile("/proc/" + pid + "/stat")
	if err != nil {
		return u, err
	}
	// The four times are fields 14 to 17, in hundredths of a second. Field 2 is the name in parentheses.
	for _, text := range strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))[11:15] {
		ticks, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return u, err
		}
		u.cpu += ticks / 100
	}
	u.memory, err = megabytes("/proc/"+pid+"/"+file, field)
	return u, err
}
