package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

const (
	driftStacks, driftPerStack = 10, 1000
	driftChanges               = 10
	driftQuiet                 = 30 * time.Second
)

// drift measures what 1,000 and 10,000 unchanged objects cost, and how soon a change among them is reported. The baseline of that
// is the event of a plain watch.
func (b *bench) drift() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	url, err := dev.Dir(b.stateDir()).URL()
	if err != nil {
		return err
	}
	api := client.New(url, client.Options{})
	var requests, writes [2]float64
	for i := range driftStacks {
		ns := fmt.Sprint("drift-", i)
		file, err := b.writeFile(ns+".json", string(stackTemplate(ns, driftPerStack, "value")))
		if err == nil {
			err = cs.createNamespace(b.ctx, ns)
		}
		if err == nil {
			err = b.radial("stack", "apply", ns, "-f", file)
		}
		if at := min(i, 1); err == nil && (i == 0 || i == driftStacks-1) {
			requests[at], writes[at], err = b.quietCost(cs, api)
		}
		if err != nil {
			return err
		}
	}
	var reported, seen []float64
	for i := range driftChanges {
		report, event, err := b.timeReport(cs, api, fmt.Sprint("drift-", i))
		if err != nil {
			return err
		}
		reported, seen = append(reported, report), append(seen, event)
	}
	b.add(result{Name: "changed object to its drift report among 10,000, slowest", Value: slices.Max(reported), Unit: "ms",
		Baseline: slices.Max(seen), BaselineName: "event of a watch"})
	b.add(result{Name: "requests for 10,000 unchanged objects in 30 s", Value: requests[1],
		Baseline: requests[0], BaselineName: "1,000 objects"}.atMost(requests[0]))
	b.add(result{Name: "changes in the store for 10,000 unchanged objects in 30 s", Value: writes[1],
		Baseline: writes[0], BaselineName: "1,000 objects"}.atMost(0))
	return nil
}

// quietCost returns the requests for ConfigMaps and the changes in the store while nothing happens.
func (b *bench) quietCost(cs cluster, api *client.Client) (requests, writes float64, err error) {
	const configMaps = `resource="configmaps".*verb="(GET|LIST|APPLY|PATCH|PUT|POST|DELETE)"`
	if err := core.Sleep(b.ctx, 5*time.Second); err != nil { // The first list follows the first stack.
		return 0, 0, err
	}
	before, err := b.countRequests(cs, configMaps)
	if err != nil {
		return 0, 0, err
	}
	quiet, cancel := context.WithTimeout(b.ctx, driftQuiet)
	defer cancel()
	_ = api.Watch(quiet, func(c arm.Change) { // It ends with its context.
		if c.ID != "" {
			writes++
		}
	}, client.WatchOptions{})
	after, err := b.countRequests(cs, configMaps)
	return after - before, writes, err
}

// timeReport changes an object of a stack. It returns the milliseconds until the report has it, and until a watch has.
func (b *bench) timeReport(cs cluster, api *client.Client, name string) (report, event float64, _ error) {
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	maps := cs.CoreV1().ConfigMaps(name)
	events, err := maps.Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=m-0"})
	if err != nil {
		return 0, 0, err
	}
	defer events.Stop()
	<-events.ResultChan()
	start := time.Now()
	if _, err := maps.Patch(ctx, "m-0", types.MergePatchType, []byte(`{"data":{"text":"changed"}}`), metav1.PatchOptions{}); err != nil {
		return 0, 0, err
	}
	<-events.ResultChan()
	event = milliseconds(time.Since(start))
	for {
		list, err := api.Drift(ctx, core.GroupID("default").Resource(stack.Type, name))
		if err != nil || len(list.Value) > 0 {
			return milliseconds(time.Since(start)), event, err
		}
		if err := core.Sleep(ctx, 10*time.Millisecond); err != nil {
			return 0, 0, err
		}
	}
}
