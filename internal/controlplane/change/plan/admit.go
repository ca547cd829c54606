package plan

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
)

// Proposal is a request that may need a plan.
type Proposal struct {
	Kind   string
	Target core.ID
	// Owner is the Kubernetes object that the request is for, if any.
	Owner core.Owner
	// Parts identify the request, by names for messages. They may be secret: a plan has only their keyed hashes.
	Parts   map[string]any
	Preview func(context.Context, Start) (Preview, error)
	Source  Source
	// Writers names those whose changes have caused a refresh. Like an author, they cannot approve its plan.
	Writers []string

	// rotation is the approved rotation whose password a refresh delivers, if any.
	rotation *record
	// replacement is the approved plan that has let another resource take the place of a deleted one, if any.
	replacement *record
	// FailsIfRefused is set for a change that only runs the recipe of an existing resource. If its preview is refused, nobody is
	// asked to approve it. The dry runs for a new resource prove less, because its objects may need each other.
	FailsIfRefused bool
}

// Admission allows a request to be accepted. The zero value is for a request that no plan and no approval concerns.
type Admission struct {
	s    *Service
	plan *record
	// binds is the plan that the request's operation gets. It may be noPlan, or a plan that an earlier request has used up.
	binds string
	// environment is the environment that the request changes, if it changes one.
	environment core.ID
}

// Plan returns the name of the request's plan, or "".
func (a Admission) Plan() string {
	if a.plan == nil {
		return ""
	}
	return a.plan.Name
}

// Start returns the values with which a template must run, and false if it has no plan.
func (a Admission) Start() (Start, bool) {
	if a.plan == nil {
		return Start{}, false
	}
	return a.plan.content.start(), true
}

// Bind gives the request's operation its plan. op may be nil.
func (a Admission) Bind(op *core.Operation) {
	if op != nil && a.binds != "" {
		op.Plan = a.binds
	}
}

// Commit uses up the plan and then calls accept, which starts op unless that is nil. Of two concurrent calls for a plan, one fails.
// A plan stays used if the process ends in between, or if it is unknown whether accept has committed.
func (a Admission) Commit(ctx context.Context, op *core.Operation, accept func() error) error {
	if !a.environment.IsZero() {
		defer a.s.o.Feed.Invalidate(a.environment)
	}
	r := a.plan
	if r == nil {
		return accept()
	}
	var before record
	err := a.s.update(ctx, r, func() error {
		before = *r
		if err := r.checkUsable(); err != nil {
			return err
		}
		now := a.s.o.Now().UTC()
		if r.State, r.AppliedAt = arm.PlanApplied, &now; op != nil {
			r.Operation = op.ID
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err = accept(); err == nil || core.IsCode(err, core.CodeUnavailable) || core.IsCode(err, core.CodeInternal) {
		return err
	}
	undoErr := a.s.update(ctx, r, func() error {
		r.summary, r.row.Sealed = before.summary, before.row.Sealed
		return nil
	})
	if undoErr != nil {
		a.s.o.Log.Warn("a plan stays used although its request was refused", "plan", r.Name, "error", undoErr.Error())
	}
	return err
}

// checkUsable returns nil if the plan can be applied, and otherwise says why not.
func (r *record) checkUsable() error {
	var e *core.Error
	switch r.State {
	case arm.PlanReady, arm.PlanApproved:
		return nil
	case arm.PlanWaiting:
		e = core.Errorf(core.CodeApprovalRequired, "the change waits for the approval of plan %s, because %s. Somebody other than its author "+
			"must run `radial plan approve %[1]s`; Radial has changed nothing yet", r.Name, r.Reason)
	case arm.PlanRejected:
		e = core.Errorf(core.CodePlanRejected, "%s rejected plan %s%s. Change the request, or run `radial plan delete %[2]s` to ask again",
			r.Decision.By, r.Name, strings.TrimSuffix(": "+r.Decision.Comment, ": "))
	case arm.PlanApplied:
		e = core.Errorf(core.CodePlanRefused, "plan %s has already been applied, and a plan is used once: make a new one", r.Name)
	case arm.PlanStale:
		e = core.Errorf(core.CodePlanStale, "plan %s is stale: %s. Make a new plan", r.Name, r.Reason)
	case arm.PlanSuperseded:
		e = core.Errorf(core.CodePlanRefused, "plan %s was superseded: %s", r.Name, r.Reason)
	default:
		e = core.Errorf(core.CodePlanRefused, "plan %s expired at %s: make a new one", r.Name, r.ExpiresAt.Format(time.RFC3339))
	}
	e.Target, e.Info = r.Target, []core.ErrorInfo{{Type: arm.InfoPlan, Info: r.Plan}}
	return e
}

// lacksApproval reports whether a request was refused because its plan waits or was rejected.
func lacksApproval(err error) bool {
	return core.IsCode(err, core.CodeApprovalRequired) || core.IsCode(err, core.CodePlanRejected)
}

// planOf returns the name of the plan in an error of [record.checkUsable].
func planOf(refusal error) string { return core.AsError(refusal).Info[0].Info.(arm.Plan).Name }

func (s *Service) admission(ctx context.Context, r *record) (Admission, error) {
	r.explain(ctx)
	if err := r.checkUsable(); err != nil {
		return Admission{}, err
	}
	return Admission{s: s, plan: r, binds: r.Name}, nil
}

// Save previews a request and stores its plan. It changes nothing else, and stores no plan of an unfinished preview.
func (s *Service) Save(ctx context.Context, p Proposal) (arm.Plan, error) {
	r, err := s.draft(ctx, p)
	if err != nil {
		return arm.Plan{}, err
	}
	if err := r.content.unfinished; err != nil {
		return arm.Plan{}, core.Errorf(core.CodeUnavailable, "no plan was saved, because %w: try again", err)
	}
	r.Saved = true
	err = s.create(ctx, r, p.Source.request())
	effects := r.explain(ctx)
	saved := r.Plan
	saved.Effects = textsOf(effects)
	return saved, err
}

// draft previews a request, and returns a plan for it that is not stored.
func (s *Service) draft(ctx context.Context, p Proposal) (*record, error) {
	now := s.o.Now().UTC()
	c, err := s.preview(ctx, p, []byte(rand.Text()), now)
	if err != nil {
		return nil, err
	}
	policies, err := s.Policies(ctx)
	if err != nil {
		return nil, err
	}
	r := &record{content: c}
	r.Plan = arm.Plan{Kind: p.Kind, Target: p.Target.String(), Author: authorOf(ctx, p.Kind), CreatedAt: now, ExpiresAt: now.Add(lifetime)}
	if !p.Owner.IsZero() {
		r.Owner = (*arm.Owner)(&p.Owner)
	}
	if r.assess(policies); len(r.Environments) > 0 {
		r.Changed = c.changed()
	}
	return r, nil
}

// Admit decides about a request that names a plan, or that an environment with approval may concern. If the request has to
// wait, the error is ApprovalRequired and names its plan.
func (s *Service) Admit(ctx context.Context, p Proposal) (Admission, error) {
	if name := p.Source.Plan(); name != "" {
		return s.admitNamed(ctx, p, name)
	}
	open, err := s.openPlans(ctx, p.Target, authorOf(ctx, p.Kind))
	if err != nil {
		return Admission{}, err
	}
	r, err := s.reusePlan(ctx, p, open)
	if err != nil {
		return Admission{}, err
	}
	if r != nil {
		return s.admission(ctx, r)
	}

	r, err = s.draft(ctx, p)
	if err != nil {
		return Admission{}, err
	}
	userWaits := r.State == arm.PlanWaiting && p.Owner.IsZero() && p.Source.HTTP != nil // The others have only the plan to say why.
	if err := r.content.conflict(); err != nil && userWaits {
		return Admission{}, err
	}
	if err := s.requireConsent(ctx, r); err != nil {
		return Admission{}, cmp.Or(s.supersede(ctx, open, "its author has sent a request that is held"), err)
	}
	if f := r.content.Forecasts[p.Target.Key()]; f.Refused && p.FailsIfRefused && r.State == arm.PlanWaiting {
		if p.Kind != arm.PlanOfRefresh { // A refresh has no caller to tell, so its operation starts, and fails in checkRun.
			err = refusalOf(f)
		}
		return Admission{binds: noPlan}, cmp.Or(s.supersede(ctx, open, "its author has sent a request that is refused"), err)
	}

	a, reason := Admission{binds: noPlan}, "its author has sent a request that needs no approval"
	// An operation without a plan deletes nothing, and the refreshes of a rollout or a rotation look for its plan.
	isLookedFor := p.Kind == arm.PlanOfRollout || p.Kind == arm.PlanOfRotation
	if r.State == arm.PlanWaiting || r.Destructive || r.content.deletesAnything() || r.content.protects() || isLookedFor {
		r.inheritApproval(p.rotation)
		r.followReplacement(p.replacement)
		s.noteSecret(ctx, r, p.Owner)
		if r, err = s.createOnce(ctx, p, r); err != nil {
			return Admission{}, err
		}
		a, err = s.admission(ctx, r)
		reason = "its author has sent another request, with plan " + r.Name
	}
	return a, cmp.Or(s.supersede(ctx, open, reason), err)
}

// plansOf returns those of some open plans that were made for a request, and that need a decision or have one.
func (s *Service) plansOf(p Proposal, open []*record) []*record {
	return slices.DeleteFunc(slices.Clone(open), func(r *record) bool {
		return r.State == arm.PlanReady || s.open(r) != nil || r.Kind != p.Kind || !r.content.sameRequest(p.Parts)
	})
}

// reusePlan returns the first open plan of a request that still holds, or nil. It supersedes the later ones.
func (s *Service) reusePlan(ctx context.Context, p Proposal, open []*record) (*record, error) {
	plans := s.plansOf(p, open)
	for i, r := range plans {
		err := s.verify(ctx, p, r)
		if core.IsCode(err, core.CodePlanStale) {
			continue
		}
		if err != nil {
			return nil, err
		}
		return r, s.supersede(ctx, plans[i+1:], "plan "+r.Name+" is for the same request")
	}
	return nil, nil
}

// createOnce stores the plan of a request, and returns the plan to use. A client may repeat a request while that is still being
// previewed. Each repetition then stores a plan, and all of them agree on the one that goes on waiting.
func (s *Service) createOnce(ctx context.Context, p Proposal, r *record) (*record, error) {
	if err := s.create(ctx, r, p.Source.request()); err != nil {
		return nil, err
	}
	if r.State != arm.PlanWaiting {
		return r, nil
	}

	open, err := s.openPlans(ctx, p.Target, r.Author)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(s.plansOf(p, open), func(other *record) bool { return other.Name != r.Name }) {
		return r, nil
	}
	first, err := s.reusePlan(ctx, p, open)
	return cmp.Or(first, r), err
}

// refusalOf returns the error for a change whose forecast is refused. It does not say that nothing has changed, because an earlier
// attempt that needed no plan may have failed halfway.
func refusalOf(f arm.ResourceForecast) error {
	return core.Errorf(core.CodeBadRequest, "the change would fail, so it gets no plan: %s", f.Reason)
}

// openPlans returns the open plans of an author for a target. Approved ones come first, and then the oldest.
func (s *Service) openPlans(ctx context.Context, target core.ID, author string) ([]*record, error) {
	found, err := s.find(ctx, indexOpen, target)
	found = slices.DeleteFunc(found, func(r *record) bool { return !r.isOpen() || r.Author != author })
	rank := func(r *record) int { return slices.Index([]string{arm.PlanRejected, arm.PlanApproved}, r.State) }
	slices.SortFunc(found, func(a, b *record) int {
		return cmp.Or(rank(b)-rank(a), a.CreatedAt.Compare(b.CreatedAt), cmp.Compare(a.Name, b.Name))
	})
	return found, err
}

// supersede ends the plans that earlier requests have left waiting or approved.
func (s *Service) supersede(ctx context.Context, plans []*record, reason string) error {
	for _, r := range plans {
		if r.Saved || r.State != arm.PlanWaiting && r.State != arm.PlanApproved {
			continue
		}
		if err := s.end(ctx, r, arm.PlanSuperseded, reason); err != nil {
			return err
		}
	}
	return nil
}

// Withdraw supersedes the caller's waiting plans for a resource that it has asked to delete, and that does not exist.
func (s *Service) Withdraw(ctx context.Context, target core.ID) error {
	if policies, err := s.Policies(ctx); err != nil || !policies.plansExist {
		return err
	}
	open, err := s.openPlans(ctx, target, authorOf(ctx, arm.PlanOfDeletion))
	if err != nil {
		return err
	}
	return s.supersede(ctx, open, "its author no longer requests the resource")
}

// WithdrawOwned supersedes the plans that a Kubernetes object has left for a target, and no longer requests.
func (s *Service) WithdrawOwned(ctx context.Context, target core.ID, ownerUID string) error {
	if ownerUID == "" {
		return nil
	}
	if policies, err := s.Policies(ctx); err != nil || !policies.plansExist {
		return err
	}
	open, err := s.find(ctx, indexOpen, target)
	if err != nil {
		return err
	}
	open = slices.DeleteFunc(open, func(r *record) bool { return r.Owner == nil || r.Owner.UID != ownerUID })
	return s.supersede(ctx, open, "its Kubernetes object no longer requests the change")
}

func (s *Service) admitNamed(ctx context.Context, p Proposal, name string) (Admission, error) {
	r, err := s.readOwn(ctx, name)
	if err != nil {
		return Admission{}, err
	}
	if r.Kind != p.Kind || !r.target().Equal(p.Target) {
		return Admission{}, core.Errorf(core.CodePlanRefused, "plan %s is for another request (%s of %s): use a plan of this one",
			r.Name, r.Kind, r.Target)
	}
	if err := s.open(r); err != nil {
		return Admission{}, err
	}
	if parts := r.content.Request.differing(r.content.hash(p.Parts)); len(parts) > 0 {
		return Admission{}, core.Errorf(core.CodePlanStale, "the request differs from that of plan %s in %s. "+
			"Nothing was changed: make a new plan", r.Name, core.Truncate(strings.Join(parts, ", "), 500))
	}
	if err := r.checkUsable(); err != nil {
		return Admission{}, err
	}
	if err := s.verify(ctx, p, r); err != nil {
		return Admission{}, err
	}
	return s.admission(ctx, r)
}

// readOwn returns a plan of the caller. Its request contains its author's secrets, so nobody else may use it.
func (s *Service) readOwn(ctx context.Context, name string) (*record, error) {
	r, err := s.readVisible(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := r.checkAuthor(ctx); err != nil {
		return nil, err
	}
	return r, nil
}

// verify previews the request of a plan again. If anything has moved, it ends the plan and fails with PlanStale.
func (s *Service) verify(ctx context.Context, p Proposal, r *record) error {
	found, err := s.moved(ctx, p, r)
	if err != nil || len(found) == 0 {
		return err
	}
	stale := staleError(r.Name, found, auth.Viewer(ctx), "Nothing was changed: make a new plan")
	reason := "something that it depends on has changed"
	if d := found[0]; r.mayName(d.about) {
		reason = core.Truncate(d.text, 500)
	}
	if err := s.end(ctx, r, arm.PlanStale, reason); err != nil {
		return fmt.Errorf("cannot end a stale plan: %w", err)
	}
	if r.State == arm.PlanApplied { // A concurrent request has applied it, and so caused the differences.
		return core.Errorf(core.CodePlanRefused, "%s", r.checkUsable())
	}
	return stale
}

// moved lists what has changed since a plan was made. That includes the objects with which its template now conflicts. It
// fails with ServiceUnavailable if an unfinished preview cannot tell.
func (s *Service) moved(ctx context.Context, p Proposal, r *record) (found []difference, _ error) {
	now, err := s.preview(ctx, p, r.content.Key, r.content.Time)
	if err != nil {
		for _, d := range core.AsError(err).Details {
			if d.Code == core.CodeConflict {
				found = append(found, differs(core.ID{}, "%s", d.Message))
			}
		}
		if len(found) > 0 {
			return found, nil
		}
		return nil, err
	}
	policies, err := s.Policies(ctx)
	if err != nil {
		return nil, err
	}
	filled, err := s.filledSince(ctx, r, now)
	if err != nil {
		return nil, err
	}
	found, assessed := append(r.content.compare(now), filled...), &record{content: now}
	if r.Destructive { // It stays so if a Job that it deletes has finished since.
		now.Destruction = cmp.Or(now.Destruction, "was destructive")
	}
	assessed.assess(policies)
	if !slices.Equal(assessed.Environments, r.Environments) {
		found = append(found, differs(core.ID{}, "other environments now require its approval"))
	}
	if len(found) > 0 && now.unfinished != nil {
		if found = r.content.compareCauses(now); len(found) == 0 {
			return nil, core.Errorf(core.CodeUnavailable, "cannot check plan %s, because %w. Nothing was changed, and the plan is kept: "+
				"try again", r.Name, now.unfinished)
		}
	}
	return found, nil
}
