package server

import (
	"context"
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/deployment"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

func (s *Server) explanationRoutes(add addRoute) {
	add(systemPattern+"/explanation", methods{"GET": auth.AnyRole.To(s.explain).As(quota.Lists)})
}

// explain serves [wire.ExplanationPath]. The server reads clusters with its own credentials, so the caller must be
// allowed to see the subject and everything that the chain reaches by a reference.
func (s *Server) explain(w http.ResponseWriter, r *armhttp.Request) error {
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
	sources := diagnose.Sources{Plane: plane, Cluster: s.inspectCluster, MayRead: func(ctx context.Context, id core.ID) (bool, error) {
		return s.topology.MayInspect(ctx, plane.canonical(id))
	}}
	sources.Health = plane.health
	sources.WorstMember = func(ctx context.Context, id core.ID) (string, error) {
		return s.topology.WorstMember(ctx, plane.canonical(id))
	}
	if s.o.Installation != nil {
		sources.ServiceCluster = s.o.Installation.Cluster
	}
	explanation, err := diagnose.Explain(ctx, sources, id)
	if err == nil {
		err = s.explainDrift(ctx, plane.canonical(id), &explanation)
	}
	if err == nil {
		err = s.explainPlans(ctx, &explanation)
	}
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, explanation)
}

// explainPlans adds the waiting plans of the resources in an explanation, and of the stacks that manage them.
func (s *Server) explainPlans(ctx context.Context, e *wire.Explanation) error {
	for _, cause := range e.Chain {
		id, err := core.ParseID(cause.ID)
		if err != nil {
			continue
		}
		targets := []core.ID{id}
		if stack, err := s.o.Store.Claimant(ctx, id); err != nil {
			return err
		} else if !stack.IsZero() {
			targets = append(targets, stack)
		}
		for _, target := range targets {
			waiting, err := s.plans.Waiting(ctx, target)
			if err != nil {
				return err
			}
			diagnose.AddWaiting(e, waiting)
		}
	}
	return nil
}

// observer returns the resolver for diagnoses and the topology, which authorize each object that they show. It is nil without clusters.
func (s *Server) observer() extension.Resolver {
	if s.o.Deployments.Resolver == nil {
		return nil
	}
	return extension.WithGuard(s.o.Deployments.Resolver, extension.Unrestricted)
}

func (s *Server) inspectCluster(ctx context.Context, name string) (diagnose.Cluster, error) {
	return s.connectCluster(ctx, name)
}

func (s *Server) connectCluster(ctx context.Context, name string) (*kubernetes.Target, error) {
	if s.o.Deployments.Resolver == nil {
		return nil, core.Errorf(core.CodeTarget, "the server has no access to clusters")
	}
	return kubernetes.Resolve(ctx, s.observer(), extension.Scope{Extension: scope.Kubernetes, Cluster: name})
}

// explainedPlane implements [diagnose.Plane] with the server's store.
type explainedPlane struct{ *Server }

func (p explainedPlane) canonical(id core.ID) core.ID {
	if t, ok := p.o.Types.Canonical(id.Type()); ok {
		return id.WithType(t)
	}
	return id
}

// health returns the overall health of a provisioned application or environment for the request's caller.
func (p explainedPlane) health(ctx context.Context, id core.ID) (health, reason string, _ error) {
	all, err := p.topology.Health(ctx, store.Node{ID: p.canonical(id).String(), State: core.StateSucceeded})
	if err != nil {
		return "", "", err
	}
	return all[0].Value, strings.TrimSuffix(all[0].Reason, "."), nil
}

// Resource implements [diagnose.Plane].
func (p explainedPlane) Resource(ctx context.Context, id core.ID) (*wire.Resource, error) {
	version, err := p.o.Types.Default(id.Type())
	if err != nil {
		return nil, err
	}
	// An explanation retains what it reads, and reads many resources at a time.
	if stored, _, err := p.o.Store.Get(ctx, p.canonical(id)); err == nil {
		if err := budget.From(ctx).Charge(resource.DecodedBytes(stored)); err != nil {
			return nil, err
		}
	}
	response, err := p.provider.Get(ctx, resource.Request{ID: id, APIVersion: version.APIVersion})
	return &response.Resource, err
}

// Operations implements [diagnose.Plane].
func (p explainedPlane) Operations(ctx context.Context, id core.ID, limit int) (all []wire.Operation, _ error) {
	page, err := p.o.Store.Operations(ctx, store.OperationQuery{Resource: p.canonical(id), Limit: limit})
	visible := auth.OperationViewer(ctx)
	for _, op := range page.Operations {
		if visible(op) {
			all = append(all, toWireOperation(ctx, p.provider, op))
		}
	}
	return all, err
}

// LastMessage implements [diagnose.Plane].
func (p explainedPlane) LastMessage(ctx context.Context, operation string) (last string, _ error) {
	first, err := p.o.Store.Messages(ctx, operation, 0, deployment.LogBatch)
	if err != nil {
		return "", err
	}
	for m, err := range deployment.ReadLog(ctx, p.o.Store, operation, first) {
		if err != nil {
			return "", err
		}
		last, _ = deployment.SplitLine(m.Text)
	}
	return last, nil
}
