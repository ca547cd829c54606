// Package explanation serves the chain of causes that package diagnose finds, with the findings and the waiting plans along it.
package explanation

import (
	"context"
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

// API serves explanations.
type API struct {
	Store    store.Store
	Types    *manifest.Registry
	Provider *resource.Provider
	Plans    *plan.Service
	Topology *topology.Hub
	Connect  func(ctx context.Context, cluster string) (diagnose.Cluster, error)
	Findings *finding.Service
	// Pause says whether Radial is paused.
	Pause func(context.Context) (wire.Pause, error)
	// Backups lists the state of the backups that the caller may see.
	Backups func(context.Context) ([]wire.ResourceBackups, error)
	// ShowOperation returns an operation as the caller may see it.
	ShowOperation func(context.Context, core.Operation) wire.Operation
	// ServiceCluster is the cluster in which services run, if they are enabled.
	ServiceCluster string
}

// Routes adds the routes of explanations.
func (s API) Routes(add auth.AddRoute) {
	add(armhttp.SystemPattern+"/explanation", auth.Methods{"GET": auth.AnyRole.To(s.explain).As(quota.Lists)})
}

// explain serves [wire.ExplanationPath]. The server reads clusters with its own credentials, so the caller must be
// allowed to see the subject and everything that the chain reaches by a reference.
func (s API) explain(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, text := r.Context(), r.Query("id")
	if err := core.CheckIDLength(text); err != nil {
		return err
	}
	id, err := core.ParseID(text)
	if err != nil || !id.IsResource() {
		return core.Errorf(core.CodeBadRequest, "invalid value %.200q for id: must be the id of a resource or a Kubernetes object", text).
			WithTarget("id")
	}
	plane := explainedPlane{s}
	sources := diagnose.Sources{Plane: plane, Cluster: s.Connect, MayRead: func(ctx context.Context, id core.ID) (bool, error) {
		return s.Topology.MayInspect(ctx, s.Types.CanonicalID(id))
	}}
	sources.Health = plane.health
	sources.WorstMember = func(ctx context.Context, id core.ID) (string, error) {
		return s.Topology.WorstMember(ctx, s.Types.CanonicalID(id))
	}
	sources.PossibleCauses = s.Topology.PossibleCauses
	sources.Rollout = plane.rollout
	sources.Findings = func(ctx context.Context, source string, subjects ...core.ID) (wire.FindingList, error) {
		return s.Findings.List(ctx, finding.Query{Subjects: subjects, Sources: strings.Fields(source)}), nil
	}
	sources.ServiceCluster = s.ServiceCluster
	explanation, err := diagnose.Explain(ctx, sources, id)
	if err != nil {
		return err
	}
	if core.IsApplication(id.Type()) || core.IsEnvironment(id.Type()) {
		backups, err := s.Backups(ctx)
		if err != nil {
			return err
		}
		diagnose.AddBackups(&explanation, s.Types.CanonicalID(id), backups)
	}
	if err := s.explainPlans(ctx, &explanation); err != nil {
		return err
	}
	pause, err := s.Pause(ctx)
	if err != nil {
		return err
	}
	diagnose.AddPause(&explanation, pause)
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, explanation)
}

// explainPlans adds the waiting plans of the resources in an explanation, and of the stacks that manage them.
func (s API) explainPlans(ctx context.Context, e *wire.Explanation) error {
	for _, cause := range e.Chain {
		id, err := core.ParseID(cause.ID)
		if err != nil {
			continue
		}
		targets := []core.ID{id}
		if stack, err := s.Store.Claimant(ctx, id); err != nil {
			return err
		} else if !stack.IsZero() {
			targets = append(targets, stack)
		}
		for _, target := range targets {
			waiting, err := s.Plans.Waiting(ctx, target)
			if err != nil {
				return err
			}
			diagnose.AddWaiting(e, waiting)
		}
	}
	return nil
}

// explainedPlane implements [diagnose.Plane] with the server's store.
type explainedPlane struct{ API }

// health returns the overall health of a provisioned application or environment for the request's caller.
func (p explainedPlane) health(ctx context.Context, id core.ID) (health, reason string, _ error) {
	all, err := p.Topology.Health(ctx, store.Node{ID: p.Types.CanonicalID(id).String(), State: core.StateSucceeded})
	if err != nil {
		return "", "", err
	}
	return all[0].Value, strings.TrimSuffix(all[0].Reason, "."), nil
}

// rollout implements [diagnose.Sources].Rollout.
func (p explainedPlane) rollout(ctx context.Context, id core.ID) (*wire.RolloutRef, error) {
	stored, _, err := p.Store.Get(ctx, p.Types.CanonicalID(id))
	if err != nil {
		return nil, err
	}
	return registration.New(p.Provider).FindRollout(ctx, stored)
}

// Resource implements [diagnose.Plane].
func (p explainedPlane) Resource(ctx context.Context, id core.ID) (*wire.Resource, error) {
	version, err := p.Types.Default(id.Type())
	if err != nil {
		return nil, err
	}
	// An explanation retains what it reads, and reads many resources at a time.
	if stored, _, err := p.Store.Get(ctx, p.Types.CanonicalID(id)); err == nil {
		if err := budget.From(ctx).Charge(resource.DecodedBytes(stored)); err != nil {
			return nil, err
		}
	}
	response, err := p.Provider.Get(ctx, resource.Request{ID: id, APIVersion: version.APIVersion})
	return &response.Resource, err
}

// Operations implements [diagnose.Plane].
func (p explainedPlane) Operations(ctx context.Context, id core.ID, limit int) (all []wire.Operation, _ error) {
	page, err := p.Store.Operations(ctx, store.OperationQuery{Resource: p.Types.CanonicalID(id), Limit: limit})
	visible := auth.OperationViewer(ctx)
	for _, op := range page.Operations {
		if visible(op) {
			all = append(all, p.ShowOperation(ctx, op))
		}
	}
	return all, err
}

// Log implements [diagnose.Plane].
func (p explainedPlane) Log(ctx context.Context, operation string) (lines []step.Line, _ error) {
	first, err := p.Store.Messages(ctx, operation, 0, deployment.LogBatch)
	if err != nil {
		return nil, err
	}
	for m, err := range deployment.ReadLog(ctx, p.Store, operation, first) {
		if err != nil {
			return nil, err
		}
		lines = append(lines, worker.LineOf(m))
	}
	return lines, nil
}
