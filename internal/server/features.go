package server

import (
	"cmp"
	"context"
	"strings"
	"time"

	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/credential"
	"github.com/radial-project/radial/internal/controlplane/access/relay"
	"github.com/radial-project/radial/internal/controlplane/change/cascade"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/drift"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/change/rollout"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/backupmonitor"
	"github.com/radial-project/radial/internal/controlplane/protection/pause"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/routes/explanation"
	"github.com/radial-project/radial/internal/controlplane/routes/resourceapi"
	"github.com/radial-project/radial/internal/controlplane/routes/resourcetype"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/services/project"
)

// This file connects the features, which do not import each other.

// newTeams returns the approved teams, and hands them to the authorizer. In developer mode, every team is approved.
func (s *Server) newTeams() *auth.Teams {
	approval := func(context.Context, team.Team) (bool, error) { return s.o.Auth == nil, nil }
	if policy := s.o.Deployments.Confine; policy != nil {
		approval = policy.IsApproved
	}

	teams := auth.NewTeams(s.o.Store, s.o.Feed, approval, s.o.Log)
	if s.o.Auth != nil {
		s.o.Auth.UseTeams(teams)
	}
	return teams
}

func (s *Server) newPlans() *plan.Service {
	o := plan.Options{
		Store: s.o.Store, Feed: s.o.Feed, Sealer: s.o.Sealer, Provider: s.provider, WhatIf: s.whatIf(), Stopping: s.stopping, Log: s.o.Log,
		Now: s.o.Now, DefaultWindow: *s.o.RecoveryWindow,
		Connect: s.connectCluster, Resumed: s.pause.Resumed, Metrics: s.o.Metrics,
		Readers: func(ctx context.Context, resource core.ID, recipe core.Owner, last radapp.SecretStatus) ([]string, error) {
			return s.topology.ReadersOf(ctx, resource, recipe, last) // The topology is made after the plans.
		},
		Clients: func(ctx context.Context, resource core.ID) (arm.ClientList, error) {
			// A deletion does not touch an external database, so the workloads that only have its host do not count.
			return s.topology.Clients(ctx, resource, "", func(topology.OwnedObject) (bool, error) { return false, nil })
		},
		RequireConsent: func(ctx context.Context, rows []core.Resource, forecasts map[string]arm.ResourceForecast) error {
			return s.recovery.Consent.CheckPlanned(ctx, rows, forecasts)
		},
	}
	if policy := s.o.Deployments.Confine; policy != nil {
		o.AuthorsGovern = policy.AuthorsGovern
	}
	return plan.New(o)
}

// holdSwitches connects a provider to package recovery, which is made after it.
func (s *Server) holdSwitches(o *resource.Options) {
	o.FindLeft = func(ctx context.Context, stored, next core.Resource, a arm.Arrival, predecessor core.ID) (*abandonment.HeldSwitch, error) {
		return s.recovery.Consent.FindLeft(ctx, stored, next, a, predecessor)
	}
	o.AskConsent = func(ctx context.Context, c admission.Pending, left *abandonment.HeldSwitch) (*abandonment.SwitchesConsented, error) {
		return s.recovery.Consent.CheckWrite(ctx, c, left)
	}
}

func (s *Server) newPause() *pause.Service {
	o := s.o
	return pause.New(pause.Options{
		Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Mark: o.StoreMark, Cluster: cmp.Or(o.Deployments.Base.Cluster, core.LocalCluster),
		Log: o.Log, Metrics: o.Metrics, Now: o.Now,
		Connect: func(ctx context.Context, cluster string) (dynamic.Interface, error) {
			target, err := s.connectCluster(ctx, cluster)
			if err != nil {
				return nil, err
			}
			return target.Client()
		},
	})
}

func (s *Server) newDrift() *drift.Service {
	o := s.o
	return drift.New(drift.Options{
		Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Types: o.Types, Resources: s.resources,
		Stacks: s.deployments, Resolver: o.Deployments.Resolver, Confine: o.Deployments.Confine, Log: o.Log, Metrics: o.Metrics, Now: o.Now,
	})
}

func (s *Server) newBackupMonitor() *backupmonitor.Service {
	o := s.o
	return backupmonitor.New(backupmonitor.Options{
		Store: o.Store, Feed: o.Feed, Provider: s.provider, Connect: s.observeCluster, Log: o.Log, Metrics: o.Metrics, Now: o.Now,
	})
}

// credentials returns the configured service, or one that issues no tokens.
func (s *Server) credentials() *credential.Service {
	if s.o.Credentials != nil {
		return s.o.Credentials
	}
	return credential.New(credential.Options{Store: s.o.Store, Sealer: s.o.Sealer, Now: s.o.Now, Log: s.o.Log})
}

func (s *Server) relay() relay.Relay {
	return relay.Relay{Store: s.o.Store, Feed: s.o.Feed, Sealer: s.o.Sealer, Now: s.o.Now}
}

// whatIf returns the service that predicts what follows from a change.
func (s *Server) whatIf() *preview.Service {
	service := &preview.Service{
		Resources: s.resources, Types: s.o.Types, Auth: s.o.Auth, Limits: s.o.Deployments.WhatIf,
		Registrations: registration.New(s.provider), Previews: s.previews, History: s.o.Store, Now: s.o.Now,
		ExplainUndo: func(ctx context.Context, owner core.ID, changes []change.Change) {
			s.recovery.Undo.Explain(ctx, owner, changes)
		},
	}
	if s.o.NoWorkers {
		service.Ask = s.whatIfQueue().Ask
	}
	return service
}

// whatIfQueue carries the questions of a what-if to the workers. Its name is stored.
func (s *Server) whatIfQueue() relay.WorkerQueue[preview.Question, preview.Answer] {
	return relay.WorkerQueue[preview.Question, preview.Answer]{Relay: s.relay(), Name: "_whatif", Timeout: time.Minute, Memory: s.memory}
}

func (s *Server) resourceAPI(manifests *resourcetype.Manifests) *resourceapi.API {
	o := s.o
	return resourceapi.New(resourceapi.Options{
		Store: s.store, Feed: o.Feed, Types: o.Types, Provider: s.provider, Recipes: o.Recipes, Plans: s.plans, Deployments: s.deployments,
		Cascades: s.cascades, Topology: s.topology, SyncTypes: manifests.Sync, IsRecord: isRecord, ProjectType: project.TypeProject,
		HasRecoverableData: s.recovery.Records.HasDataOf, Consent: s.recovery.Consent, Metrics: o.Metrics, Now: o.Now, Stopping: s.stopping,
	})
}

// isRecord reports whether a row is one that a feature stores for itself.
func isRecord(id core.ID) bool {
	typ := id.Type()
	return strings.EqualFold(typ, cascade.Type) || typ == auth.TypeCluster || typ == deployment.TypeSuccessor ||
		typ == bundled.RecordType || credential.IsRow(typ) || plan.IsPlan(id) || record.IsRecord(id) || pause.IsRecord(id)
}

func hasOwnAPI(id core.ID) bool { return deployment.IsDeployment(id) || deployment.IsStack(id) }

func (s *Server) driftAPI() drift.API {
	return drift.API{Service: s.drift, NoWorkers: s.o.NoWorkers, Relay: s.relay(), Memory: s.memory, Stopping: s.stopping}
}

func (s *Server) rolloutAPI() rollout.API {
	o := s.o
	registrations := registration.New(s.provider)
	rollouts := &rollout.Service{
		Registrations: registrations, Resources: refresh.NewRollouts(s.resources, o.Store), Previews: s.whatIf(),
		Store: o.Store, Feed: o.Feed, Types: o.Types, Log: o.Log, Metrics: o.Metrics,
	}

	return rollout.API{
		Rollouts: rollouts, Registrations: registrations, Previews: s.whatIf(), Plans: s.plans, Auth: o.Auth,
		NoWorkers: o.NoWorkers, Relay: s.relay(), Memory: s.memory, Stopping: s.stopping,
	}
}

func (s *Server) explanationAPI(resources *resourceapi.API, findings *finding.Service) explanation.API {
	api := explanation.API{
		Store: s.o.Store, Types: s.o.Types, Provider: s.provider, Plans: s.plans, Topology: s.topology,
		Connect: s.inspectCluster, ShowOperation: resources.ShowOperation, Pause: s.pause.Status, Findings: findings, Backups: s.backups.List,
	}
	if s.o.Installation != nil {
		api.ServiceCluster = s.o.Installation.Cluster
	}
	return api
}
