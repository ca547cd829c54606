package plan

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// Gate implements [admission.Gate]. A change by an operation must be within that operation's plan, or need no approval. Any other
// change that an environment with approval concerns is a request with a plan of its own.
func (s *Service) Gate(ctx context.Context, c admission.Pending) (admission.Clearance, error) {
	a, err := s.clear(ctx, c)
	a.Bind(c.Operation())
	if id := c.Resource().ID; core.IsEnvironment(id.Type()) {
		a.s, a.environment = s, id
	} else if recipe.IsPack(id.Type()) && c.Write != nil && !c.Stored.ID.IsZero() {
		return packChange{s, a, c}, err
	}
	return a, err
}

func (s *Service) clear(ctx context.Context, c admission.Pending) (free Admission, _ error) {
	if !c.Kind.NeedsApproval() || isRefusedAnyway(c) {
		return free, nil
	}
	policies, err := s.Policies(ctx)
	if err != nil {
		return free, err
	}
	next := c.Resource()
	concerned, err := s.policiesOf(ctx, policies, next, c.Stored)
	if err != nil {
		return free, err
	}

	bound, _ := ctx.Value(boundKey{}).(*run)
	namesPlan := sourceOf(ctx).Plan() != ""
	mayFollowPlan := isRefresh(c.Kind) && policies.plansExist
	unguarded := len(concerned) == 0 && !namesPlan && !mayFollowPlan

	switch {
	case bound != nil:
		return Admission{binds: bound.name()}, s.checkNested(ctx, bound, c, concerned)
	case isRetentionAtOnce(c) && resource.IsPendingDeletion(next): // It is in use, whether or not approval is required.
		return free, s.admitRetention(ctx, next)
	case unguarded, s.isAdoptionEnd(c.Kind, next):
		return free, nil
	case c.Kind == core.KindWrite && onlyReleasesRoles(c.Stored, next):
		return free, nil
	case isRetentionAtOnce(c):
		return free, s.admitRetention(ctx, next)
	case c.TakesBack && s.onlyWithdrawsAccess(ctx, c.Stored, next):
		return free, nil
	case c.Nested:
		return Admission{binds: noPlan}, s.checkNested(ctx, &run{}, c, concerned)
	}
	a, err := s.admitOne(ctx, c, concerned)
	if a.binds == noPlan { // The resource's environment binds an operation without a plan anyway.
		a.binds = ""
	}
	return a, err
}

// isRefresh reports whether the server asks for a change by itself, as a consequence of earlier requests.
func isRefresh(kind core.OperationKind) bool {
	return kind == core.KindRefresh || kind == core.KindRetry
}

// isRetentionAtOnce reports whether a deleted Recipe retains its resource without a plan; see [Service.admitRetention].
func isRetentionAtOnce(c admission.Pending) bool { return c.Releases && c.Write != nil }

// isAdoptionEnd reports whether a change ends the adoption of a workload. That never waits, because it deletes nothing of the workload.
func (s *Service) isAdoptionEnd(kind core.OperationKind, r core.Resource) bool {
	return kind == core.KindDelete && !r.Owner.IsZero() && r.Owner.Kind != "Recipe" && s.o.Provider.DriverOf(r.ID).Stateless
}

// isRefusedAnyway reports whether the store refuses a change because the resource has another owner. It needs no plan.
func isRefusedAnyway(c admission.Pending) bool {
	stored := c.Stored.Owner.UID
	if c.Delete != nil {
		return c.Delete.OwnerUID != "" && c.Delete.OwnerUID != stored
	}
	owner := c.Write.Resource.Owner.UID
	return stored != "" && owner != "" && owner != stored && c.Write.Replaces != stored
}

// proposalOf describes the write or the deletion of one resource. The parts of a write are left to the caller.
func (s *Service) proposalOf(ctx context.Context, c admission.Pending) Proposal {
	next := c.Resource()
	p := Proposal{
		Kind: arm.PlanOfWrite, Target: next.ID, Owner: next.Owner, Source: sourceOf(ctx), Parts: map[string]any{"the owner": next.Owner},
		Preview: func(ctx context.Context, _ Start) (Preview, error) {
			return s.PreviewPending(ctx, s.o.WhatIf.Start(), c)
		},
	}
	p.FailsIfRefused = !c.Stored.ID.IsZero() && c.Undeletion.Record.IsZero()

	switch {
	case c.Forgets:
		p.Kind, p.Parts["that it is only forgotten"] = arm.PlanOfDeletion, true
		p.Preview = func(context.Context, Start) (Preview, error) { return previewForgetting(c.Stored), nil }
	case c.Delete != nil:
		p.Kind = arm.PlanOfDeletion
	}
	return p
}

// admitOne decides about a request for one resource, or about a refresh.
func (s *Service) admitOne(ctx context.Context, c admission.Pending, concerned []policy) (Admission, error) {
	next, p := c.Resource(), s.proposalOf(ctx, c)
	switch {
	case p.Kind == arm.PlanOfDeletion:
	case isRefresh(c.Kind):
		if a, covered, err := s.admitRefresh(ctx, c, concerned); covered || err != nil || len(concerned) == 0 {
			return a, err
		}
		status, _ := resource.ReadStatus(next) // The refresh has just written it.
		p.Kind, p.Parts["its inputs"] = arm.PlanOfRefresh, status.Inputs
		var err error
		if p.rotation, err = s.rotationBehind(ctx, c); err != nil {
			return Admission{}, err
		}
		if p.rotation != nil {
			p.Preview = s.previewDelivery(next)
		}
		if p.Writers, err = s.writersOf(ctx, c); err != nil {
			return Admission{}, err
		}
	default:
		for name, v := range s.o.Provider.Fields(ctx, next) {
			p.Parts[name] = v
		}
		if status, _ := resource.ReadStatus(next); status.Write.Force { // The write has just encoded it.
			p.Parts["--force-conflicts"] = true
		}
		maps.Copy(p.Parts, c.Undeletion.Parts())
	}
	if err := s.checkAcceptable(ctx, c); err != nil {
		return Admission{}, err
	}

	switch {
	case p.Kind == arm.PlanOfWrite:
		data, err := abandonment.Of(next)
		if err != nil {
			return Admission{}, err
		}
		p = withConsentedSwitch(p, next, data)
	case p.Kind == arm.PlanOfDeletion && c.Delete.OwnerUID != "" && !c.Forgets:
		var err error
		if p.replacement, err = s.replacementOf(ctx, c.Stored); err != nil {
			return Admission{}, err
		}
	}
	if c.Releases {
		return s.admitRelease(ctx, p, c)
	}
	return s.Admit(ctx, p)
}

// previewForgetting counts as destructive, because the resource leaves the protections of its environment.
func previewForgetting(r core.Resource) (v Preview) {
	v.Rows = []preview.Row{{Resource: r}}
	v.Changes = []change.Change{{ID: r.ID, Affected: change.Affected{ID: r.ID.String()}, Action: change.Retain}}
	v.Destruction = "forgets " + nameOf(r.ID) + " with its stored secrets, and leaves its objects"
	return v
}

// checkAcceptable returns the conflict with which the store would refuse a request, so that nobody approves it in vain.
func (s *Service) checkAcceptable(ctx context.Context, c admission.Pending) error {
	endsLive := c.Undeletion.Awaited || (c.Releases && c.Supersedes)
	if c.Live != nil && !c.Live.Kind.Yields() && !endsLive {
		return core.Errorf(core.CodeConflict, "The target resource is in progress state: %s.", c.Stored.State).WithTarget(c.Stored.ID.String())
	}
	if c.Delete == nil || !c.Delete.RequireUnused {
		return nil
	}
	users, err := s.o.Store.Dependents(ctx, store.DependentsQuery{Of: c.Stored.ID, Limit: rules.MaxListedDependents})
	if err != nil || users.Count == 0 {
		return err
	}
	return rules.InUse(c.Stored.ID, users)
}

// ForecastWrite predicts the run of one write. The forecast is incomplete if that cannot be previewed.
func (s *Service) ForecastWrite(ctx context.Context, c admission.Pending) (arm.ResourceForecast, error) {
	return s.forecast(ctx, preview.RowOf(c), false)
}

// PreviewPending adds writes and deletions of resources to a prediction, and finishes it.
func (s *Service) PreviewPending(ctx context.Context, p *preview.Prediction, changes ...admission.Pending) (v Preview, err error) {
	var parents []core.ID
	for _, c := range changes {
		p.Add(preview.RowOf(c))
		if c.Write == nil {
			continue
		}
		for _, parent := range c.Write.Parents {
			if _, _, err := s.o.Store.Get(ctx, parent.ID); core.IsCode(err, core.CodeNotFound) {
				parent.State, parents = core.StateSucceeded, append(parents, parent.ID)
				p.Add(preview.Row{Resource: parent})
			}
		}
	}
	for _, c := range changes {
		if err := p.Complete(ctx, c.Resource().ID); err != nil {
			return v, err
		}
	}
	if _, err := p.Finish(ctx); err != nil {
		return v, err
	}
	v.Whole = p.Whole(ctx)
	v.Rows = slices.DeleteFunc(v.Rows, func(r preview.Row) bool { return slices.ContainsFunc(parents, r.Resource.ID.Equal) })
	for _, c := range changes {
		found, err := s.changeOf(ctx, c)
		if err != nil {
			return v, err
		}
		v.Changes = append(v.Changes, found)
		for _, step := range c.Undeletion.Changes {
			step.Spent = c.Undeletion.Reverses
			v.Changes = append(v.Changes, step)
		}
	}
	return v, nil
}

// changeOf describes the change of one resource as a preview does.
func (s *Service) changeOf(ctx context.Context, c admission.Pending) (change.Change, error) {
	next := c.Resource()
	out := change.Change{ID: next.ID, Affected: change.Affected{ID: next.ID.String()}, Action: change.Delete}
	if c.Delete != nil {
		return out, nil
	}
	if next.Tags[radapp.TagRetained] != "" && c.Stored.Tags[radapp.TagRetained] == "" {
		next.Tags = maps.Clone(next.Tags)
		next.Tags[radapp.TagRetained] = "(the time of the change)" // The time of the preview would make the plan stale.
	}
	var before map[string]any
	after, err := s.o.Provider.Shown(next)
	if err == nil && !c.Stored.ID.IsZero() {
		before, err = s.o.Provider.Shown(c.Stored)
	}
	if err != nil {
		return out, err
	}
	hashing := &content{}
	fields := hashing.hash(s.o.Provider.Fields(ctx, c.Stored)).differing(hashing.hash(s.o.Provider.Fields(ctx, next)))
	switch out.Action, out.Delta = change.Update, applier.CompareResources(before, after); {
	case before == nil:
		out.Action = change.Create
	case len(fields) == 0:
		out.Action, out.Delta = change.None, nil
	default:
		if hidden := notShown(fields, out.Delta); len(hidden) > 0 {
			out.Reason, out.Detail = change.HiddenValue, "a value that is not shown changes in "+strings.Join(hidden, ", ")
		}
	}
	return out, nil
}

// notShown returns the changed fields of which a delta shows nothing, such as secrets.
func notShown(fields []string, delta []arm.PropertyChange) []string {
	return slices.DeleteFunc(fields, func(field string) bool {
		return len(delta) > 0 && field != "existing" && !strings.HasPrefix(field, "properties.") ||
			slices.ContainsFunc(delta, func(c arm.PropertyChange) bool {
				rest, within := strings.CutPrefix(c.Path, field)
				return within && (rest == "" || rest[0] == '.' || rest[0] == '[')
			})
	})
}
