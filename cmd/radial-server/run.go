package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/uuid"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/auth/gateway"
	"github.com/radial-project/radial/internal/controlplane/access/relay"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/view/observe"
	"github.com/radial-project/radial/internal/core"
	extensions "github.com/radial-project/radial/internal/engine/extension/registry"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/librarylog"
	"github.com/radial-project/radial/internal/platform/memory"
	"github.com/radial-project/radial/internal/platform/sandbox"
	"github.com/radial-project/radial/internal/platform/serving"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/services/project"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/address"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
)

// components are the parts of a running server, in the order in which they are opened.
type components struct {
	c            options
	log          *slog.Logger
	installation *project.Installation
	listener     net.Listener
	monitoring   *monitoring
	gatewayDeps  gateway.Deps
	startup      startup
	feed         *changefeed.Broker
	store        store.Store
	now          func() time.Time
	sealer       *seal.Sealer
	types        *manifest.Registry
	// gateway and authorizer are nil in developer mode.
	gateway    *gateway.Gateway
	authorizer *auth.Authorizer
	server     *server.Server
	// calls and watches are shared by all connections to registered clusters.
	calls   relay.Shares
	watches relay.Watches

	// cleanups run in reverse order on exit and add their errors to closeErrors.
	cleanups    []func()
	closeErrors error
}

// run serves until ctx is done and then waits for in-flight work to stop.
func run(ctx context.Context, c options, log *slog.Logger) (err error) {
	task.SetLog(log)
	share.SetOwnCluster(c.cluster)
	p := &components{c: c, log: log, feed: changefeed.New(), types: manifest.NewRegistry(manifest.Builtin()...)}
	if p.installation, err = loadInstallation(c); err != nil {
		return err
	}
	if p.installation != nil {
		log.Info("services are enabled", "settings", p.installation.Settings)
	}
	if p.installation != nil && p.installation.Settings.HasProvider() {
		p.c.cloud = p.installation.Settings
	}
	ctrllog.SetLogger(logr.FromSlogHandler(librarylog.Handler(log)))
	for _, step := range []func(context.Context) error{p.listen, p.retainVolumes, p.openStore, p.openGateway, p.openServer, p.serve} {
		if err = step(ctx); err != nil {
			break
		}
	}
	for _, cleanup := range slices.Backward(p.cleanups) {
		cleanup()
	}
	return errors.Join(err, p.closeErrors)
}

func (p *components) onExit(cleanup func()) { p.cleanups = append(p.cleanups, cleanup) }

// listen binds the addresses and serves the probes. It comes first, so that a port in use is reported before
// anything is created.
func (p *components) listen(ctx context.Context) (err error) {
	if p.listener, err = net.Listen("tcp", p.c.listen); err != nil {
		return fmt.Errorf("cannot listen on %s (%w): choose another address with --listen", p.c.listen, err)
	}
	p.onExit(func() { _ = p.listener.Close() })
	if p.monitoring, err = newMonitoring(ctx, p.c, p.log); err != nil {
		return err
	}
	p.onExit(p.monitoring.close)
	if p.gatewayDeps, err = prepareGateway(ctx, p.c, p.log); err != nil {
		return err
	}
	p.startup = newStartup(p.monitoring.probes, p.c.developerMode, p.log)
	p.onExit(p.monitoring.serve(p.gatewayDeps.Certificates))
	return nil
}

// openStore opens the store and its encryption keys.
func (p *components) openStore(ctx context.Context) error {
	key, err := p.c.key.open(ctx, p.c.kubeconfig)
	if err != nil {
		return err
	}
	key = p.c.key.withFormerFile(ctx, key, p.log)

	metrics := p.monitoring.metrics
	opened, err := awaitStore(ctx, p.startup, func() (store.Store, error) {
		if err := p.prepareUpgrade(ctx, key); err != nil {
			return nil, err
		}
		return p.c.storeAddress.Open(ctx,
			address.Options{Listener: p.feed.Publish, Hint: p.feed.Hint, Committed: metrics.ObserveCommit, Lease: p.c.lease, Log: p.log})
	})
	if err != nil {
		return err
	}
	observed := observe.NewStore(opened, metrics, uuid.NewString())
	p.store, p.now, p.c.storeLock = observed, store.ClockOf(opened), address.LockOf(opened)
	p.onExit(func() { p.closeErrors = errors.Join(p.closeErrors, observed.Close()) })
	metrics.Register(observe.NewCollector(observed))
	p.monitoring.probes.AddReadiness("store", observed.Writable)
	if p.sealer, err = awaitStore(ctx, p.startup, func() (*seal.Sealer, error) { return seal.Open(ctx, observed, key) }); err != nil {
		return err
	}
	p.sealer.SetObserver(metrics.CountSeal)
	return nil
}

// openGateway sets up authentication, roles and the audit log.
func (p *components) openGateway(ctx context.Context) (err error) {
	if p.c.developerMode {
		return nil
	}
	deps := p.gatewayDeps
	deps.Store, deps.Feed, deps.Canonical = p.store, p.feed, p.types.Canonical
	if p.gateway, err = p.c.gateway.Open(ctx, deps); err != nil {
		return err
	}
	p.onExit(func() {
		ctx, cancel := context.WithTimeout(context.Background(), p.c.shutdownTimeout)
		defer cancel()
		p.closeErrors = errors.Join(p.closeErrors, p.gateway.Close(ctx))
	})
	p.monitoring.metrics.Register(p.gateway.Audit())
	p.authorizer = p.gateway.Authorizer()
	return nil
}

// openServer sets up extensions, recipes and the control plane.
func (p *components) openServer(ctx context.Context) error {
	c, metrics := p.c, p.monitoring.metrics
	clusters, err := newTargetResolver(c, p.store)
	if err != nil {
		return err
	}
	clusters.Registered = p.connectRegistered
	registry, err := c.extensions.Open(extensions.Options{Base: clusters, Log: p.log})
	if err != nil {
		return err
	}
	p.onExit(func() { registry.Close() })
	limited := c.limits.wrapStore(ctx, p.store, c.developerMode, p.log)
	p.onExit(limited.Stop)
	resolver := observe.Resolver(registry, metrics)
	fetcher := templateFetcher(c, p.types, bundled.NewTemplates(p.store, p.feed, p.sealer, p.now))
	policy, credentials := newConfinePolicy(c, p.store, p.authorizer), p.newCredentials(limited)
	o := server.Options{
		Store: limited, Feed: p.feed, Sealer: p.sealer, Types: p.types, Now: p.now,
		Auth: p.authorizer, Loopback: c.developerMode, ExtraRoutes: extraRoutes(c), MaxRequestsPerCaller: int(c.limits.requests),
		Recipes:     newRecipeEngine(c, p.store, p.types, fetcher, resolver, policy, credentials, p.sealer, metrics),
		Deployments: deploymentOptions(c, fetcher, resolver, policy),
		HealthOnly:  !c.api, NoWorkers: !c.workers, Metrics: metrics, Probes: p.monitoring.probes,
		Log: p.log, Workers: c.maxOperations, Lease: c.lease, Deadline: c.deadline, Keys: c.key.rotationOptions(),
		Installation: p.installation, RecipeDeadline: c.recipeDeadline, OperationRetention: c.operationRetention,
		StoreAddress: c.storeAddress.Absolute(), StoreMark: c.storeMark, KeepDataOff: !c.keepData, MemberChart: c.memberChart,
		AuditRetention: c.auditRetention, NoFastTakeover: !c.fastTakeover, SandboxMissing: c.checkSandbox(p.log, sandbox.Check()),
	}
	o.Credentials, o.Deployments.Clouds, o.RecoveryWindow = credentials, credentials.ForCaller, c.recoveryWindow
	if generated, ok := p.gatewayDeps.Certificates.(*serving.SelfSigned); ok {
		o.CABundle = generated.Bundle
	}
	o.Defaults = defaultsOptions(c)
	p.server, err = awaitStore(ctx, p.startup, func() (*server.Server, error) { return server.New(ctx, o) })
	return err
}

// serve runs the API and the workers until ctx is done, and shuts them down in that order.
func (p *components) serve(ctx context.Context) error {
	var running task.Group
	defer running.Wait()
	work, stopWork := context.WithCancel(context.WithoutCancel(ctx))
	defer stopWork()
	web := p.httpServer()
	defer web.Close()

	p.startup.report(nil)
	if p.c.api {
		p.monitoring.metrics.SetServingAPI()
	}
	url, served := "http://"+p.listener.Addr().String(), make(chan error, 1)
	if p.gateway == nil {
		running.Essential(func() { served <- web.Serve(p.listener) })
	} else {
		url, web.TLSConfig = "https://"+p.listener.Addr().String(), serving.Config(p.gatewayDeps.Certificates)
		running.Essential(func() { served <- web.ServeTLS(p.listener, "", "") })
		running.Essential(func() { p.gateway.Run(work) })
	}
	if p.c.workers {
		running.Essential(func() { p.server.Work(work) })
		<-p.server.WorkersStarted() // Otherwise a probe could fail after the server has reported that it is ready.
		p.monitoring.probes.AddLiveness("workers", func(context.Context) error { return p.server.CheckWorkers() })
	}
	memory.LimitGrowth()
	running.Essential(func() { memory.ReleaseWhenIdle(work) })
	if p.c.readyFile != "" {
		if err := atomicfile.Write(p.c.readyFile, []byte(url+"\n"), 0o644); err != nil {
			return fmt.Errorf("cannot write --ready-file: %w", err)
		}
		p.onExit(func() { _ = os.Remove(p.c.readyFile) })
	}
	p.log.Info("radial-server is ready", "url", url, "version", core.Version, "store", p.c.storeAddress.String(),
		"api", p.c.api, "workers", p.c.workers, "cluster", p.c.cluster)

	select {
	case err := <-served:
		return fmt.Errorf("the HTTP server failed: %w", err)
	case <-ctx.Done():
	}
	p.log.Info("shutting down", "timeout", p.c.shutdownTimeout)
	p.server.Stop() // Long polls and streams return, so that their clients reconnect to another process.
	stopping, cancel := context.WithTimeout(context.Background(), p.c.shutdownTimeout)
	defer cancel()
	_ = web.Shutdown(stopping) // After the timeout, Close drops the remaining connections.
	return nil
}

func (p *components) httpServer() *http.Server {
	return &http.Server{
		Handler: telemetry.Handler(p.monitoring.metrics, p.server),
		// ReadTimeout also covers bodies that no handler reads. There is no WriteTimeout, because long polls
		// and streams are long-lived; package armhttp sets a deadline per response.
		ReadTimeout:       armhttp.BodyTimeout,
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          slog.NewLogLogger(p.log.Handler(), slog.LevelDebug),
	}
}
