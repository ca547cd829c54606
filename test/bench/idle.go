package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/test/fault/plane"
)

const idleTime = 20 * time.Second

// idle measures the cost of an idle installation with an open dashboard: writes to the API server and the memory of
// Radial's processes.
func (b *bench) idle() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	url, err := dev.Dir(b.stateDir()).URL()
	if err != nil {
		return err
	}
	server := &process{Client: plane.NewClient(url)}
	ctx, cancel := context.WithCancel(b.ctx)
	defer cancel()
	if err := openDashboard(ctx, server); err != nil {
		return err
	}
	writes, err := b.writesDuring(cs, idleTime)
	if err != nil {
		return err
	}
	b.add(result{Name: fmt.Sprintf("API writes while idle for %s", idleTime), Value: writes}.atMost(0))
	total := 0.0
	for _, p := range []string{"radial-server", "radial-controller"} {
		mb, err := b.memoryOf(p, "smaps_rollup", "Pss_Anon")
		if err != nil {
			return err
		}
		total += mb
		b.add(result{Name: "anonymous memory (PSS) of " + p, Value: mb, Unit: "MB"})
	}
	b.add(result{Name: "anonymous memory (PSS), total", Value: total, Unit: "MB"}.atMost(30))
	return b.memoryAroundLoad(server)
}

// openDashboard loads the dashboard's page and follows the topology as the page does, until ctx is done.
func openDashboard(ctx context.Context, server *process) error {
	if _, err := server.Size(ctx, http.MethodGet, "/dashboard/", ""); err != nil {
		return err
	}
	s, err := openStream(ctx, server.Base+arm.TopologyPath)
	if err != nil {
		return err
	}
	go func() {
		for s.Scan() {
		}
	}()
	return nil
}

// memoryAroundLoad measures the resident memory of the idle server, right after many writes, and when it is idle again.
func (b *bench) memoryAroundLoad(server *process) error {
	operations := b.n * 10
	for _, step := range []struct {
		name string
		run  func() error
	}{
		{"idle", func() error { return server.register(b.ctx) }},
		{fmt.Sprintf("after %d operations", operations), func() error {
			_, _, err := server.load(b.ctx, "burst", operations/2, 16)
			return err
		}},
		{fmt.Sprintf("%s later", idleTime), func() error { return core.Sleep(b.ctx, idleTime) }},
	} {
		if err := step.run(); err != nil {
			return err
		}
		resident, err := b.memoryOf("radial-server", "status", "VmRSS")
		if err != nil {
			return err
		}
		anonymous, err := b.memoryOf("radial-server", "status", "RssAnon")
		if err != nil {
			return err
		}
		b.add(result{Name: "resident memory of radial-server, " + step.name, Value: resident, Unit: "MB",
			Baseline: anonymous, BaselineName: "its anonymous part"})
	}
	return nil
}
