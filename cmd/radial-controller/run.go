package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	kubeconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/adoption"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/controllers/recipe"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/loopback"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/platform/unsupported"
)

// run sets up the controllers and runs them until ctx is canceled.
func (c config) run(ctx context.Context, cfg *rest.Config, log *slog.Logger) error {
	flushTraces, err := telemetry.SetupTracing(ctx, "radial-controller", log)
	if err != nil {
		return err
	}
	defer flushOnExit(ctx, flushTraces, log)
	if c.uninstall || c.removeDeny || c.restore {
		return cleanUp(ctx, cfg, c, log)
	}
	mgr, err := newManager(cfg, c)
	if err == nil {
		err = refuseRadius(ctx, mgr)
	}
	if err != nil {
		return fmt.Errorf("cannot start: %w", err)
	}
	server, err := c.connect(mgr, log)
	if err != nil {
		return err
	}
	waker, recipeProbe, deploymentProbe := pairing.NewWaker(server, log), pairing.NewWorkerProbe(), pairing.NewWorkerProbe()
	waker.Bookmarks = &pairing.Bookmarks{Writer: mgr.GetClient(), Reader: mgr.GetAPIReader(), Namespace: c.namespace}
	if err := mgr.Add(waker); err != nil {
		return err
	}
	removed := &pairing.RemovedRecipes{Writer: mgr.GetClient(), Reader: mgr.GetAPIReader(), Namespace: c.namespace}
	deployments := &adoption.Reconciler{
		Client: mgr.GetClient(), Reader: mgr.GetAPIReader(), API: server, Waker: waker, WorkerProbe: deploymentProbe, Removed: removed,
		Runner: &pairing.Runner{
			API: server, OwnerGone: recipe.OwnerGone(mgr.GetAPIReader(), c.cluster), OwnerManager: recipe.OwnerManager(mgr.GetAPIReader()), Log: log,
		},
		Events: mgr.GetEventRecorder(adoption.FieldManager), Log: log, Cluster: c.cluster, Namespace: c.namespace,
	}
	if err := recipe.Setup(mgr, recipe.Options{
		Cluster: c.cluster, Server: server, Waker: waker, WorkerProbe: recipeProbe, Log: log, OutdatedWorkload: deployments.OutdatedWorkload,
		Removed: removed, UsersOf: deployments.UsersOf, HelmHistories: &deployments.HelmHistories,
	}); err != nil {
		return fmt.Errorf("cannot set up the Recipe controller: %w", err)
	}
	if err := deployments.Setup(ctx, mgr); err != nil {
		return fmt.Errorf("cannot set up the Deployment controller: %w", err)
	}
	err = errors.Join(c.addTemplates(mgr, server, waker, log), addUnsupportedReporter(mgr, log), c.addAgent(mgr, server, log))
	if err != nil {
		return err
	}
	ready := readiness{elected: mgr.Elected(), standby: c.LeaderElect, recipes: recipeProbe.Started(), deployments: deploymentProbe.Started(),
		firstConnected: waker.FirstConnected(), connected: waker.Connected}
	if err := ready.register(mgr, c.readyFile, log); err != nil {
		return err
	}
	log.Info("starting", "version", core.Version, "cluster", c.cluster, "server", c.server)
	if err := c.runManager(ctx, mgr, log); err != nil {
		return fmt.Errorf("stopped: %w", err)
	}
	return nil
}

func newManager(cfg *rest.Config, c config) (manager.Manager, error) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{appsv1.AddToScheme, batchv1.AddToScheme, corev1.AddToScheme, radapp.AddToScheme} {
		if err := add(scheme); err != nil {
			return nil, err
		}
	}

	// The API server is nearby, and would compress each event of the cache's watches separately.
	cfg = rest.CopyConfig(cfg)
	cfg.DisableCompression = true
	return ctrl.NewManager(cfg, manager.Options{
		Scheme: scheme,
		// Only Radial's own kinds and workloads are meant to be cached. The client reads the other kinds directly from
		// the API server.
		Cache: cache.Options{
			DefaultTransform: cache.TransformStripManagedFields(),
			ByObject:         adoption.CacheOptions(),
		},
		Client: kube.Options{Cache: &kube.CacheOptions{DisableFor: []kube.Object{
			&corev1.Secret{}, &corev1.ConfigMap{}, &corev1.Pod{}, &corev1.Namespace{}, &appsv1.ReplicaSet{},
		}}},
		Metrics:                       metricsOptions(c),
		HealthProbeBindAddress:        c.HealthListen,
		LeaderElection:                c.LeaderElect,
		LeaderElectionID:              leaseName,
		LeaderElectionNamespace:       c.namespace,
		LeaderElectionReleaseOnCancel: true,
		GracefulShutdownTimeout:       ptr.To(10 * time.Second),
		// Tests run several managers in one process.
		Controller: kubeconfig.Controller{SkipNameValidation: ptr.To(true)},
	})
}

// metricsOptions configures the metrics listener. A controller without a token
// runs in developer mode, where web pages must not read its metrics.
func metricsOptions(c config) metricsserver.Options {
	o := metricsserver.Options{BindAddress: c.MetricsListen}
	if c.serverToken == "" && c.joinSecret == "" {
		o.FilterProvider = func(*rest.Config, *http.Client) (metricsserver.Filter, error) {
			return func(_ logr.Logger, h http.Handler) (http.Handler, error) {
				return loopback.Guard(c.MetricsListen, h), nil
			}, nil
		}
	}
	return o
}

// addUnsupportedReporter has the leader record events on annotated objects of kinds that it does not adopt.
func addUnsupportedReporter(mgr manager.Manager, log *slog.Logger) error {
	client, err := metadata.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return err
	}
	return mgr.Add(&unsupported.Reporter{Client: client, Events: mgr.GetEventRecorder(adoption.FieldManager), Log: log})
}

// flushOnExit sends the remaining traces, also after ctx is done.
func flushOnExit(ctx context.Context, flush func(context.Context) error, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	if err := flush(ctx); err != nil {
		log.Warn("cannot flush traces", "error", err.Error())
	}
}
