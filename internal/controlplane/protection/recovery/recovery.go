package recovery

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/consent"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/demand"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/missing"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/outside"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/permission"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/pvcmonitor"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/runguard"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/switchreport"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/undelete"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/undo"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeexpiry"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
)

// Stacks is what a [Service] needs of package deployment.
type Stacks interface {
	runguard.Stacks
	// Resubmit serves a request like a PUT of such a body.
	Resubmit(w http.ResponseWriter, r *armhttp.Request, id core.ID, body []byte, u admission.Undeletion) error
}

// Options configures a [Service]. Resolver, Auth, Confine, Window and Metrics may be nil.
type Options struct {
	Store     store.Store
	Feed      *changefeed.Broker
	Sealer    *seal.Sealer
	Provider  *resource.Provider
	Resources *provision.Controller
	Plans     *plan.Service
	Stacks    Stacks
	// CheckCascade returns the reason why the cascading deletion of a resource or a group would be refused, or nil.
	CheckCascade func(context.Context, core.ID) error
	// NoteRunning publishes the number of entries whose data outside the cluster is yet to be destroyed.
	NoteRunning func(context.Context, int) error
	// RepairClaims queues the repair that brings back some deleted PVCs of an idle resource or stack.
	RepairClaims func(ctx context.Context, r core.Resource, claims []core.ID) error
	// Resolver reaches clusters, of which Cluster is the server's own. Without it, nothing is protected.
	Resolver extension.Resolver
	Cluster  string
	Auth     *auth.Authorizer
	Confine  *confine.Policy
	// Clouds has the identities with which the data of stacks is destroyed.
	Clouds cloudauth.Broker
	// Window is that of the environments that set none.
	Window  time.Duration
	Log     *slog.Logger
	Metrics *telemetry.Metrics
	Now     func() time.Time
}

// Service serves the routes of recovery, and holds its parts for the server to connect. It is safe for concurrent use, also by several
// processes.
type Service struct {
	Records     *record.Store
	Permissions *permission.Checker
	Protection  *volumeprotection.Service
	Reports     *switchreport.Service
	Consent     *consent.Service
	Demand      *demand.Service
	Outside     *outside.Service
	Expiry      *volumeexpiry.Service
	Undeletions *undelete.Service
	Terminating *pvcmonitor.Service
	Missing     *missing.Service
	Undo        *undo.Service
	Runs        *runguard.Service

	o Options
}

// New returns a Service that asks drivers for the passwords of the data that it keeps.
func New(drivers recipe.Recoverer, o Options) *Service {
	o.Cluster = strings.ToLower(cmp.Or(o.Cluster, core.LocalCluster))
	s, loops := &Service{o: o}, reconcile.Runtime{Feed: o.Feed, Log: o.Log, Metrics: o.Metrics, Now: o.Now}

	s.Records = record.NewStore(record.Options{
		Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Provider: o.Provider, Window: o.Window, Now: o.Now,
	})
	s.Permissions = &permission.Checker{Records: s.Records, Cluster: o.Cluster}
	s.Protection = &volumeprotection.Service{
		Records: s.Records, Loops: loops,
		Store: o.Store, Sealer: o.Sealer, Provider: o.Provider, Resolver: o.Resolver, Drivers: drivers, Log: o.Log,
	}
	s.Reports = switchreport.New(switchreport.Service{
		Records: s.Records, Loops: loops, Protection: s.Protection,
		Store: o.Store, Feed: o.Feed, Provider: o.Provider, Resolver: o.Resolver, Now: o.Now,
	})
	s.Consent = consent.New(consent.Service{
		Records: s.Records, Reports: s.Reports,
		Store: o.Store, Provider: o.Provider, Resources: o.Resources, Plans: o.Plans, Resolver: o.Resolver, Log: o.Log, Now: o.Now,
	})
	s.Demand = &demand.Service{Records: s.Records, Provider: o.Provider, Resolver: o.Resolver}
	s.Outside = &outside.Service{
		Records: s.Records, Loops: loops, Protection: s.Protection, Reports: s.Reports, Demand: s.Demand,
		Store: o.Store, Feed: o.Feed, Provider: o.Provider, Resources: o.Resources, Resolver: o.Resolver, Drivers: drivers,
		Log: o.Log, Now: o.Now, NoteRunning: o.NoteRunning, Clouds: o.Clouds,
	}
	s.Missing = &missing.Service{
		Records: s.Records, Permissions: s.Permissions, Protection: s.Protection, Store: o.Store, Resolver: o.Resolver,
		RepairClaims: o.RepairClaims, Now: o.Now,
	}
	s.Expiry = &volumeexpiry.Service{
		Records: s.Records, Permissions: s.Permissions, Protection: s.Protection, Reports: s.Reports, Demand: s.Demand, Loops: loops,
		Store: o.Store, Provider: o.Provider, Resolver: o.Resolver, Log: o.Log, Metrics: o.Metrics, Now: o.Now, Cluster: o.Cluster,
		Rebind: s.Missing.Rebind,
	}
	s.Undeletions = &undelete.Service{
		Records: s.Records, Protection: s.Protection,
		Store: o.Store, Resolver: o.Resolver, Drivers: drivers, Confine: o.Confine, Now: o.Now,
	}
	s.Terminating = &pvcmonitor.Service{
		Records: s.Records, Protection: s.Protection, Reports: s.Reports, Loops: loops,
		Store: o.Store, Provider: o.Provider, Resolver: o.Resolver,
	}
	s.Undo = &undo.Service{Records: s.Records, Protection: s.Protection, Store: o.Store, Resources: o.Resources, Resolver: o.Resolver}
	s.Runs = &runguard.Service{
		Records: s.Records, Protection: s.Protection, Reports: s.Reports, Outside: s.Outside, Undeletions: s.Undeletions,
		Store: o.Store, Provider: o.Provider, Resources: o.Resources, Resolver: o.Resolver, Now: o.Now, Stacks: o.Stacks,
		Plans: o.Plans, Consent: s.Consent,
	}

	o.Metrics.CountData(telemetry.LastKnown(s.countData))
	return s
}

// Run keeps the data and its reports up to date until ctx is done. Every process with workers runs it.
func (s *Service) Run(ctx context.Context) {
	if s.o.Resolver == nil {
		<-ctx.Done()
		return
	}

	var running task.Group
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	running.Supervise(ctx, s.Protection.AdoptAll)
	running.Supervise(ctx, s.Protection.SweepDaily)
	running.Supervise(ctx, s.Outside.ExpireDeferred)
	running.Supervise(ctx, s.Reports.FollowRemovals)
	running.Supervise(ctx, s.Reports.FollowKeptSwitches)
	running.Supervise(ctx, s.Reports.OpenServices)
	running.Supervise(ctx, s.Consent.Sweep)
	running.Supervise(ctx, s.Terminating.Monitor)
	s.Expiry.Run(ctx)
}

// Leaving implements [resource.Options].Leaving.
func (s *Service) Leaving(ctx context.Context, r core.Resource, forgets bool) error {
	if err := s.Reports.NoteLeaving(ctx, r, forgets); err != nil {
		return err
	}
	if err := s.Consent.Withdraw(ctx, r.ID); err != nil {
		return err
	}
	if forgets {
		return s.Outside.KeepForgotten(ctx, r)
	}
	return nil
}
