package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/radial-project/radial/internal/core"
)

const (
	workloadsPerNamespace = 5
	// namespacesPerMember is the number of namespaces in the server's own cluster for each member cluster.
	namespacesPerMember = 20
	// companyIdleTime is a multiple of the periods of a member's heartbeat, of its long poll for calls and of a watch's retries.
	companyIdleTime = time.Minute
	// settlingTime is how long new Secrets are read often. The first retries of watches end sooner.
	settlingTime = time.Minute
	companyGoal  = 1.2
	// companyBaseline is the commit of release 0.8.0.
	companyBaseline = "3748db2d"
)

// company measures an installation of 10,000 workloads in 2,000 namespaces with 100 member clusters, beside one of a tenth of
// that size. The flag -n scales both: 400 stands for the full size.
func (b *bench) company() error {
	if err := b.stopCluster(); err != nil {
		return err
	}
	members := max(b.n/40, 1)
	tenth, err := b.measureCompany(members)
	if err != nil {
		return err
	}
	full, err := b.measureCompany(10 * members)
	if err != nil {
		return err
	}
	for i, f := range full {
		f.Baseline, f.BaselineName = tenth[i].Value, "a tenth of the size"
		if f.perWorkload {
			f.result = f.ratioAtMost(companyGoal)
		}
		b.add(f.result)
	}
	return nil
}

// figure is a result of one size. Those for each workload have a goal.
type figure struct {
	result
	perWorkload bool
}

// measureCompany returns the same figures, in the same order, for every size.
func (b *bench) measureCompany(members int) (figures []figure, err error) {
	ctx, cancel := context.WithTimeout(b.ctx, time.Hour)
	c := &company{bench: b, members: members, namespaces: members * namespacesPerMember}
	defer func() {
		cancel()
		err = errors.Join(err, c.stop())
	}()
	if err := c.start(ctx); err != nil {
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "  %d workloads in %d namespaces, and %d member clusters\n", c.workloads(), c.namespaces, members)
	for _, phase := range []struct {
		name string
		run  func(context.Context) error
		// after is the time without a measurement before the phase, and goals returns its figures that have a goal of their own.
		after time.Duration
		goals func(phaseCost) []figure
	}{
		{name: "adoption", run: c.adopt},
		{name: "opening a dashboard", run: c.openDashboard},
		{name: "idle for a minute", run: sleepWhileIdle, after: settlingTime, goals: phaseCost.idleFigures},
		{name: "controller restart", run: c.restartController, goals: phaseCost.restartFigures},
	} {
		if err := core.Sleep(ctx, phase.after); err != nil {
			return nil, err
		}
		cost, err := c.costOf(ctx, phase.run)
		if err != nil {
			return nil, fmt.Errorf("%s of %d workloads: %w", phase.name, c.workloads(), err)
		}
		fmt.Fprintf(os.Stderr, "    %s: %s\n", phase.name, cost)
		figures = append(figures, cost.figures(phase.name, c.workloads())...)
		if phase.goals != nil {
			figures = append(figures, phase.goals(cost)...)
		}
	}
	totals, err := c.totals(ctx)
	for _, total := range totals {
		fmt.Fprintf(os.Stderr, "    %s: %.0f %s\n", total.Name, total.Value, total.Unit)
		figures = append(figures, figure{result: total})
	}
	return figures, err
}

func sleepWhileIdle(ctx context.Context) error { return core.Sleep(ctx, companyIdleTime) }

// totals returns the figures of the whole run. It fails unless the server still reports every member as connected.
func (c *company) totals(ctx context.Context) ([]result, error) {
	clusters, err := c.api.Clusters(ctx)
	if err != nil {
		return nil, err
	}
	for _, cluster := range clusters {
		if cluster.State != "Connected" {
			return nil, fmt.Errorf("member %s is %s", cluster.Name, cluster.State)
		}
	}
	var size, audit, connections float64
	err = c.db.QueryRowContext(ctx, `SELECT pg_database_size(current_database()), pg_total_relation_size('audit'),
		(SELECT count(*) - 1 FROM pg_stat_activity WHERE datname = current_database() AND backend_type = 'client backend')`).
		Scan(&size, &audit, &connections)
	nodes, unknown := c.dashboard.count()
	return []result{
		{Name: "size of the database", Value: size / megabyte, Unit: "MB"},
		{Name: "size of the audit log in it", Value: audit / megabyte, Unit: "MB"},
		{Name: "connections to PostgreSQL", Value: connections},
		{Name: "nodes of the topology", Value: float64(nodes)},
		{Name: "found edges", Value: float64(c.dashboard.foundEdges())},
		result{Name: "nodes of the topology whose health is unknown", Value: float64(unknown)}.atMost(0),
		result{Name: "lost change streams of members", Value: float64(c.lostStreams.Load())}.atMost(0),
	}, errors.Join(err, c.failure())
}
