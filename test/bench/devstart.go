package main

import (
	"fmt"
	"time"
)

// devStart measures how soon developer mode resumes, and how soon after that start a new workload is running.
func (b *bench) devStart() error {
	if err := b.stopCluster(); err != nil {
		return err
	}
	began := time.Now()
	if _, err := b.freshCluster(); err != nil {
		return err
	}
	first := time.Since(began).Seconds()
	var ready, rolledOut []float64
	for i := range 5 {
		if err := b.stopCluster(); err != nil {
			return err
		}
		began := time.Now()
		if err := b.radial("dev", "start", "--dir", b.stateDir(), "--detach"); err != nil {
			return err
		}
		b.started, ready = true, append(ready, time.Since(began).Seconds())
		cs, err := b.cluster()
		if err != nil {
			return err
		}
		w := workloads{cluster: cs, namespace: fmt.Sprintf("resumed-%d", i), connected: true}
		if _, err := w.createAll(b.ctx, 1); err != nil {
			return err
		}
		rolledOut = append(rolledOut, time.Since(began).Seconds())
	}
	b.add(result{Name: "radial dev start on an existing directory, p50", Value: quantile(ready, .5), Unit: "s",
		Baseline: first, BaselineName: "on a new one"})
	b.add(result{Name: "the same until a new connected Deployment is available, p50", Value: quantile(rolledOut, .5), Unit: "s"})
	return nil
}
