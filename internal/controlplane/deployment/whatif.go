package deployment

import (
	"context"
	"net/http"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/stack"
)

// formatIDs is the resultFormat that leaves payloads out.
const formatIDs = "ResourceIdOnly"

// dryRun serves validate and whatIf: it reads a request as PUT does, and responds with the result of evaluate.
func (h handler) dryRun(evaluate func(context.Context, *asked, *deploy.Engine, deploy.Request) (any, error)) idHandler {
	return func(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
		raw, err := armhttp.ReadLarge(w, r, maxBody, armhttp.MediaJSON)
		if err != nil {
			return err
		}
		ctx, _ := redact.With(r.Context())
		a, err := h.readBody(ctx, id, raw)
		if err != nil {
			return err
		}
		if _, _, err := h.o.Store.Get(ctx, id.Scope()); err != nil {
			return err
		}
		a.facts.Started, a.facts.Correlation = a.started, h.o.NewID()
		as := As{Caller: caller(ctx), Group: id.Scope()}
		req := h.request(id, a.text, a.in, a.facts)
		if a.stack != nil {
			a.stack.facts, as.Stack, req.Owner = a.facts, id, id
		} else {
			as.Scope = req.Scope
		}
		out, err := evaluate(concealInputs(ctx, a.template, a.in), a, h.engine(as), req)
		if err != nil {
			return err
		}
		w.Header().Set("Cache-Control", "no-store")
		return armhttp.WriteJSON(w, http.StatusOK, out)
	}
}

// whatIf answers what a deployment would do. It is answered at once: nothing is
// begun that a client could follow.
func (s *Service) whatIf(ctx context.Context, a *asked, engine *deploy.Engine, req deploy.Request) (any, error) {
	only := strings.EqualFold(a.format, formatIDs)
	if a.format != "" && !only && !strings.EqualFold(a.format, "FullResourcePayloads") {
		return nil, badContent("properties.whatIfSettings.resultFormat", "is %q: it must be FullResourcePayloads or %s", a.format, formatIDs)
	}
	var err error
	if req.Previous, err = s.o.Store.Outputs(ctx, a.id); err != nil && !core.IsCode(err, core.CodeNotFound) {
		return nil, err
	}
	changes, err := engine.WhatIf(ctx, req)
	if err != nil {
		return nil, invalid(ctx, err)
	}
	list := make([]arm.WhatIfChange, len(changes))
	for i, c := range changes {
		resource := showResource(c.Affected, a.facts.radius())
		list[i] = arm.WhatIfChange{ResourceID: resource.ID, ChangeType: c.Kind, DeploymentResource: resource, Identity: c.Identity}
		list[i].SymbolicName, list[i].Reason = c.Symbol, c.Reason
		if !only {
			list[i].Before, list[i].After, list[i].Delta = c.Before, c.After, c.Properties
		}
	}
	return arm.WhatIfResult{
		Status:     string(core.StateSucceeded),
		Properties: arm.WhatIfProperties{CorrelationID: a.facts.Correlation, Changes: list},
	}, nil
}

// invalid is why a template that can be read cannot be deployed.
func invalid(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return err
	}
	e := concealError(ctx, core.AsError(badTemplate(err)))
	switch e.Code.Status() {
	case http.StatusBadRequest, http.StatusForbidden, http.StatusServiceUnavailable:
		return e
	}
	details := e.Details
	if len(details) == 0 {
		details = []core.Error{*e}
	}
	return core.Errorf(core.CodeInvalidDeployment, "the template cannot be deployed: %s", e.Message).WithTarget(e.Target).WithDetails(details...)
}

func (s *Service) validate(ctx context.Context, a *asked, engine *deploy.Engine, req deploy.Request) (any, error) {
	found, err := engine.Validate(ctx, req)
	if err != nil {
		return nil, invalid(ctx, err)
	}
	out := arm.Deployment{ID: a.id.String(), Name: a.id.Name(), Type: Type, Properties: a.facts.properties(core.StateSucceeded)}
	p := &out.Properties
	p.Timestamp = s.o.Now().UTC().Format("2006-01-02T15:04:05.9999999Z07:00")
	p.Duration = deploy.ISODuration(s.o.Now().Sub(a.started))
	p.ValidatedResources = showResources(found.Resources, a.facts.radius())
	for _, text := range found.Warnings {
		p.Diagnostics = append(p.Diagnostics, arm.Diagnostic{Level: "Warning", Code: "NamespaceNotFound", Message: text})
	}
	for _, symbol := range found.Unknown {
		p.Diagnostics = append(p.Diagnostics, arm.Diagnostic{
			Level: "Info", Code: "NotKnownBefore", Message: "the id of " + symbol + " is known when what it needs has been made",
		})
	}
	return out, nil
}

func (s *Service) validateStack(ctx context.Context, a *asked, engine *deploy.Engine, req deploy.Request) (any, error) {
	found, err := engine.Validate(ctx, req)
	if err != nil {
		return nil, invalid(ctx, err)
	}
	out := stack.Record{ID: a.id, State: stack.StateSucceeded}.Wire()
	s.showAsked(&out.Properties, a.id, *a.stack)
	out.Properties.Validated = stack.WireResources(found.Resources)
	return out, nil
}

func (s *Service) whatIfStack(ctx context.Context, a *asked, engine *deploy.Engine, req deploy.Request) (any, error) {
	record := stack.Record{ID: a.id}
	var journal []core.Output
	stored, _, err := s.o.Store.Get(ctx, a.id)
	switch {
	case err == nil:
		if _, record, err = readStack(stored); err != nil {
			return nil, err
		}
		if journal, err = s.o.Store.Outputs(ctx, a.id); err != nil {
			return nil, err
		}
	case !core.IsCode(err, core.CodeNotFound):
		return nil, err
	}
	changes, err := stack.New(stack.Options{Engine: engine, Now: s.o.Now}).WhatIf(ctx, record, journal,
		stack.Update{Request: req, Unmanage: a.stack.Unmanage, Deny: a.stack.Deny})
	if err != nil {
		return nil, invalid(ctx, err)
	}
	return arm.StackWhatIfResult{
		Status: string(core.StateSucceeded),
		Properties: arm.StackWhatIfProperties{
			CorrelationID: a.facts.Correlation, ProvisioningState: string(stack.StateSucceeded), StackID: a.id.String(),
			Unmanage: stack.OnUnmanage(a.stack.Unmanage), Changes: arm.StackChanges{ResourceChanges: stack.WireChanges(changes)},
		},
	}, nil
}
