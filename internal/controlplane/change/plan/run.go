package plan

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// run is the [plancheck.Checker] of an operation. The zero value allows what needs no approval, and deletes nothing.
type run struct {
	// plan is nil if the operation has none.
	plan *record
	// row and forecast are the plan's entries for the operation's resource.
	row      row
	forecast arm.ResourceForecast
	// objects holds the plan's changes of objects outside the control plane, by key.
	objects map[string]entry
	// replaced lists the outputs that an earlier operation has replaced, and whose deletion it has postponed.
	replaced []string
}

func (r *run) name() string {
	if r.plan == nil {
		return noPlan
	}
	return r.plan.Name
}

// refuse returns the error for differences that were found during the run.
func (r *run) refuse(found ...difference) error {
	if len(found) == 0 {
		return nil
	}
	return staleError(r.name(), found, func(core.ID) bool { return true }, "The run stopped before this change: make a new plan")
}

// unapproved returns the error for a change that needs an approval which its operation does not have.
func unapproved(what string) error {
	return core.Errorf(core.CodePlanRefused, "the operation %s, which needs an approved plan that lists it. "+
		"Send the request again, or make its plan with --save-plan", what)
}

// CheckDeletion implements [plancheck.Checker].
func (r *run) CheckDeletion(o plancheck.Object) error {
	replacedEarlier := slices.ContainsFunc(r.replaced, func(id string) bool { return keyOf(id) == o.Key })
	if r.row.isConnectionSecret(o.Key) || replacedEarlier {
		return nil
	}
	if r.plan == nil {
		return unapproved("would delete or replace " + o.Name)
	}

	foreseen := func(f arm.ObjectForecast) bool {
		mayBeDeleted := deletes(f) || isUnknown(f)
		sameID := f.ID != "" && keyOf(f.ID) == o.Key
		sameAddress := o.Address != "" && f.Address == o.Address
		return mayBeDeleted && (sameID || sameAddress)
	}
	if r.row.takesAll(r.forecast) || slices.ContainsFunc(r.forecast.Objects, foreseen) {
		return nil
	}

	planned, listed := r.objects[o.Key]
	if !listed && o.UID != "" { // Two scopes can lead to one cluster.
		for _, c := range r.objects {
			if c.uid() == o.UID {
				planned = c
			}
		}
	}

	deletionIsListed := planned.action() == change.Delete || planned.action() == change.Unknown
	isAnotherObject := planned.uid() != "" && o.UID != "" && planned.uid() != o.UID
	switch {
	case !deletionIsListed:
		return r.refuse(differs(core.ID{}, "it does not list the deletion of %s", readable(o.Name)))
	case isAnotherObject:
		return r.refuse(differs(core.ID{}, "%s has been replaced by another object of its name", readable(o.Name)))
	}
	return nil
}

// CheckWrite implements [plancheck.Checker]. An object that is as the template wants it passes, because an earlier attempt of the
// operation may have written it.
func (r *run) CheckWrite(key string, observe func() (plancheck.Object, error)) error {
	planned, listed := r.objects[key]
	if !listed || planned.action() == change.Unknown {
		return nil
	}
	o, err := observe()
	if core.IsCode(err, core.CodeConflict) && (planned.Reason == "" || planned.Partial) { // Its preview had found no conflict.
		return r.refuse(differs(core.ID{}, "%s", err))
	} else if err != nil {
		return err
	}
	var moved string
	switch paths := unplanned(planned.Delta, o.Delta); {
	case planned.action() == change.Create:
		if !o.Missing && len(o.Delta) > 0 {
			moved = "has been created"
		}
	case o.Missing:
		moved = "has been deleted"
	case planned.uid() != "" && planned.uid() != o.UID:
		moved = "has been replaced by another object of its name"
	case len(paths) > 0 && !planned.Partial:
		moved = "has changed in " + strings.Join(paths, ", ")
	}
	if moved == "" {
		return nil
	}
	return r.refuse(differs(core.ID{}, "%s %s", readable(o.Name), moved))
}

// CheckContent implements [plancheck.Checker].
func (r *run) CheckContent(subject, digest string) error {
	switch {
	case r.plan == nil:
		return nil
	case subject == plancheck.Recipe:
		return r.refuse(r.row.compareDigest(r.forecast.Digest, digest)...)
	}
	if planned, listed := r.plan.content.Links[subject]; listed && !slices.Contains(planned, digest) {
		return r.refuse(differs(core.ID{}, "%s has changed", subject))
	}
	return nil
}

// checkApproved refuses a change if one of the policies demands an approval that the operation does not have. A plan that makes an
// environment demand approval needs none from it. what describes a change that destroys nothing.
func (r *run) checkApproved(policies []policy, changes bool, destruction, what string) error {
	for _, p := range policies {
		approved := r.plan != nil &&
			(slices.Contains(r.plan.Environments, p.environment.String()) || r.plan.content.Rows[p.environment.Key()].Protects)
		if !approved && p.demands(changes, destruction != "") {
			return unapproved(cmp.Or(destruction, what) + " in environment " + p.environment.Name())
		}
	}
	return nil
}

// checkNested decides about a write or a deletion by a running operation.
func (s *Service) checkNested(ctx context.Context, r *run, c admission.Pending, concerned []policy) error {
	planned := &content{}
	if r.plan != nil {
		planned = r.plan.content
	}
	now, err := s.rowOf(ctx, planned, c.Stored, preview.RowOf(c))
	if err != nil {
		return err
	}
	destruction := cmp.Or(now.Destruction, now.Abandonment)
	if err := r.checkApproved(concerned, now.changes(), destruction, "changes "+nameOf(now.ID)); err != nil || r.plan == nil {
		return err
	}

	then, listed := planned.Rows[now.ID.Key()]
	destructionIsListed := then.Destruction != "" && then.Deleted == now.Deleted
	deletedInAnyState := now.Deleted && then.Before == nil
	changedSincePlan := !maps.Equal(then.Before, now.Before) && !deletedInAnyState

	switch names := then.After.differing(now.After); {
	case now.Destruction != "" && !destructionIsListed && !r.mayDelete(now):
		return r.refuse(differs(now.ID, "the operation %s, which the plan does not list", now.Destruction))
	case !listed && now.changes() && !planned.isIncomplete():
		return r.refuse(differs(now.ID, "it does not list the change of %s", nameOf(now.ID)))
	case !listed || !now.changes():
		return nil
	case planned.isSuccessor(c.Stored):
		return r.refuse(replaced(now.ID))
	case changedSincePlan:
		return r.refuse(compareFields(now.ID, then.Before, now.Before)...)
	case then.After != nil && len(names) > 0:
		return r.refuse(differs(now.ID, "%s would get another value of %s", nameOf(now.ID), strings.Join(names, ", ")))
	}
	return nil
}

// mayDelete reports whether the plan lists the deletion of a resource as possible, or as that of a recipe's output.
func (r *run) mayDelete(now row) bool {
	return now.Deleted && (r.CheckDeletion(plancheck.Object{Key: now.ID.Key()}) == nil ||
		slices.ContainsFunc(r.plan.content.Changes, func(c entry) bool {
			return c.action() == change.Unknown && (c.Key == now.ID.Key() || c.Resource.Equal(now.ID))
		}))
}

// Bind is the [worker.Middleware] that runs operations within their plans. One that may run a recipe is also checked against its plan
// and its approval before it starts; see [Service.checkRun].
func (s *Service) Bind(resourceType string, next worker.Controller) worker.Controller {
	runsRecipes := resourceType == worker.AnyType

	return outlastOutages(worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
		bound, concerned, err := s.bind(ctx, job)
		if err != nil {
			return worker.Outcome{}, err
		}

		if r, guarded := job.PlanCheck.(*run); guarded && runsRecipes {
			if err := s.checkRun(ctx, r, job, concerned); err != nil {
				return worker.Outcome{}, err
			}
		}
		return next.Run(bound, job)
	}))
}

// outlastOutages makes an operation with an approved plan wait for a cluster that does not answer. Its plan is used up, so a failure
// would cost another approval. If the cluster was already away when the plan was made, it may be gone for good, so the run fails.
func outlastOutages(next worker.Controller) worker.Controller {
	return worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
		ctx, hadOutage := kubernetes.WatchOutages(ctx)
		out, err := next.Run(ctx, job)

		r, guarded := job.PlanCheck.(*run)
		approved := guarded && r.plan != nil && len(r.plan.Environments) > 0
		if approved && hadOutage() && !r.plan.content.DuringOutage {
			job.RepeatIfFailed("A cluster does not answer, or fails; plan " + r.plan.Name + " stays approved, and is tried again. " +
				"To give up, run `radial operation cancel " + job.Operation.ID + "`")
		}
		return out, err
	})
}

// boundKey is the key of the [run] in the context of an operation, by which [Service.Gate] knows the plan of its writes. Without
// one, the gate refuses every nested write that needs approval.
type boundKey struct{}

// bind sets the plan check of a job. It returns the context for the job, and the policies that concern its resource.
func (s *Service) bind(ctx context.Context, job *worker.Job) (context.Context, []policy, error) {
	policies, err := s.Policies(ctx)
	if err != nil {
		return ctx, nil, err
	}
	stored := job.Resource
	concerned, err := s.policiesOf(ctx, policies, stored)
	if err != nil {
		return ctx, nil, err
	}

	name, kind := job.Operation.Plan, job.Operation.Kind
	unguarded := name == "" && len(concerned) == 0
	forContainer := identity.IsType(stored.ID.Type()) && job.Operation.Parent != "" && name == "" // Its request has passed the gate.
	neverWaits := !kind.NeedsApproval() || s.isAdoptionEnd(kind, stored) || forContainer
	if unguarded || neverWaits {
		job.PlanCheck = plancheck.None
		return ctx, nil, nil
	}

	r := &run{row: row{ID: stored.ID, Stateless: s.o.Provider.DriverOf(stored.ID).Stateless}}
	if status, err := resource.ReadStatus(stored); err == nil {
		r.replaced = status.ReplacedOutputs
	}

	if hasPlan := name != "" && name != noPlan; hasPlan {
		if r.plan, err = s.applied(ctx, name); err != nil {
			return ctx, nil, err
		}
		key := stored.ID.Key()
		r.forecast = r.plan.content.Forecasts[key]
		r.objects = map[string]entry{}
		r.row.Estimated = r.plan.content.Rows[key].Estimated
		r.row.Deleted = r.plan.content.Rows[key].Deleted && kind == core.KindDelete
		for _, c := range r.plan.content.Changes {
			if c.Resource.IsZero() && c.Key != "" {
				r.objects[c.Key] = c
			}
		}
	}
	job.PlanCheck = r
	return context.WithValue(ctx, boundKey{}, r), concerned, nil
}

// applied returns an applied plan with its content. Nobody may change it.
func (s *Service) applied(ctx context.Context, name string) (*record, error) {
	if r := s.running.Load(); r != nil && r.Name == name {
		return r, nil
	}
	r, err := s.read(ctx, name)
	if core.IsCode(err, core.CodeNotFound) {
		return nil, core.Errorf(core.CodePlanRefused, "plan %s was deleted while it was being applied: make a new one", name)
	}
	if err == nil {
		err = s.open(r)
	}
	if err == nil {
		s.running.Store(r)
	}
	return r, err
}

// checkRun previews the operation of a resource, and refuses one that exceeds its plan or needs an approval that it lacks.
func (s *Service) checkRun(ctx context.Context, r *run, job *worker.Job, concerned []policy) error {
	op, resumed := job.Operation, job.Resumed()
	pending := preview.Row{
		Resource: job.Resource, Uses: usesOf(s.o, job.Resource), Pending: op.Verb, Kind: op.Kind, Deleted: op.Kind == core.KindDelete,
	}
	now, err := s.forecast(ctx, pending, resumed)
	if err != nil {
		return err
	}
	if now.Refused && r.plan == nil && isRefresh(op.Kind) {
		return refusalOf(now)
	}

	destruction := r.row.destructionOf(now) // The row has no earlier state, so only certain deletions count. Each is checked again.
	err = r.checkApproved(concerned, changesObjects(now) && !resumed, destruction, "changes objects of "+nameOf(r.row.ID))
	if err != nil || r.plan == nil {
		return err
	}
	planned := r.plan.content.Rows[r.row.ID.Key()]
	// The forecast of a resource with unknown values lists nothing if the resource had no objects to lose.
	hadUnknownValues := planned.After == nil && !planned.Deleted
	inexact := resumed || (hadUnknownValues && len(r.forecast.Objects) == 0)
	return r.refuse(r.row.exceeding(r.forecast, now, inexact)...)
}

// forecast predicts one pending operation. It has no time limit of its own, because a worker has used up the plan by then.
func (s *Service) forecast(ctx context.Context, pending preview.Row, resumed bool) (arm.ResourceForecast, error) {
	ctx, _ = redact.With(ctx)
	a, err := s.o.WhatIf.Predict(ctx, preview.Question{ID: pending.Resource.ID, Rows: []preview.Row{pending}, Resumed: resumed})
	switch {
	case ctx.Err() != nil, core.IsCode(err, core.CodeUnavailable):
		return arm.ResourceForecast{}, cmp.Or(err, ctx.Err())
	case err != nil:
		return arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: "its recipe cannot be previewed: " + err.Error()}, nil
	case len(a.Results) == 0:
		return arm.ResourceForecast{Effect: arm.EffectNone}, nil
	}
	return preview.Changed(ctx, a.Results[0].Forecast), nil
}
