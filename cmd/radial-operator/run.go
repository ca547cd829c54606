package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/uuid"
	coordinationv1 "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/apitime"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/kube"
	"github.com/radial-project/radial/internal/services/operator"
)

// leaseName must match the lease name in the operator's RBAC role.
const leaseName = "radial-operator"

// run sets up the controllers and runs them until ctx is done.
func (c config) run(ctx context.Context, cfg *rest.Config, log *slog.Logger) error {
	// Timeouts start at API server timestamps, so they must use the API server's clock.
	clock := apitime.New(nil)
	cfg.Wrap(clock.Wrap)
	scheme := runtime.NewScheme()
	if err := operator.AddToScheme(scheme); err != nil {
		return err
	}
	lock, err := leaseLock(cfg, c)
	if err != nil {
		return err
	}
	mgr, err := ctrl.NewManager(cfg, manager.Options{
		Scheme: scheme, Cache: operator.CacheOptions(),
		Metrics: metricsserver.Options{BindAddress: c.MetricsListen}, HealthProbeBindAddress: c.HealthListen,
		LeaderElection: c.LeaderElect, LeaderElectionResourceLockInterface: lock, LeaderElectionReleaseOnCancel: true,
		GracefulShutdownTimeout: new(10 * time.Second),
	})
	if err != nil {
		return fmt.Errorf("cannot start: %w", err)
	}
	if err := operator.Setup(mgr, operator.Options{Settings: c.settings, Log: log, Now: clock.Now}); err != nil {
		return err
	}
	if err := addProbes(mgr, c.readyFile); err != nil {
		return err
	}
	log.Info("starting", "version", core.Version, "provider", c.settings.Provider, "account", c.settings.Account,
		"location", c.settings.Location, "settings", c.settings)
	if err := mgr.Start(ctx); err != nil {
		return fmt.Errorf("stopped: %w", err)
	}
	return nil
}

// leaseLock returns a leader election lock that records no events. client-go would create them in an API group
// that the operator cannot write to, and users do not need them.
func leaseLock(cfg *rest.Config, c config) (resourcelock.Interface, error) {
	if !c.LeaderElect {
		return nil, nil //nolint:nilnil // No lock is needed.
	}
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("get the host name for leader election: %w", err)
	}
	coordination, err := coordinationv1.NewForConfig(cfg)
	if err != nil {
		return nil, err
	}
	return &resourcelock.LeaseLock{
		LeaseMeta:  metav1.ObjectMeta{Name: leaseName, Namespace: c.namespace},
		Client:     coordination,
		LockConfig: resourcelock.ResourceLockConfig{Identity: host + "_" + string(uuid.NewUUID())},
	}, nil
}

// addProbes adds the health checks. healthz succeeds while the process runs, and readyz once the cache has
// synced, so a standby replica is also ready. Unless readyFile is empty, it is written then.
func addProbes(mgr manager.Manager, readyFile string) error {
	var ready atomic.Bool
	return errors.Join(
		mgr.Add(kube.EveryReplica(func(ctx context.Context) error {
			ready.Store(mgr.GetCache().WaitForCacheSync(ctx))
			if !ready.Load() || readyFile == "" {
				return nil
			}
			if err := atomicfile.Write(readyFile, []byte("ready\n"), 0o644); err != nil {
				return fmt.Errorf("cannot write --ready-file: %w", err)
			}
			return nil
		})),
		mgr.AddHealthzCheck("running", func(*http.Request) error { return nil }),
		mgr.AddReadyzCheck("cluster", func(*http.Request) error {
			if !ready.Load() {
				return errors.New("the cache has not synced yet")
			}
			return nil
		}),
	)
}
