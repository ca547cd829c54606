// Package server assembles the control plane from its features, and passes each request to the route of one. A [Server] is a
// complete control plane in one process, used in production, in developer mode and in tests.
package server

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/access/credential"
	"github.com/radial-project/radial/internal/controlplane/change/cascade"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/drift"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/model/evaluator"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/backupmonitor"
	"github.com/radial-project/radial/internal/controlplane/protection/pause"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery"
	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/controlplane/provisioning/constraint"
	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/controlplane/routes/resourcetype"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/server/migration"
	"github.com/radial-project/radial/internal/services/project"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
)

// maxPreviews limits the recipes that one process previews at a time.
const maxPreviews = 32

// Options configures a Server. Store, Feed, Sealer and Recipes are required, and Feed must be the store's
// listener.
type Options struct {
	Store  store.Store
	Feed   *changefeed.Broker
	Sealer *seal.Sealer
	// Recipes runs recipes, which only the workers do, and speaks for their drivers.
	Recipes provision.Recipes
	// Types is the type registry, to which the server adds the stored manifests. It defaults to the built-in
	// types.
	Types *manifest.Registry
	// Auth authorizes requests and the actions of deployments. If it is nil, as in developer mode, everything
	// is allowed.
	Auth *auth.Authorizer
	// CABundle returns the CAs of the server's generated certificates, for member clusters. It may be nil.
	CABundle func() []byte
	// MemberChart is the published chart that member clusters install, with its version as the tag. It may be empty.
	MemberChart string
	// ExtraRoutes are additional routes, keyed by pattern. The patterns must not overlap.
	ExtraRoutes map[string]auth.Methods
	// Loopback enables developer mode. The Host and Origin headers of every request are checked, so that
	// websites cannot reach the server through the browser, and recipe templates may be local files.
	Loopback bool
	// HealthOnly limits the API to health, version and ExtraRoutes, for a process that only runs workers.
	HealthOnly bool
	// SandboxMissing tells clients that this process refuses the programs of recipes, because its system has no sandbox.
	SandboxMissing bool
	// NoWorkers indicates that Work will not be called: other processes run the operations that this one
	// accepts.
	NoWorkers bool
	Log       *slog.Logger
	// Metrics records metrics. It may be nil.
	Metrics *telemetry.Metrics
	// Probes holds the health and readiness checks, to which the server adds its own. It may be nil.
	Probes *telemetry.Probes
	Now    func() time.Time
	// Workers limits the number of concurrent operations. Lease is how long the operation of a dead worker
	// waits before another worker takes it over. Zero selects the default.
	Workers int
	Lease   time.Duration
	// NoFastTakeover lets the leases of this process last their full time after its session in the store has ended.
	NoFastTakeover bool
	// Deadline is the time limit of an operation. It defaults to 24 hours.
	Deadline time.Duration
	// RecipeDeadline is the time limit of one recipe run. It defaults to 12 hours.
	RecipeDeadline time.Duration
	// OperationRetention and AuditRetention are how long finished operations and audit records are retained.
	// Zero selects the default.
	OperationRetention, AuditRetention time.Duration
	// RecoveryWindow is that of the environments that set none. Nil selects the default, and zero means off.
	RecoveryWindow *time.Duration
	// KeepDataOff is [application.Rules].KeepDataOff.
	KeepDataOff bool
	// StoreAddress identifies the backups of a server that has no cluster. It contains no password.
	StoreAddress string
	// StoreMark is [pause.Options].Mark.
	StoreMark string
	// Defaults gives a new installation the default environment. If it is nil, a new store stays empty.
	Defaults *DefaultsOptions
	// MaxRequestsPerCaller is the limit passed to [quota.NewRequests]. Zero means no limit.
	MaxRequestsPerCaller int
	// Keys configures the rotation of data keysets.
	Keys KeyOptions
	// Deployments configures template deployments.
	Deployments DeploymentOptions
	// Credentials serves the credentials for clouds. The default stores them, and has no issuer of tokens.
	Credentials *credential.Service
	// Clouds has the identities of environments with which the deleted data of stacks is destroyed. It defaults to Credentials.
	Clouds cloudauth.Broker
	// Installation configures organizations, projects and services. If it is nil, they are disabled.
	Installation *project.Installation
}

// DeploymentOptions holds the options of package deployment that the caller supplies.
type DeploymentOptions struct {
	// Resolver resolves the Targets of extensions. If it is nil, extension resources are rejected.
	Resolver extension.Resolver
	// Base is the default scope for resources whose import specifies none.
	Base extension.Scope
	// Link fetches linked templates. If it is nil, they are rejected.
	Link func(ctx context.Context, l template.Link) ([]byte, error)
	// Confine limits what callers may do in clusters. It is nil in developer mode.
	Confine *confine.Policy
	// Clouds returns the cloud identities that a caller may use in a deployment or a stack. The caller is nil in developer
	// mode. If Clouds is nil, there are none.
	Clouds func(caller *auth.Identity) cloudauth.Source
	// WhatIf bounds the previews of recipes in one what-if. Zero selects the defaults.
	WhatIf preview.Limits
}

// Server is a control plane. It implements [http.Handler]; Work runs its
// workers.
type Server struct {
	o Options
	// store is the store of the options, with writes that pass their operations to free workers.
	store    *worker.Handover
	provider *resource.Provider
	// resources runs the operations of the provider's resources.
	resources *provision.Controller
	// rules is shared by the provider and its drafts, so that each rule is compiled once.
	rules *evaluator.Evaluator
	// deployments serves Microsoft.Resources/deployments.
	deployments *deployment.Service
	// plans admits the changes that have a plan or need one.
	plans *plan.Service
	// projects serves organizations, projects and services.
	projects *project.Service
	// topology is the source of health. It serves the streams and decides who may inspect its nodes.
	topology *topology.Hub
	drift    *drift.Service
	cascades *cascade.Service
	recovery *recovery.Service
	backups  *backupmonitor.Service
	pause    *pause.Service
	workers  *worker.Pool
	routes   armhttp.Routes[auth.Endpoint]
	requests *quota.Requests
	// memory is shared by the budgets of all requests. It is nil if requests are not limited.
	memory *budget.Memory
	// previews limits the recipes that are being previewed.
	previews *share.Pool
	// stopping is closed to make long polls and streams return.
	stopping chan struct{}
	stopOnce sync.Once
}

// New creates a control plane on top of a store. It migrates the store, creates the local plane if necessary, loads the
// registered types and keeps them up to date until ctx is done.
func New(ctx context.Context, o Options) (*Server, error) {
	o.Log, o.Probes = cmp.Or(o.Log, slog.New(slog.DiscardHandler)), cmp.Or(o.Probes, &telemetry.Probes{})
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.RecoveryWindow == nil {
		o.RecoveryWindow = new(recoverywindow.Default)
	}
	if o.Types == nil {
		o.Types = manifest.NewRegistry(manifest.Builtin()...)
	}
	s := &Server{o: o, store: worker.NewHandover(o.Store), stopping: make(chan struct{}), requests: quota.NewRequests(o.MaxRequestsPerCaller)}
	s.rules = evaluator.New()
	s.pause = s.newPause()
	s.store.CheckPause = s.pause.Check
	if s.previews = share.NewPool("previews of recipes", maxPreviews); o.MaxRequestsPerCaller > 0 {
		s.memory = budget.NewMemory()
	}
	if err := s.createServices(); err != nil {
		return nil, err
	}

	if err := s.migrate(ctx); err != nil {
		return nil, err
	}

	manifests, err := s.loadTypes(ctx)
	if err != nil {
		return nil, err
	}
	s.cascades = &cascade.Service{
		Store: s.store, Types: o.Types, Provider: s.provider, Plans: s.plans, Deployments: s.deployments, WhatIf: s.whatIf(),
		Unregister: manifests.Unregister, Now: o.Now,
	}

	resources := s.resourceAPI(manifests)
	if err := s.initializeStore(ctx, resources); err != nil {
		return nil, err
	}

	s.pause.Start(ctx)
	new(task.Group).Supervise(ctx, manifests.Watch)
	rotator := s.startKeyRotator(ctx)
	s.workers = s.newWorkers()
	o.Probes.AddReadiness("plane", s.checkStore)
	s.addRoutes(s.featureRoutes(resources, manifests, rotator)...)
	return s, nil
}

// migrate brings the store to this release's data version.
func (s *Server) migrate(ctx context.Context) error {
	return migration.Run(ctx, migration.Options{
		Store: s.o.Store, Provider: s.provider, Deployments: s.deployments, Resources: s.resources, Now: s.o.Now, Log: s.o.Log,
		LoadTypes: func(ctx context.Context) error {
			_, err := s.loadTypes(ctx)
			return err
		},
	})
}

func (s *Server) loadTypes(ctx context.Context) (*resourcetype.Manifests, error) {
	return resourcetype.Load(ctx, resourcetype.Options{
		Store: s.store, Feed: s.o.Feed, Types: s.o.Types, Provider: s.provider, Rules: s.rules, Log: s.o.Log,
	})
}

// leavingFunc is [resource.Options].Leaving.
type leavingFunc = func(context.Context, core.Resource, bool) error

// newProvider returns the provider of the resources in a store, which is the server's own or a draft of it.
func (s *Server) newProvider(resources resource.Store, gate admission.Gate, leaving leavingFunc) *resource.Provider {
	o := s.o
	rules := application.New(resources, o.Types)
	rules.KeepDataOff = o.KeepDataOff
	kinds := rules.Kinds()
	maps.Copy(kinds, container.New(resources, o.Deployments.Base.Cluster).Kinds())
	maps.Copy(kinds, auth.Kinds())
	maps.Copy(kinds, project.Kinds(resources, o.Installation))
	bundled.NewTemplates(o.Store, o.Feed, o.Sealer, o.Now).StoreOnWrite(kinds)
	if !o.Loopback {
		application.RefuseFiles(kinds)
	}
	templates, _ := o.Recipes.(resource.Templates)
	var authorship resource.AuthorshipFunc
	if o.Deployments.Confine != nil {
		authorship = o.Deployments.Confine.Record
	}
	access := &confine.RecipeAccess{Store: resources, Types: o.Types, HasOwnAPI: hasOwnAPI}
	options := resource.Options{
		Store: resources, Types: o.Types, Sealer: o.Sealer, Members: rules, Kinds: kinds, Now: o.Now, Deadline: o.Deadline,
		RecipeDeadline: o.RecipeDeadline,
		WatchOperation: o.Feed.Operation, AuthorizeRecipe: access.Authorize, Templates: templates,
		Authorship: authorship, Cluster: o.Deployments.Base.Cluster, Gate: gate, CheckRegistrations: registration.CheckWrite,
		NewRules: func(p *resource.Provider) resource.Rules { return constraint.New(p, s.rules) },
		JudgeDrift: func(ctx context.Context, r core.Resource, outputs []core.Output) (baseline.Verdict, error) {
			return s.drift.Judge(ctx, r, outputs)
		},
		Admits: application.MayUse, NamespaceNamed: auth.NamespaceNamed, ClusterRemoved: s.isClusterRemoved,
		EnvironmentWarning: s.credentials().Warning,
		CheckUnneeded:      func(ctx context.Context, id core.ID) error { return s.recovery.Outside.CheckUnneeded(ctx, id) },
		Leaving:            leaving,
		DefaultWindow:      *s.o.RecoveryWindow,
		ForDraft:           func(draft resource.Store) *resource.Provider { return s.newProvider(draft, admission.Open, nil) },
	}
	if isDraft := leaving == nil; !isDraft {
		s.holdSwitches(&options)
	}
	return resource.New(options)
}

// createServices creates the services of resources, projects and deployments.
func (s *Server) createServices() (err error) {
	o := s.o
	s.provider = s.newProvider(s.store, func(ctx context.Context, c admission.Pending) (admission.Clearance, error) {
		if err := boundary.From(ctx).CheckPending(ctx, s.store, c); err != nil {
			return nil, err
		}
		return s.plans.Gate(ctx, c)
	}, func(ctx context.Context, r core.Resource, forgets bool) error {
		return s.recovery.Leaving(ctx, r, forgets)
	})
	s.resources = provision.NewController(s.provider, o.Recipes, o.Log)
	s.resources.Resumed = s.pause.Resumed
	s.plans = s.newPlans()
	s.projects, err = project.New(project.Options{
		Store: o.Store, Feed: o.Feed, Provider: s.provider, Installation: o.Installation, Log: o.Log, Metrics: o.Metrics, Now: o.Now,
		Stopping: s.stopping,
	})
	if err != nil {
		return err
	}
	s.deployments = deployment.New(deployment.Options{
		Store: s.store, Feed: o.Feed, Sealer: o.Sealer, Provider: s.provider, Resolver: o.Deployments.Resolver, Base: o.Deployments.Base,
		Link: o.Deployments.Link, DeveloperMode: o.Auth == nil, Authorize: o.Auth.Allow, Log: o.Log, Now: o.Now,
		Workless: o.NoWorkers, Confine: o.Deployments.Confine, Clouds: o.Deployments.Clouds, WhatIf: s.whatIf(), Plans: s.plans,
		Resumed: s.pause.Resumed,
		Keeper: func(ctx context.Context, job *worker.Job, environment core.ID) (stack.Keeper, error) {
			return s.recovery.Outside.KeeperOf(ctx, job, environment)
		},
	})
	s.drift = s.newDrift()
	s.backups = s.newBackupMonitor()
	s.recovery = recovery.New(o.Recipes, recovery.Options{
		Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Provider: s.provider, Plans: s.plans, Stacks: s.deployments,
		Resolver: o.Deployments.Resolver, Cluster: o.Deployments.Base.Cluster, Auth: o.Auth, Confine: o.Deployments.Confine,
		CheckCascade: func(ctx context.Context, id core.ID) error { return s.cascades.Check(ctx, id) },
		Window:       *o.RecoveryWindow, Log: o.Log, Metrics: o.Metrics, Now: o.Now,
		Resources: s.resources, NoteRunning: s.pause.NoteRunningEntries, RepairClaims: s.drift.RepairClaims,
		Clouds: cmp.Or[cloudauth.Broker](o.Clouds, s.credentials()),
	})
	s.resources.Deferrer, s.resources.RecordedSets = s.recovery.Outside.Deferrer, s.recovery.Protection.RecordedSets
	s.resources.Returning, s.resources.KeptVolume = s.recovery.Runs.Returning, s.recovery.Missing.KeptVolume
	s.resources.Observe = s.observeCluster
	s.topology = topology.New(topology.Options{
		Store: o.Store, Feed: o.Feed, Outline: s.provider.Outline, Resolver: s.observer(), Cluster: o.Deployments.Base.Cluster,
		Log: o.Log, Stopping: s.stopping, Memory: s.memory, Teams: s.newTeams(),
	})
	return nil
}

// newWorkers returns the worker pool, with a controller for each kind of operation.
func (s *Server) newWorkers() *worker.Pool {
	o := s.o
	controllers := &worker.Registry{PlanCheck: s.plans.Bind, Recovery: s.recovery.Runs.Around}
	controllers.Register(worker.AnyType, s.resources,
		core.KindWrite, core.KindDelete, core.KindRefresh, core.KindRetry, core.KindRevoke, core.KindRevokeOnly)
	controllers.Register(worker.AnyType, worker.ControllerFunc(s.drift.Repair), core.KindRepair)
	controllers.Register(cascade.Type, s.cascades, core.KindDelete)
	controllers.Register(deployment.Type, s.deployments, core.KindWrite)
	controllers.Register(stack.Type, s.deployments, core.KindWrite, core.KindDelete)
	controllers.Register(stack.Type, worker.ControllerFunc(s.recovery.Runs.UndeleteInStack), core.KindUndelete)
	controllers.Register(store.TypeDeferredDeletion, worker.ControllerFunc(s.recovery.Outside.Destroy), core.KindPurge, core.KindExpire)
	s.projects.Register(controllers)
	return worker.New(worker.Options{
		Queue: o.Store, Reader: o.Store, Controllers: controllers, Work: o.Feed.Work(), Worker: uuid.NewString(), Operation: o.Store.Operation,
		Canceled:    func(id string) (<-chan struct{}, func()) { return o.Feed.Watch(store.ChangeCancel, id) },
		Concurrency: o.Workers, Lease: o.Lease, Log: o.Log, Metrics: o.Metrics, Now: o.Now, Renew: o.Sealer.Renew,
		Handover: s.store, FastTakeover: !o.NoFastTakeover, CheckPause: s.pause.Check,
	})
}

// Types returns the type registry.
func (s *Server) Types() *manifest.Registry { return s.o.Types }

// Work runs the workers and background tasks until ctx is done and all of them have returned.
func (s *Server) Work(ctx context.Context) {
	var background task.Group
	background.Supervise(ctx, func(ctx context.Context) {
		worker.RunJanitor(ctx, worker.JanitorOptions{
			Store: s.o.Store, Operations: s.o.OperationRetention, Audit: s.o.AuditRetention, Log: s.o.Log, Now: s.o.Now,
		})
	})
	background.Supervise(ctx, func(ctx context.Context) { s.deployments.RunPruner(ctx, 0) })
	background.Supervise(ctx, func(ctx context.Context) { s.relay().Sweep(ctx, s.o.Log) })
	background.Supervise(ctx, s.plans.Sweep)
	recipes := s.rolloutAPI()
	refreshes := refresh.Options{
		Runtime: reconcile.Runtime{Feed: s.o.Feed, Log: s.o.Log, Metrics: s.o.Metrics, Now: s.o.Now},
		Store:   s.o.Store, Types: s.o.Types, Resources: refresh.New(s.resources), Plans: s.plans,
	}
	background.Supervise(ctx, recipes.ServePreviews)
	background.Supervise(ctx, func(ctx context.Context) { s.whatIfQueue().Serve(ctx, s.o.Log, s.whatIf().Answer) })
	background.Supervise(ctx, s.driftAPI().ServeChecks)
	background.Supervise(ctx, func(ctx context.Context) { // These loops change clusters, or start operations.
		s.pause.RunUnlessPaused(ctx, s.projects.SyncStatus, recipes.Rollouts.Run, recipes.RunUpgrades, s.drift.Run, s.recovery.Run, s.backups.Run,
			s.plans.RunDeletions, func(ctx context.Context) { s.credentials().Sweep(ctx, s.o.Feed) },
			func(ctx context.Context) { refresh.Run(ctx, refreshes) })
	})
	s.workers.Run(ctx)
	background.Wait()
}

// WorkersStarted returns a channel that is closed once [Server.Work] has started the worker pool.
func (s *Server) WorkersStarted() <-chan struct{} { return s.workers.Started() }

// CheckWorkers returns an error if the worker pool is unhealthy.
func (s *Server) CheckWorkers() error { return s.workers.CheckHealth() }

// Stop makes long polls and change streams return immediately. Call it when the HTTP server starts to shut
// down.
func (s *Server) Stop() { s.stopOnce.Do(func() { close(s.stopping) }) }

// KeyOptions configures the rotation of data keysets. Package seal documents the fields; zero selects the
// default.
type KeyOptions struct {
	Beat   time.Duration
	MaxAge time.Duration
	Grace  time.Duration
	Rate   int
}

// startKeyRotator runs this process's key rotator until ctx is done.
func (s *Server) startKeyRotator(ctx context.Context) *seal.KeyRotator {
	changed, stop := s.o.Feed.Watch(store.ChangeKeysets, "")
	k := s.o.Keys
	rotator := seal.NewKeyRotator(seal.KeyRotatorOptions{
		Store: s.o.Store, Sealer: s.o.Sealer, Changed: changed, Name: uuid.NewString(),
		HeartbeatInterval: k.Beat, MaxAge: k.MaxAge, Grace: k.Grace, Rate: k.Rate, Now: s.o.Now, Log: s.o.Log,
	})
	task.Essential(func() {
		defer stop()
		rotator.Run(ctx)
	})
	return rotator
}
