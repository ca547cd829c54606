package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
)

const (
	releaseRounds = 100
	rotationSize  = 100
	withoutRadial = "without Radial"
)

// release measures how long the admission policy and the controller hold one Deployment at a time.
func (b *bench) release() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	return b.measureReleases(cs, "policy")
}

// measureReleases alternates between plain Deployments and ones that connect to a Ready Recipe.
func (b *bench) measureReleases(cs cluster, holder string) error {
	sides := []workloads{{cs, "plain", false}, {cs, "adopted", true}}
	for _, w := range sides {
		if _, err := w.createAll(b.ctx, 1); err != nil { // The first connection in a cluster also creates the hash key.
			return err
		}
	}
	writesBefore, rejectedBefore, err := b.countControllerWrites(cs)
	if err != nil {
		return err
	}
	times := map[bool][]float64{}
	for i := 1; i <= releaseRounds; i++ {
		for _, w := range sides {
			took, err := w.timeUntil(b.ctx, 1, func(d *appsv1.Deployment) bool { return d.Name == workloadName(i) && released(d) },
				func() error { return w.create(b.ctx, i) })
			if err != nil {
				return err
			}
			times[w.connected] = append(times[w.connected], milliseconds(took))
			if err := core.Sleep(b.ctx, 100*time.Millisecond); err != nil { // The pod starts outside the next measurement.
				return err
			}
		}
	}
	writes, rejected, err := b.countControllerWrites(cs)
	b.add(result{Name: holder + ": Deployment to released with its variables, p95", Value: quantile(times[true], .95), Unit: "ms",
		Baseline: quantile(times[false], .95), BaselineName: withoutRadial}.ratioAtMost(2))
	b.add(result{Name: holder + ": Deployment to released with its variables, median", Value: quantile(times[true], .5), Unit: "ms",
		Baseline: quantile(times[false], .5), BaselineName: withoutRadial})
	b.add(result{Name: holder + ": writes per release, mean", Value: (writes - writesBefore) / releaseRounds}.atMost(4))
	b.add(result{Name: holder + ": rejected attempts per release, mean", Value: (rejected - rejectedBefore) / releaseRounds})
	return err
}

// countControllerWrites returns how many of the controller's writes the API server has accepted and rejected.
func (b *bench) countControllerWrites(cs cluster) (accepted, rejected float64, err error) {
	// Kubernetes itself writes Deployments with PUT.
	const writes = `.*,resource="(deployments".*verb="(PATCH|APPLY)|secrets".*verb="(POST|PUT|PATCH|APPLY|DELETE))"`
	if accepted, err = b.countRequests(cs, `code="2`+writes); err != nil {
		return 0, 0, err
	}
	rejected, err = b.countRequests(cs, `code="[^2]`+writes)
	return accepted, rejected, err
}

// fleet creates many Deployments at once, 500 by default: adopted ones, plain ones and connected ones, each on a new cluster.
func (b *bench) fleet() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	size := b.n * 5 / 4
	adoption, err := workloads{cs, "fleet", false}.adoptAll(b.ctx, size)
	if err != nil {
		return err
	}
	bare, err := b.rollOutFleet(size, false)
	if err != nil {
		return err
	}
	connected, err := b.rollOutFleet(size, true)
	if err != nil {
		return err
	}
	addRate := func(name string, rate, goal float64) {
		b.add(result{Name: name + "rate to Available", Value: rate, Unit: "/s", Baseline: bare.rate, BaselineName: withoutRadial}.
			ratioAtLeast(goal))
	}
	addRate(fmt.Sprintf("%d adopted Deployments: ", size), float64(size)/adoption.Seconds(), .5)
	name := fmt.Sprintf("%d connected Deployments: ", size)
	addRate(name, connected.rate, .75)
	b.addUsage(name, connected.usage, bare.usage)
	return b.fleetAtRest(name)
}

// addUsage reports what each Deployment has cost, with Radial and without.
func (b *bench) addUsage(name string, connected, bare usage) {
	for _, program := range slices.Sorted(maps.Keys(connected.cpu)) {
		if used := connected.cpu[program]; used >= 1 {
			b.add(result{Name: name + "CPU time for each, " + program, Value: used, Unit: "ms",
				Baseline: bare.cpu[program], BaselineName: withoutRadial})
		}
	}
	b.add(result{Name: name + "Kubernetes requests for each", Value: connected.requests,
		Baseline: bare.requests, BaselineName: withoutRadial})
	b.add(result{Name: name + "writes of the controller for each", Value: connected.writes})
}

// fleetCost is the rate of a rollout, and its usage for each Deployment.
type fleetCost struct {
	rate float64
	usage
}

// rollOutFleet creates the Deployments on a new cluster.
func (b *bench) rollOutFleet(size int, connected bool) (cost fleetCost, err error) {
	w := workloads{namespace: "fleet", connected: connected}
	if w.cluster, err = b.freshCluster(); err == nil {
		err = w.prepare(b.ctx)
	}
	if err != nil {
		return cost, err
	}
	before, err := b.usage(w.cluster)
	if err != nil {
		return cost, err
	}
	took, err := w.rollOut(b.ctx, size)
	if err != nil {
		return cost, err
	}
	after, err := b.usage(w.cluster)
	return fleetCost{float64(size) / took.Seconds(), after.since(before, float64(size))}, err
}

// fleetAtRest reports the memory that adopting the Deployments took, and the writes that follow it.
func (b *bench) fleetAtRest(name string) error {
	const settle, steady = 2 * time.Second, 12 * time.Second
	cs, err := b.cluster()
	if err == nil {
		err = core.Sleep(b.ctx, settle)
	}
	if err != nil {
		return err
	}
	writes, err := b.writesDuring(cs, steady)
	if err != nil {
		return err
	}
	b.add(result{Name: name + "writes in the next " + steady.String(), Value: writes}.atMost(0))
	for _, program := range []string{"radial-controller", "radial-server"} {
		peak, err := b.memoryOf(program, "status", "VmHWM")
		if err != nil {
			return err
		}
		b.add(result{Name: name + "peak resident memory of " + program, Value: peak, Unit: "MB"})
	}
	return nil
}

// rotation measures the time from changing a password until 100 Deployments run only pods that have the new one.
func (b *bench) rotation() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	sides := []workloads{{cs, "plain", false}, {cs, "adopted", true}}
	for _, w := range sides {
		if _, err := w.createAll(b.ctx, rotationSize); err != nil {
			return err
		}
	}
	times := map[bool][]float64{}
	used := map[bool]usage{}
	for revision := 2; revision <= 4; revision++ {
		password := fmt.Sprintf("password-%d", revision)
		for _, w := range sides {
			before, err := b.usage(cs)
			if err != nil {
				return err
			}
			took, err := w.timeUntil(b.ctx, rotationSize, atRevision(revision), func() error { return w.rotate(b.ctx, password) })
			if err != nil {
				return err
			}
			after, err := b.usage(cs)
			if err != nil {
				return err
			}

			used[w.connected] = after.since(before, rotationSize)
			times[w.connected] = append(times[w.connected], took.Seconds())
			if err := w.checkPassword(b.ctx, password); err != nil {
				return err
			}
		}
	}
	with, bare := quantile(times[true], .5), quantile(times[false], .5)
	b.add(result{Name: fmt.Sprintf("rotated secret to new pods of %d Deployments, median", rotationSize), Value: with, Unit: "s",
		Baseline: bare, BaselineName: withoutRadial}.ratioAtMost(1.2))
	b.addUsage("Deployments of the last rotation: ", used[true], used[false])
	return nil
}

// rotate changes the Secret that the Recipe reads. Without Radial, it points every Deployment to a new Secret.
func (w workloads) rotate(ctx context.Context, password string) error {
	if w.connected {
		patch := fmt.Appendf(nil, `{"stringData":{"password":%q}}`, password)
		_, err := w.CoreV1().Secrets(w.namespace).Patch(ctx, database, types.MergePatchType, patch, metav1.PatchOptions{})
		return err
	}
	if err := w.createSecret(ctx, password, password); err != nil {
		return err
	}
	patch := fmt.Appendf(nil,
		`[{"op":"replace","path":"/spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/name","value":%q}]`, password)
	return parallel(rotationSize, workloadClients, func(i int) error {
		_, err := w.AppsV1().Deployments(w.namespace).Patch(ctx, workloadName(i), types.JSONPatchType, patch, metav1.PatchOptions{})
		return err
	})
}

// checkPassword returns an error unless each Deployment has a pod that reads the given password.
func (w workloads) checkPassword(ctx context.Context, password string) error {
	pods, err := w.CoreV1().Pods(w.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	current := map[string]bool{}
	for _, pod := range pods.Items {
		for _, e := range pod.Spec.Containers[0].Env {
			ref := e.ValueFrom.SecretKeyRef
			s, err := w.CoreV1().Secrets(w.namespace).Get(ctx, ref.Name, metav1.GetOptions{})
			if err != nil {
				return err
			}
			if string(s.Data[ref.Key]) == password {
				current[pod.Labels["app"]] = true
			}
		}
	}
	if len(current) != rotationSize {
		return fmt.Errorf("only %d Deployments in namespace %s have a pod with the new password", len(current), w.namespace)
	}
	return nil
}
