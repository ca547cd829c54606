package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"

	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/kube"
)

// readiness implements /readyz and --ready-file. The leader is ready when its caches have synced, its workers
// are running and the change stream is connected. A standby replica is ready when its caches have synced.
type readiness struct {
	// synced is closed when the Recipe and Deployment caches have synced.
	synced <-chan struct{}
	// elected is closed when the process becomes the leader, or at startup without leader election.
	elected <-chan struct{}
	// standby allows the process to be ready without being the leader.
	standby bool
	// recipes and deployments are closed when the workers of each controller have started.
	recipes, deployments <-chan struct{}
	// firstConnected is closed when the change stream first connects. connected returns its current state and
	// last error.
	firstConnected <-chan struct{}
	connected      func() (bool, error)
}

// register adds the probes to the manager. Unless path is empty, it also adds a runnable that writes the ready
// file.
func (r readiness) register(mgr manager.Manager, path string, log *slog.Logger) error {
	if err := mgr.AddHealthzCheck("ping", healthz.Ping); err != nil {
		return err
	}
	synced := make(chan struct{})
	r.synced = synced
	err := mgr.Add(kube.EveryReplica(func(ctx context.Context) error {
		if mgr.GetCache().WaitForCacheSync(ctx) {
			close(synced)
		}
		return nil
	}))
	if err != nil {
		return err
	}
	if path != "" {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // An earlier run may have left the file.
			return fmt.Errorf("cannot use --ready-file: %w", err)
		}
		if err := mgr.Add(kube.EveryReplica(func(ctx context.Context) error { return r.writeReadyFile(ctx, path) })); err != nil {
			return err
		}
	}
	return mgr.AddReadyzCheck("serving", logFailures(r.check, log))
}

// logFailures logs why a check fails whenever the reason changes, because controller-runtime omits the reason.
func logFailures(check func() error, log *slog.Logger) healthz.Checker {
	var last atomic.Value
	return func(*http.Request) error {
		err := check()
		if reason := fmt.Sprint(err); last.Swap(reason) != reason && err != nil {
			log.Warn("not ready", "reason", reason)
		}
		return err
	}
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// check returns the reason why the process is not ready, or nil if it is.
func (r readiness) check() error {
	switch {
	case !closed(r.synced):
		return errors.New("the Recipe and Deployment caches have not synced yet")
	case !closed(r.elected) && r.standby:
		return nil
	case !closed(r.recipes):
		return errors.New("the workers for Recipes have not started yet")
	case !closed(r.deployments):
		return errors.New("the workers for Deployments have not started yet")
	}
	if up, reason := r.connected(); !up {
		return fmt.Errorf("cannot watch the control plane for changes: %v", reason)
	}
	return nil
}

// writeReadyFile waits until the process is ready for the first time and then writes the file.
func (r readiness) writeReadyFile(ctx context.Context, path string) error {
	await := []<-chan struct{}{r.synced}
	if !r.standby {
		await = append(await, r.recipes, r.deployments, r.firstConnected)
	}
	for _, c := range await {
		select {
		case <-c:
		case <-ctx.Done():
			return nil
		}
	}
	if err := atomicfile.Write(path, []byte("ready\n"), 0o644); err != nil {
		return fmt.Errorf("cannot write --ready-file: %w", err)
	}
	return nil
}
