// Package server is the HTTP surface of the control plane and puts its rooms
// together: one [Server] is a whole control plane in one process, for the
// program, for tests and for developer mode alike.
package server

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/confine"
	"github.com/radial-project/radial/internal/controlplane/container"
	"github.com/radial-project/radial/internal/controlplane/deployment"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/project"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
)

// APIVersion is the version of planes, resource groups and registrations.
const APIVersion = "2023-10-01-preview"

// heartbeat is how often a silent change stream says that it lives.
const heartbeat = 15 * time.Second

// Options of a Server. Store, Feed, Sealer and Recipes are required; Feed must
// be the store's listener.
type Options struct {
	Store  store.Store
	Feed   *changefeed.Broker
	Sealer *seal.Sealer
	// Recipes runs recipes. It is called by the workers only.
	Recipes resource.Recipes
	// Types are the registered types; nil is a registry of the built-in ones.
	// The server adds those that the store keeps.
	Types *manifest.Registry
	// Auth admits requests and decides for deployments. If it is nil, as in developer mode, everything is allowed.
	Auth *auth.Authorizer
	// ExtraRoutes are further routes by pattern. The patterns must not overlap.
	ExtraRoutes map[string]auth.Methods
	// Loopback is developer mode: Host and Origin of every request are checked,
	// since a page of some web site must not reach it through the browser,
	// and templates of recipes may be files of this machine.
	Loopback bool
	// HealthOnly answers nothing but health and version: the process is there
	// for its workers.
	HealthOnly bool
	// Workless says that Work is not run: other processes work on the operations
	// that this one accepts.
	Workless bool
	Log      *slog.Logger
	// Metrics counts; nil counts nothing.
	Metrics *telemetry.Metrics
	// Probes answer health and readiness; the server adds its own checks. nil
	// are those alone.
	Probes *telemetry.Probes
	Now    func() time.Time
	// Workers bounds the operations that run at a time, Lease is how long a
	// killed worker's operation waits; zero is the default of each.
	Workers int
	Lease   time.Duration
	// Deadline of operations; zero is 24 hours.
	Deadline time.Duration
	// RecipeDeadline of one run of a recipe; zero is 12 hours.
	RecipeDeadline time.Duration
	// KeepOperations and KeepAudit are how long operations that ended and records
	// of the audit stay, Expire and Sweep how often is looked; zero is the default
	// of each.
	KeepOperations, KeepAudit time.Duration
	Expire, Sweep             time.Duration
	// MaxRequestsPerCaller is the limit of [quota.NewRequests]; zero is no limit.
	MaxRequestsPerCaller int
	// Keys say how the data keysets are looked after.
	Keys KeyOptions
	// Deployments say what deployments of templates are run with.
	Deployments DeploymentOptions
	// Installation is what organizations, projects and services need; nil has
	// none of them.
	Installation *project.Installation
}

// DeploymentOptions are those of package deployment that the program has.
type DeploymentOptions struct {
	// Resolver finds the targets of extensions; nil refuses their resources.
	Resolver extension.Resolver
	// Base is where resources go whose import names no scope.
	Base extension.Scope
	// Link fetches linked templates; nil refuses them.
	Link func(ctx context.Context, l template.Link) ([]byte, error)
	// Confine limits what callers do in clusters; nil is developer mode.
	Confine *confine.Policy
}

// Server is a control plane. It implements [http.Handler]; Work runs its
// workers.
type Server struct {
	o        Options
	types    *manifest.Registry
	provider *resource.Provider
	// deployments answer for Microsoft.Resources/deployments.
	deployments *deployment.Service
	// projects answer for organizations, projects and services.
	projects *project.Service
	workers  *worker.Pool
	routes   armhttp.Routes[auth.Endpoint]
	requests *quota.Requests
	keeper   *seal.Keeper
	// registering serialises changes of registered types. typesRaw are the
	// manifests that are registered here, as stored, by namespace in lower case;
	// typesSeq is the change up to which they are.
	registering sync.Mutex
	typesRaw    map[string]string
	typesSeq    int64
	// stopping is closed when answers that are held must be given.
	stopping chan struct{}
	stopOnce sync.Once
}

// New puts a control plane together over a store: it makes the local plane
// where it is missing and loads the registered types, which it follows until ctx
// ends.
func New(ctx context.Context, o Options) (*Server, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Types == nil {
		o.Types = manifest.NewRegistry(manifest.Builtin()...)
	}
	if o.Probes == nil {
		o.Probes = &telemetry.Probes{}
	}
	s := &Server{o: o, types: o.Types, stopping: make(chan struct{}), typesRaw: map[string]string{}}
	s.requests = quota.NewRequests(o.MaxRequestsPerCaller)
	if err := s.loadTypes(ctx); err != nil {
		return nil, err
	}
	if err := s.ensurePlane(ctx); err != nil {
		return nil, err
	}
	var err error
	s.projects, err = project.New(project.Options{Store: o.Store, Feed: o.Feed, Installation: o.Installation, Log: o.Log, Now: o.Now, Stopping: s.stopping})
	if err != nil {
		return nil, err
	}
	rules := application.New(o.Store, s.types)
	kinds := rules.Kinds()
	maps.Copy(kinds, container.New(o.Store, o.Deployments.Base.Cluster).Kinds())
	maps.Copy(kinds, auth.Kinds())
	maps.Copy(kinds, s.projects.Kinds())
	if !o.Loopback {
		application.RefuseFiles(kinds)
	}
	templates, _ := o.Recipes.(resource.Templates)
	var authorship resource.AuthorshipFunc
	if o.Deployments.Confine != nil {
		authorship = o.Deployments.Confine.Record
	}
	s.provider = resource.New(resource.Options{
		Store: o.Store, Types: s.types, Sealer: o.Sealer, Members: rules, Kinds: kinds, Now: o.Now, Deadline: o.Deadline, RecipeDeadline: o.RecipeDeadline,
		Ended: o.Feed.Operation, RecipeMay: s.recipeMay, Templates: templates, Authorship: authorship,
	})
	s.projects.Use(s.provider)
	var authorize func(context.Context, auth.Identity, auth.Act) error
	if o.Auth != nil {
		authorize = o.Auth.Allow
	}
	s.deployments = deployment.New(deployment.Options{
		Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Provider: s.provider, Resolver: o.Deployments.Resolver, Base: o.Deployments.Base,
		Link: o.Deployments.Link, Authorize: authorize, Deadline: o.Deadline, Log: o.Log, Now: o.Now,
		Workless: o.Workless, Confine: o.Deployments.Confine,
	})
	controllers := worker.NewRegistry(resource.NewController(s.provider, o.Recipes, o.Log))
	controllers.Register(typeCascade, core.VerbDelete, worker.ControllerFunc(s.cascade))
	s.projects.Register(controllers)
	controllers.Register(deployment.Type, core.VerbPut, s.deployments)
	controllers.Register(stack.Type, core.VerbPut, s.deployments.Stacks())
	controllers.Register(stack.Type, core.VerbDelete, s.deployments.Stacks())
	s.workers = worker.New(worker.Options{
		Queue: o.Store, Reader: o.Store, Controllers: controllers, Work: o.Feed.Work(), Worker: uuid.NewString(), Operation: o.Store.Operation,
		Canceled:    func(id string) (<-chan struct{}, func()) { return o.Feed.Alert(store.ChangeCancel, id) },
		Concurrency: o.Workers, Lease: o.Lease, Log: o.Log, Metrics: o.Metrics, Now: o.Now, Renew: o.Sealer.Renew,
	})
	o.Probes.Ready("plane", s.answers)
	s.addRoutes()
	go s.followTypes(ctx)
	s.keepKeysets(ctx)
	return s, nil
}

// Types are the types that this control plane knows.
func (s *Server) Types() *manifest.Registry { return s.types }

// Work runs the workers until ctx ends and every controller has returned.
func (s *Server) Work(ctx context.Context) {
	var keeping sync.WaitGroup
	keeping.Go(func() {
		worker.Keep(ctx, worker.KeepOptions{
			Store: s.o.Store, Operations: s.o.KeepOperations, Audit: s.o.KeepAudit, Expire: s.o.Expire, Sweep: s.o.Sweep, Log: s.o.Log, Now: s.o.Now,
		})
	})
	keeping.Go(func() { s.deployments.Keep(ctx, s.o.Sweep) })
	keeping.Go(func() { s.projects.Follow(ctx) })
	s.workers.Run(ctx)
	keeping.Wait()
}

// Working reports what is wrong with the workers; see [worker.Pool.Working].
func (s *Server) Working() error { return s.workers.Working() }

// Stop makes held answers (long polls, change streams) end at once. Call it
// when the HTTP server begins to shut down.
func (s *Server) Stop() { s.stopOnce.Do(func() { close(s.stopping) }) }
