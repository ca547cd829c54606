package deployment

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

// predictionTimeout limits how long a request waits for the linked templates that its prediction reads.
const predictionTimeout = 10 * time.Second

// actor returns the actor for the checks and dry runs of a request.
func (a *request) actor(ctx context.Context) Actor {
	actor := Actor{
		Caller: caller(ctx), Group: a.id.Scope(), Scope: a.id.Scope(), Move: a.spec.Move, PlanCheck: cmp.Or(a.links, plancheck.None),
		Drift: a.spec.forMembers(a.tags),
	}
	if a.stack != nil {
		actor.Stack = a.id
	} else {
		actor.Scope = a.spec.scope(a.id)
	}
	return actor
}

// locate finds out what a request writes, and in which environments. stored is the row that it replaces, or zero. PUT, validate and
// whatIf all call it.
func (s *Service) locate(ctx context.Context, a *request, stored core.Resource) error {
	ctx, _ = redact.With(ctx)
	ctx = redactInputs(ctx, a.template, a.in)
	var predicted environments
	a.writes, predicted = s.predictWrites(ctx, a, a.actor(ctx).Scope)
	if err := s.checkMoves(ctx, a, stored); err != nil {
		return err
	}
	if err := s.place(ctx, a, predicted); err != nil {
		return err
	}
	if err := s.checkBoundary(ctx, a, stored); err != nil {
		return redactError(ctx, core.AsError(err))
	}
	return nil
}

// checkMoves rejects a request that is known to move resources without asking for it, and otherwise records its moves.
func (s *Service) checkMoves(ctx context.Context, a *request, stored core.Resource) (err error) {
	actor := a.actor(ctx)
	if a.stack != nil && !stored.ID.IsZero() && !a.spec.Move {
		f, record, err := readStack(stored)
		if err != nil {
			return err
		}
		record.Placement = stack.PlacementOf(f.Parameters)
		err = cmp.Or(
			record.CheckMove(stack.PlacementOf(a.spec.Parameters)), checkAzureMove(record, f.Azure, a.spec.Azure),
			a.checkEnvironmentMove(record, f.Azure),
		)
		if err != nil {
			return err
		}
	}
	if a.moves, err = s.resourceAPI(s.o.Provider, actor).CheckMoves(ctx, a.writes); err != nil {
		return redactError(ctx, core.AsError(err))
	}
	for key, text := range a.moves {
		a.moves[key] = redact.Text(ctx, text)
	}
	return nil
}

// mayWriteResources reports whether an expansion has a control plane resource or a nested deployment.
func mayWriteResources(expansion *template.Expansion) bool {
	return slices.ContainsFunc(expansion.Resources, func(r *template.Resource) bool {
		return !r.Existing && (r.Extension == nil || extension.ImportsControlPlane(r.Extension.Provider))
	})
}

// predictWrites returns the writes of control plane resources that are known before the deployment, and the environments that
// it declares or its modules name. The Radius import creates its resources in group.
// An error only ends the lists, because the deployment reports it.
func (s *Service) predictWrites(ctx context.Context, a *request, group core.ID) (writes []resource.PlannedWrite, found environments) {
	if !a.writesResources {
		return nil, found
	}
	ctx, cancel := context.WithTimeout(ctx, predictionTimeout)
	defer cancel()
	o := s.planOptions(ctx, a)
	o.Redact = func(v any) { redact.Add(ctx, v) }
	if s.o.Link != nil {
		o.Link = func(l template.Link) ([]byte, error) { return s.fetchOnce(ctx, a, l) }
	}
	expansion, err := a.template.Expand(o)
	if err != nil {
		return nil, found
	}
	_ = expansion.Predict(func(p template.Prediction) map[string]any {
		if text, _ := environmentIn(p.Expansion); p.Expansion != expansion && !p.Resource.Existing {
			found.Named = append(found.Named, environmentID(text))
		}
		r := p.Resource
		w, state := resource.PlannedWrite{ID: r.ID, Body: p.Body, Unknown: p.Unknown, Patch: r.Patch}, map[string]any(nil)
		if p.Body == nil || r.Deployment || r.Extension != nil && !extension.ImportsControlPlane(r.Extension.Provider) {
			return nil
		}
		if r.Extension != nil {
			w.ID, w.Body, _ = extension.ControlPlane{Group: group}.Address(extension.Resource{Type: r.Type, Properties: p.Body})
		}
		if w.ID.IsZero() {
			return nil
		}
		if core.IsEnvironment(w.ID.Type()) {
			found.Declared = append(found.Declared, w.ID)
		}
		if !r.Existing && !p.OnlyIfNotExists {
			writes = append(writes, w)
			state = membershipOf(p.Body)
		}
		if r.Extension == nil {
			return state
		}
		return extension.Flat(map[string]any{"id": w.ID.String(), "name": w.ID.Name(), "type": r.Type, "properties": state})
	})
	return writes, found
}

// fetchOnce returns a linked file, and keeps it for the run of the request. It does not keep one that may contain a kubeConfig, which
// must never be stored.
func (s *Service) fetchOnce(ctx context.Context, a *request, l template.Link) ([]byte, error) {
	if text := a.in.Fetched.Get(l); text != nil {
		return text, nil
	}
	text, err := s.o.Link(ctx, l)
	var content any
	if err != nil || document.DecodeJSON(text, &content) != nil || findKubeConfig("file", content) != "" {
		return text, err
	}

	if a.in.Fetched == nil {
		a.in.Fetched = deploy.Fetched{}
	}
	a.in.Fetched.Add(l, text)
	return text, nil
}

// membershipOf returns the properties of a body that name its environment and its application. Unlike other
// properties, they are read back as they were written.
func membershipOf(body map[string]any) map[string]any {
	membership := map[string]any{}
	for _, name := range []string{"environment", "application"} {
		if id := core.StringAt(body, "properties", name); id != "" {
			membership[name] = id
		}
	}
	return membership
}
