package main

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/test/fault/plane"
)

// graphGoalSize is the size of the graph whose latency is measured.
const graphGoalSize = 10_000

// graph measures how long a large graph takes to draw, how soon a change of it arrives, and the server's memory.
func (b *bench) graph() error {
	if err := b.withStoredResources(graphGoalSize, b.graphChanges); err != nil {
		return err
	}
	return b.withStoredResources(large, b.graphMemory)
}

// withStoredResources calls measure with a new server that has an application of n resources.
func (b *bench) withStoredResources(n int, measure func(*process) error) error {
	path := filepath.Join(b.dir, fmt.Sprintf("graph-%d.db", n))
	if err := populateStore(b.ctx, path, n); err != nil {
		return err
	}
	p, err := b.startServer(path)
	if err != nil {
		return err
	}
	defer p.Terminate()
	return measure(p)
}

// drawGraph returns the median time of getGraph for a root with n resources.
func (b *bench) drawGraph(p *process, name, root string, n int) (result, error) {
	var times []float64
	var size int64
	for range 7 {
		var err error
		start := time.Now()
		if size, err = p.Size(b.ctx, http.MethodPost, root+"/getGraph"+plane.UCP, ``); err != nil {
			return result{}, err
		}
		times = append(times, milliseconds(time.Since(start)))
	}
	return result{Name: fmt.Sprintf("%s of %d resources (%d kB), p50", name, n, size>>10), Value: quantile(times, .5), Unit: "ms"}, nil
}

// graphChanges compares drawing a graph with following it while single writes move connections.
func (b *bench) graphChanges(p *process) error {
	drawn, err := b.drawGraph(p, "graph", plane.App, graphGoalSize)
	if err != nil {
		return err
	}
	b.add(drawn)
	ctx, cancel := context.WithTimeout(b.ctx, 5*time.Minute)
	defer cancel()
	start := time.Now()
	s, err := openStream(ctx, p.Base+arm.GraphStreamPath+"?root="+plane.App)
	if err != nil {
		return err
	}
	b.add(result{Name: "snapshot of that graph in its stream", Value: milliseconds(time.Since(start)), Unit: "ms"})
	var responses, changes, delays []float64
	for i := range 100 {
		response, change, err := p.moveConnection(ctx, s, i)
		if err != nil {
			return err
		}
		responses, changes, delays = append(responses, response), append(changes, change), append(delays, max(change-response, 0))
	}
	name := fmt.Sprintf("graph of %d: ", graphGoalSize)
	b.add(result{Name: name + "response of a write to its change in the stream, p50", Value: quantile(delays, .5), Unit: "ms",
		Baseline: drawn.Value, BaselineName: "drawn again"}.ratioAtMost(.02))
	b.add(result{Name: name + "the same, p95", Value: quantile(delays, .95), Unit: "ms"})
	b.add(result{Name: name + "request of a write to its change in the stream, p50", Value: quantile(changes, .5), Unit: "ms",
		Baseline: quantile(responses, .5), BaselineName: "to its response"})
	return nil
}

// moveConnection connects one of ten further resources of the application to another stored one. It returns the
// milliseconds from the request to its response, and to the line of the stream that has the connection.
func (p *process) moveConnection(ctx context.Context, s stream, i int) (response, change float64, err error) {
	time.Sleep(30 * time.Millisecond) // The pause makes each write a lone change.
	name, target := fmt.Sprintf("moved%d", i), core.GroupID("g").Resource(benchType, fmt.Sprintf("stored%d", i))
	body := fmt.Sprintf(`{"properties":{"environment":%q,"application":%q,"connections":{%q:{"source":%q}}}}`,
		plane.Env, plane.App, name, target)
	start, arrived := time.Now(), make(chan error, 1)
	var arrival time.Duration
	go func() {
		err := s.skipTo(`"name":"` + name + `"`)
		arrival = time.Since(start)
		arrived <- err
	}()
	r, err := p.Send(ctx, http.MethodPut, notePath("moving", i%10), body)
	response = milliseconds(time.Since(start))
	if err != nil || r.Status >= 300 {
		return 0, 0, fmt.Errorf("cannot move a connection: status %d, %s: %w", r.Status, r.Raw, err)
	}
	if err := <-arrived; err != nil {
		return 0, 0, err
	}
	if r, err = p.Await(ctx, r.Operation()); err != nil || r.Body.Status != "Succeeded" {
		return 0, 0, fmt.Errorf("the operation that moves a connection did not succeed: %s: %w", r.Raw, err)
	}
	return response, milliseconds(arrival), nil
}

// graphMemory measures the graphs of a very large application and of its installation, and the peak of memory.
func (b *bench) graphMemory(p *process) error {
	idle, err := p.memory("VmRSS")
	if err != nil {
		return err
	}
	if got, err := p.listAll(b.ctx); err != nil || got != large {
		return fmt.Errorf("the list has %d resources: %w", got, err)
	}
	for _, g := range [][2]string{{"graph", plane.App}, {"installation's graph, with health,", "/planes/radius/local"}} {
		drawn, err := b.drawGraph(p, g[0], g[1], large)
		if err != nil {
			return err
		}
		b.add(drawn)
	}
	peak, err := p.memory("VmHWM")
	b.add(result{
		Name: fmt.Sprintf("peak resident memory during list and graphs of %d", large), Value: peak, Unit: "MB",
		Baseline: idle, BaselineName: "before",
	}.atMost(150))
	return err
}
