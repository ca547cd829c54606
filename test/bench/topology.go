package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/test/fault/plane"
)

const (
	openDashboards  = 200
	writesPerSecond = 100
	// dashboardResources is the size of the store. Each resource has one object. Twice
	// that size is measured too, because the shared model grows with it.
	dashboardResources = 500
	loadSeconds        = 10
)

// topology measures the topology stream: what many viewers cost the server, and how soon a change reaches one.
func (b *bench) topology() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	if err := b.clusterToStream(cs); err != nil {
		return err
	}
	for _, resources := range []int{dashboardResources, 2 * dashboardResources} {
		if err := b.costOfStreams(resources); err != nil {
			return err
		}
	}
	return b.writeToStream()
}

// costOfStreams compares two servers under the same load, one of them with open streams.
func (b *bench) costOfStreams(resources int) error {
	without, err := b.costOfLoad(resources, 0)
	if err != nil {
		return err
	}
	with, err := b.costOfLoad(resources, openDashboards)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%d streams, %d writes/s, %d resources", openDashboards, writesPerSecond, resources)
	b.add(result{Name: name + ", additional memory", Value: with.memory - without.memory, Unit: "MB"}.atMost(20))
	b.add(result{Name: name + ", CPU", Value: with.cpu, Unit: "%", Baseline: without.cpu, BaselineName: "without streams"})
	b.add(result{Name: name + ", achieved rate", Value: with.rate, Unit: "/s", Baseline: without.rate, BaselineName: "without streams"}.
		ratioAtLeast(.95))
	return nil
}

// startViewedServer starts a server that has n resources and watches the developer-mode cluster.
func (b *bench) startViewedServer(name string, n int) (*process, error) {
	path := filepath.Join(b.dir, "dashboards-"+name+".db")
	if err := populateStore(b.ctx, path, n); err != nil {
		return nil, err
	}
	return b.startServer(path, "--kubeconfig", filepath.Join(b.stateDir(), "kubeconfig"))
}

// loadCost holds the peak of resident megabytes, the percentage of a core and the writes per second.
type loadCost struct{ memory, cpu, rate float64 }

// costOfLoad measures a new server under steady writes. It fails unless every stream delivers the last write.
func (b *bench) costOfLoad(resources, streams int) (cost loadCost, err error) {
	p, err := b.startViewedServer(fmt.Sprintf("load-%d-%d", resources, streams), resources)
	if err != nil {
		return cost, err
	}
	defer p.Terminate()
	ctx, cancel := context.WithTimeout(b.ctx, 5*time.Minute)
	defer cancel()
	var readers errgroup.Group
	for range streams {
		s, err := openStream(ctx, p.Base+arm.TopologyPath)
		if err != nil {
			return cost, err
		}
		readers.Go(func() error { return s.skipTo(`"name":"last0"`) })
	}
	if err := p.writeSteadily(ctx, 2); err != nil {
		return cost, err
	}
	before, err := p.cpuTime()
	if err != nil {
		return cost, err
	}
	start := time.Now()
	if err := p.writeSteadily(ctx, loadSeconds); err != nil {
		return cost, err
	}
	took := time.Since(start)
	after, err := p.cpuTime()
	if err != nil {
		return cost, err
	}
	cost.cpu, cost.rate = 100*(after-before)/milliseconds(took), loadSeconds*writesPerSecond/took.Seconds()
	if cost.memory, err = p.memory("VmHWM"); err != nil {
		return cost, err
	}
	if err := p.Do(ctx, http.MethodPut, notePath("last", 0), body); err != nil {
		return cost, err
	}
	return cost, readers.Wait()
}

// writeSteadily updates a different resource with each write of a second, so that no change replaces another.
func (p *process) writeSteadily(ctx context.Context, seconds int) error {
	start := time.Now()
	return parallel(seconds*writesPerSecond, 16, func(i int) error {
		if err := core.Sleep(ctx, time.Until(start.Add(time.Duration(i)*time.Second/writesPerSecond))); err != nil {
			return err
		}
		return p.Do(ctx, http.MethodPut, notePath("live", i%writesPerSecond),
			fmt.Sprintf(`{"properties":{"text":"%d","application":%q}}`, time.Now().UnixNano(), plane.App))
	})
}

// writeToStream measures the first snapshot of a large graph, and the time from a write to its node in the stream.
func (b *bench) writeToStream() error {
	p, err := b.startViewedServer("large", graphGoalSize)
	if err != nil {
		return err
	}
	defer p.Terminate()
	ctx, cancel := context.WithTimeout(b.ctx, 5*time.Minute)
	defer cancel()
	start := time.Now()
	s, err := openStream(ctx, p.Base+arm.TopologyPath)
	if err != nil {
		return err
	}
	b.add(result{
		Name: fmt.Sprintf("first topology snapshot of %d resources", graphGoalSize), Value: milliseconds(time.Since(start)), Unit: "ms",
	})
	var times, responses []float64
	for i := range 20 {
		time.Sleep(50 * time.Millisecond) // The pause makes each write a lone change.
		start := time.Now()
		if _, err := p.Send(ctx, http.MethodPut, notePath("lone", i), body); err != nil {
			return err
		}
		responses = append(responses, milliseconds(time.Since(start)))
		if err := s.skipTo(fmt.Sprintf(`"name":"lone%d"`, i)); err != nil {
			return err
		}
		times = append(times, milliseconds(time.Since(start)))
	}
	b.add(result{
		Name: fmt.Sprintf("write to topology stream with %d resources, p50", graphGoalSize), Value: quantile(times, .5), Unit: "ms",
		Baseline: quantile(responses, .5), BaselineName: "the response to the write",
	})
	return nil
}

// clusterToStream lets the pod of an adopted Deployment crash and recover, and measures how soon the stream shows each.
func (b *bench) clusterToStream(cs cluster) error {
	ctx, cancel := context.WithTimeout(b.ctx, 5*time.Minute)
	defer cancel()
	url, err := os.ReadFile(filepath.Join(b.stateDir(), "server.ready"))
	if err != nil {
		return err
	}
	s, err := openStream(ctx, strings.TrimSpace(string(url))+arm.TopologyPath)
	if err != nil {
		return err
	}
	w := workloads{cluster: cs, namespace: "dashboards", connected: true}
	if _, err := w.createAll(ctx, 1); err != nil {
		return err
	}
	if err := s.awaitWorkload(arm.HealthReady); err != nil {
		return err
	}
	pods, err := cs.CoreV1().Pods(w.namespace).List(ctx, metav1.ListOptions{})
	if err != nil || len(pods.Items) != 1 {
		return fmt.Errorf("cannot find the pod of the Deployment: %w", err)
	}
	var times, responses []float64
	for i := range 10 {
		fate, health := `"crash"`, arm.HealthFailed
		if i%2 == 1 {
			fate, health = `null`, arm.HealthReady
		}
		start, patch := time.Now(), []byte(`{"metadata":{"annotations":{"fakenode/fate":`+fate+`}}}`)
		_, err := cs.CoreV1().Pods(w.namespace).Patch(ctx, pods.Items[0].Name, types.MergePatchType, patch, metav1.PatchOptions{})
		if err != nil {
			return err
		}
		responses = append(responses, milliseconds(time.Since(start)))
		if err := s.awaitWorkload(health); err != nil {
			return err
		}
		times = append(times, milliseconds(time.Since(start)))
	}
	b.add(result{Name: "crash or recovery of a pod to topology stream, max", Value: slices.Max(times), Unit: "ms",
		Baseline: slices.Max(responses), BaselineName: "the response to the change"})
	return nil
}

// stream is an open topology or graph stream, which ends with the context that opened it.
type stream struct{ *bufio.Scanner }

// openStream returns a stream whose snapshot has been read.
func openStream(ctx context.Context, url string) (stream, error) {
	s, err := openEvents(ctx, url)
	if err != nil {
		return s, err
	}
	return s, s.skipTo(`"synced":true`)
}

// openEvents returns a stream from its first line.
func openEvents(ctx context.Context, url string) (stream, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return stream{}, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return stream{}, err
	}
	s := stream{bufio.NewScanner(response.Body)}
	s.Buffer(nil, 16<<20)
	return s, nil
}

// skipTo reads up to a line that contains text. It decodes nothing, which leaves the CPU to the server.
func (s stream) skipTo(text string) error {
	for s.Scan() {
		if bytes.Contains(s.Bytes(), []byte(text)) {
			return nil
		}
	}
	return fmt.Errorf("the stream ended before %s: %w", text, s.Err())
}

// awaitWorkload reads until a registered workload has a health.
func (s stream) awaitWorkload(health string) error {
	for {
		if err := s.skipTo(arm.LayerWorkload); err != nil {
			return err
		}
		var e arm.TopologyEvent
		if err := json.Unmarshal(s.Bytes(), &e); err != nil {
			return err
		}
		if slices.ContainsFunc(e.Nodes, func(n arm.TopologyNode) bool {
			return n.Layer == arm.LayerWorkload && n.Resource != "" && n.Health == health
		}) {
			return nil
		}
	}
}
