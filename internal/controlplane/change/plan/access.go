package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// visibleTo returns a function that reports whether the caller may read a plan. Its author may, the readers of its target, and the team
// whose object has asked for it.
func visibleTo(ctx context.Context) func(*record) bool {
	author, visible := authorOf(ctx, ""), auth.RecordViewer(ctx)
	return func(r *record) bool {
		return !r.Deleted && (r.Author == author || visible(r.row.Owner()) || auth.FromOwnNamespace(ctx, r.row.Owner()))
	}
}

// viewer returns a function that reports whether the caller may read what a plan says about a resource. Its group may have had another
// tenant when the plan was made.
func (r *record) viewer(ctx context.Context) func(core.ID) bool {
	if r.Author == authorOf(ctx, "") {
		return auth.Viewer(ctx)
	}
	visible, owner := auth.RecordViewer(ctx), r.row.Owner()
	return func(id core.ID) bool {
		if id.Equal(owner.Resource) && auth.FromOwnNamespace(ctx, owner) {
			return true
		}
		return visible(store.RecordOwner{Resource: id, Time: owner.Time, Namespace: owner.Namespace})
	}
}

// mayName reports whether the summary of a plan, which all readers of its target see, may name a resource. id is zero for an object
// of the target itself.
func (r *record) mayName(id core.ID) bool {
	return id.IsZero() || id.Scope().Equal(r.target().Scope()) || core.IsEnvironment(id.Type())
}

func (s *Service) readVisible(ctx context.Context, name string) (*record, error) {
	r, err := s.read(ctx, name)
	if err == nil && !visibleTo(ctx)(r) {
		return nil, notFound(name)
	}
	return r, err
}

// lacksRole says why the caller may not decide about a plan, or returns "". She needs the verb approve at each environment that
// demands the approval, or at the target if none does.
func lacksRole(ctx context.Context, r *record) (string, error) {
	caller := auth.From(ctx)
	if caller == nil {
		return "", nil
	}
	scopes := r.Environments
	if len(scopes) == 0 {
		scopes = []string{r.Target}
	}
	for _, text := range scopes {
		id, _ := core.ParseID(text) // The server wrote it.
		if d, err := caller.May(ctx, auth.Access{Verb: auth.Approve, ID: id}); err != nil || !d.Allowed {
			return d.Reason, err
		}
	}
	return "", nil
}

// whyNotApprove says why the caller may not approve a plan whose content is open, or returns "". Without authentication there is
// no second person, and an approval is a confirmation by anybody.
func whyNotApprove(ctx context.Context, r *record) (string, error) {
	caller := auth.From(ctx)
	if caller == nil {
		return "", nil
	}
	if caller.Principal().String() == r.Author {
		return fmt.Sprintf("%s is the author of plan %s, and somebody else must approve it", r.Author, r.Name), nil
	}
	if slices.Contains(r.content.Writers, caller.Name) {
		return fmt.Sprintf("a change by %s has caused plan %s, and somebody else must approve it", caller.Principal(), r.Name), nil
	}
	if reason, err := lacksRole(ctx, r); reason != "" || err != nil {
		return reason, err
	}
	visible := r.viewer(ctx)
	for _, row := range r.content.Rows {
		if !row.Foreign && !visible(row.ID) {
			return fmt.Sprintf("plan %s changes resources that %s may not read: ask an owner for the role Reader in their groups",
				r.Name, caller.Principal()), nil
		}
	}
	return "", nil
}

func (r *record) checkAuthor(ctx context.Context) error {
	if r.Author != authorOf(ctx, "") {
		return core.Errorf(core.CodePlanRefused, "plan %s was made by %s, and only its author can apply it", r.Name, r.Author)
	}
	return nil
}

// checkApplier fails unless the caller is the one who applies a plan.
func (r *record) checkApplier(ctx context.Context) error {
	if r.Author == server || r.Unattended {
		return core.Errorf(core.CodePlanRefused, "the server applies plan %s automatically when it is approved", r.Name)
	}
	return r.checkAuthor(ctx)
}

// checkRequest fails unless the server can send the request of a plan.
func (r *record) checkRequest() error {
	if r.Kind == arm.PlanOfRotation {
		return core.Errorf(core.CodePlanRefused, "plan %s is for a rotation: run radial resource rotate-password %s", r.Name, r.Target)
	}
	if r.row.Sealed[secretRequest] == nil {
		return core.Errorf(core.CodePlanRefused, "the request of plan %s is not stored, as when it has a kubeConfig: "+
			"send it again, for a template with --plan %[1]s", r.Name)
	}
	return nil
}

// whyNotApply says why the action apply would refuse the caller a plan that is ready or approved, or returns "".
func whyNotApply(ctx context.Context, r *record) string {
	if r.State != arm.PlanReady && r.State != arm.PlanApproved {
		return ""
	}
	if err := cmp.Or(r.checkApplier(ctx), r.checkRequest()); err != nil {
		return core.AsError(err).Message
	}
	return ""
}

// affected returns the ids of what a plan changes, as far as the caller may read that.
func (r *record) affected(ctx context.Context) (ids []string) {
	visible := r.viewer(ctx)
	for _, id := range r.Changed {
		if visible(id) {
			ids = append(ids, id.String())
		}
	}
	return ids
}

// show returns a plan with the changes that the caller may see.
func (s *Service) show(ctx context.Context, r *record) (out arm.Plan, err error) {
	if err := s.open(r); err != nil {
		return out, err
	}
	effects := r.explain(ctx)
	out = r.Plan
	out.Effects = textsOf(effects)
	out.CannotApply = whyNotApply(ctx, r)
	refusal, err := whyNotApprove(ctx, r)
	if err != nil {
		return out, err
	}
	if r.State == arm.PlanWaiting {
		out.CannotApprove = refusal
	}
	// The values of live objects are for those who could preview them, and for those who decide about them.
	withValues := r.Author == authorOf(ctx, "") || refusal == ""
	if caller := auth.From(ctx); caller != nil && !withValues {
		d, err := caller.May(ctx, auth.Access{Verb: auth.Govern, ID: r.target()})
		if withValues = d.Allowed; err != nil {
			return out, err
		}
	}
	changes, visible := slices.Clone(r.content.Changes), r.viewer(ctx)
	for i, c := range changes {
		switch {
		case !c.Resource.IsZero() && !visible(c.Resource):
			c = entry{WhatIfChange: arm.WhatIfChange{ChangeType: c.ChangeType}}
		case c.Resource.IsZero() && !withValues:
			c.After, c.Delta = nil, nil
		}
		c.Effects = slices.Clone(c.Effects)
		for j, f := range c.Effects {
			if id, err := core.ParseID(f.ID); err != nil || !visible(id) {
				c.Effects[j] = f.Hidden()
			}
		}
		changes[i], out.Changes = c, append(out.Changes, c.WhatIfChange)
	}
	out.Unknown = unknownIn(changes)
	return out, nil
}

// Waiting returns the plans for a resource that wait for approval, and that the caller may read.
func (s *Service) Waiting(ctx context.Context, target core.ID) (plans []arm.Plan, _ error) {
	if policies, err := s.Policies(ctx); err != nil || !policies.plansExist {
		return nil, err
	}
	found, err := s.find(ctx, indexOpen, target)
	visible := visibleTo(ctx)
	for _, r := range found {
		if r.State == arm.PlanWaiting && visible(r) {
			shown, err := s.show(ctx, r)
			if err != nil {
				return nil, err
			}
			plans = append(plans, shown)
		}
	}
	return plans, err
}
