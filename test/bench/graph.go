package main

import (
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/test/fault/plane"
)

// graphGoalSize is the size of the graph that has goals for its latency.
const graphGoalSize = 10_000

// graph measures how long the graph of a large application takes to build, and the server's memory afterwards.
func (b *bench) graph() error {
	for _, n := range []int{graphGoalSize, large} {
		path := filepath.Join(b.dir, fmt.Sprintf("graph-%d.db", n))
		if err := populateStore(b.ctx, path, n); err != nil {
			return err
		}
		p, err := b.startServer(path)
		if err != nil {
			return err
		}
		defer p.Terminate()
		idle, err := p.memory("VmRSS")
		if err != nil {
			return err
		}
		if n == large {
			t := time.Now()
			if got, err := p.listAll(b.ctx); err != nil || got != n {
				return fmt.Errorf("the list has %d resources: %w", got, err)
			}
			b.add(result{Name: fmt.Sprintf("list of %d resources, all pages", n), Value: milliseconds(time.Since(t)), Unit: "ms"})
		}
		var times []float64
		var size int64
		for range 7 {
			t := time.Now()
			if size, err = p.Size(b.ctx, http.MethodPost, plane.App+"/getGraph"+plane.UCP, ``); err != nil {
				return err
			}
			times = append(times, milliseconds(time.Since(t)))
		}
		f := result{Name: fmt.Sprintf("graph of %d resources (%d kB), p50", n, size>>10), Value: quantile(times, .5), Unit: "ms"}
		if n == graphGoalSize {
			f = f.atMost(100)
		}
		b.add(f)
		if n == large {
			after, err := p.memory("VmRSS")
			if err != nil {
				return err
			}
			b.add(result{
				Name: fmt.Sprintf("resident memory after list and graph of %d", n), Value: after, Unit: "MB", Baseline: idle, BaselineName: "before",
			}.atMost(200))
		}
	}
	return nil
}
