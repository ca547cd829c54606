// Package server is the HTTP surface of the control plane and puts its rooms
// together: one [Server] is a whole control plane in one process, for the
// program, for tests and for developer mode alike.
package server

import (
	"cmp"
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
	// of the audit stay; zero is the default of each.
	KeepOperations, KeepAudit time.Duration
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
	provider *resource.Provider
	// deployments answer for Microsoft.Resources/deployments.
	deployments *deployment.Service
	// projects answer for organizations, projects and services.
	projects *project.Service
	workers  *worker.Pool
	routes   armhttp.Routes[auth.Endpoint]
	requests *quota.Requests
	// stopping is closed when answers that are held must be given.
	stopping chan struct{}
	stopOnce sync.Once
}

// deps are the dependencies that the handlers of most topics share.
type deps struct {
	store    store.Store
	feed     *changefeed.Broker
	types    *manifest.Registry
	provider *resource.Provider
	log      *slog.Logger
	now      func() time.Time
	stopping <-chan struct{}
}

// New puts a control plane together over a store: it makes the local plane
// where it is missing and loads the registered types, which it follows until ctx
// ends.
func New(ctx context.Context, o Options) (*Server, error) {
	o.Log, o.Probes = cmp.Or(o.Log, slog.New(slog.DiscardHandler)), cmp.Or(o.Probes, &telemetry.Probes{})
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Types == nil {
		o.Types = manifest.NewRegistry(manifest.Builtin()...)
	}
	s := &Server{o: o, stopping: make(chan struct{}), requests: quota.NewRequests(o.MaxRequestsPerCaller)}
	if err := s.createServices(); err != nil {
		return nil, err
	}
	d := deps{store: o.Store, feed: o.Feed, types: o.Types, provider: s.provider, log: o.Log, now: o.Now, stopping: s.stopping}
	types := &catalog{deps: d, stored: map[string]string{}}
	cascades := &cascader{d, types, cmp.Or(o.Deadline, resource.DefaultDeadline)}
	scopes := &scopeAPI{d, cascades, s.deployments}
	if err := types.loadTypes(ctx); err != nil {
		return nil, err
	}
	if err := scopes.ensurePlane(ctx); err != nil {
		return nil, err
	}
	go types.followTypes(ctx)
	keeper := s.keepKeysets(ctx)
	s.workers = s.newWorkers(cascades)
	o.Probes.Ready("plane", s.answers)
	s.addRoutes(
		(&changeAPI{d, types, o.Metrics}).routes,
		scopes.routes,
		(&registrationAPI{o.Types, types, cascades}).routes,
		(&adminAPI{o.Store, keeper}).routes,
		(&operationAPI{d}).routes,
		s.projects.Routes,
		s.deployments.Routes,
		s.deployments.StackRoutes,
		(&resourceAPI{d, cascades, o.Recipes}).routes, // Its patterns fit every type, so it comes last.
	)
	return s, nil
}

// createServices creates the services of resources, projects and deployments.
func (s *Server) createServices() (err error) {
	o := s.o
	rules := application.New(o.Store, o.Types)
	kinds := rules.Kinds()
	maps.Copy(kinds, container.New(o.Store, o.Deployments.Base.Cluster).Kinds())
	maps.Copy(kinds, auth.Kinds())
	maps.Copy(kinds, project.Kinds(o.Store, o.Installation))
	if !o.Loopback {
		application.RefuseFiles(kinds)
	}
	templates, _ := o.Recipes.(resource.Templates)
	var authorship resource.AuthorshipFunc
	if o.Deployments.Confine != nil {
		authorship = o.Deployments.Confine.Record
	}
	s.provider = resource.New(resource.Options{
		Store: o.Store, Types: o.Types, Sealer: o.Sealer, Members: rules, Kinds: kinds, Now: o.Now, Deadline: o.Deadline,
		RecipeDeadline: o.RecipeDeadline,
		Ended:          o.Feed.Operation, RecipeMay: (&recipePolicy{o.Store, o.Types}).recipeMay, Templates: templates, Authorship: authorship,
	})
	s.projects, err = project.New(project.Options{
		Store: o.Store, Feed: o.Feed, Provider: s.provider, Installation: o.Installation, Log: o.Log, Now: o.Now, Stopping: s.stopping,
	})
	if err != nil {
		return err
	}
	var authorize func(context.Context, auth.Identity, auth.Act) error
	if o.Auth != nil {
		authorize = o.Auth.Allow
	}
	s.deployments = deployment.New(deployment.Options{
		Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Provider: s.provider, Resolver: o.Deployments.Resolver, Base: o.Deployments.Base,
		Link: o.Deployments.Link, Authorize: authorize, Deadline: o.Deadline, Log: o.Log, Now: o.Now,
		Workless: o.Workless, Confine: o.Deployments.Confine,
	})
	return nil
}

// newWorkers returns the worker pool, with a controller for each kind of operation.
func (s *Server) newWorkers(cascades *cascader) *worker.Pool {
	o := s.o
	controllers := worker.NewRegistry(resource.NewController(s.provider, o.Recipes, o.Log))
	controllers.Register(typeCascade, core.VerbDelete, cascades)
	s.projects.Register(controllers)
	controllers.Register(deployment.Type, core.VerbPut, s.deployments)
	controllers.Register(stack.Type, core.VerbPut, s.deployments)
	controllers.Register(stack.Type, core.VerbDelete, s.deployments)
	return worker.New(worker.Options{
		Queue: o.Store, Reader: o.Store, Controllers: controllers, Work: o.Feed.Work(), Worker: uuid.NewString(), Operation: o.Store.Operation,
		Canceled:    func(id string) (<-chan struct{}, func()) { return o.Feed.Alert(store.ChangeCancel, id) },
		Concurrency: o.Workers, Lease: o.Lease, Log: o.Log, Metrics: o.Metrics, Now: o.Now, Renew: o.Sealer.Renew,
	})
}

// Types are the types that this control plane knows.
func (s *Server) Types() *manifest.Registry { return s.o.Types }

// Work runs the workers until ctx ends and every controller has returned.
func (s *Server) Work(ctx context.Context) {
	var keeping sync.WaitGroup
	keeping.Go(func() {
		worker.Keep(ctx, worker.KeepOptions{
			Store: s.o.Store, Operations: s.o.KeepOperations, Audit: s.o.KeepAudit, Log: s.o.Log, Now: s.o.Now,
		})
	})
	keeping.Go(func() { s.deployments.Keep(ctx, 0) })
	keeping.Go(func() { s.projects.Follow(ctx) })
	s.workers.Run(ctx)
	keeping.Wait()
}

// Working reports what is wrong with the workers; see [worker.Pool.Working].
func (s *Server) Working() error { return s.workers.Working() }

// Stop makes held answers (long polls, change streams) end at once. Call it
// when the HTTP server begins to shut down.
func (s *Server) Stop() { s.stopOnce.Do(func() { close(s.stopping) }) }

// KeyOptions say how the data keysets are looked after; zero is the default of
// each field of [seal.KeeperOptions].
type KeyOptions struct {
	Beat   time.Duration
	MaxAge time.Duration
	Grace  time.Duration
	Rate   int
}

// keepKeysets begins this process's part in the care of the data keysets, which
// ends with ctx.
func (s *Server) keepKeysets(ctx context.Context) *seal.Keeper {
	changed, stop := s.o.Feed.Alert(store.ChangeKeysets, "")
	k := s.o.Keys
	keeper := seal.NewKeeper(seal.KeeperOptions{
		Store: s.o.Store, Sealer: s.o.Sealer, Changed: changed, Name: uuid.NewString(),
		Beat: k.Beat, MaxAge: k.MaxAge, Grace: k.Grace, Rate: k.Rate, Now: s.o.Now, Log: s.o.Log,
	})
	go func() {
		defer stop()
		keeper.Run(ctx)
	}()
	return keeper
}
