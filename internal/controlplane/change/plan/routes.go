package plan

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/records"
)

// maxComment limits the comment of a decision, in bytes.
const maxComment = 1000

// API serves [arm.PlansPath].
type API struct {
	*Service
	// Send serves the stored request of a plan as a request of the caller of from, with that caller's present rights.
	Send func(from *armhttp.Request, stored *http.Request) error
}

// Routes registers the routes. Any role is enough for those of plans, because each plan decides who may use it.
func (s API) Routes(add func(pattern string, methods auth.Methods)) {
	const plans = "planes/{planeType}/{plane}/providers/" + Type
	add(plans, auth.Methods{"GET": auth.AnyRole.To(s.list).As(quota.LongPolls)})
	add(plans+"/{name}", auth.Methods{
		"GET":    auth.AnyRole.To(s.get).As(quota.LongPolls),
		"DELETE": auth.AnyRole.To(s.delete).Within(boundary.Exempt),
	})
	add(armhttp.SystemPattern+"/planforecast", auth.Methods{"GET": auth.AtQuery("id", auth.Operate).To(s.forecast).As(quota.Evaluations)})
	add(plans+"/{name}/approve", auth.Methods{"POST": auth.AnyRole.To(s.decide(true)).Within(boundary.Exempt)})
	add(plans+"/{name}/reject", auth.Methods{"POST": auth.AnyRole.To(s.decide(false)).Within(boundary.Exempt)})
	add(plans+"/{name}/apply", auth.Methods{"POST": auth.AnyRole.To(s.apply).Within(boundary.InHandler)})
}

func respond(w http.ResponseWriter, body any) error {
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, body)
}

// poll calls read until it reports news or the request's wait ends, and again after each change of a plan.
func (s API) poll(r *armhttp.Request, read func() (news bool, _ error)) error {
	wait, cancel := context.WithTimeout(r.Context(), r.Wait())
	defer cancel()
	task.CancelOn(wait, s.o.Stopping, cancel)
	changes := s.o.Feed.SubscribeFromNow()
	for {
		if news, err := read(); news || err != nil || wait.Err() != nil {
			return err
		}
		for changed := false; !changed && wait.Err() == nil; {
			batch, _ := changes.Next(wait)
			changed = batch.Reset || slices.ContainsFunc(batch.Changes, func(c store.Change) bool { return IsPlan(c.ID) })
		}
	}
}

func (s API) list(w http.ResponseWriter, r *armhttp.Request) error {
	page, err := r.Page()
	if err != nil {
		return err
	}
	state, target, affected := r.Query("state"), r.Query("target"), strings.EqualFold(r.Query("affected"), "true")
	var out arm.PlanList
	err = s.poll(r, func() (bool, error) {
		out = arm.PlanList{Value: []arm.Plan{}}
		revision, visible := sha256.New(), visibleTo(r.Context())
		next, err := s.table.VisitPage(r.Context(), page.Limit, page.After, func(stored records.Record[summary]) {
			p := s.recordOf(stored)
			hasState := state == "" || strings.EqualFold(state, p.State)
			hasTarget := target == "" || keyOf(target) == keyOf(p.Target)
			if hasState && hasTarget && visible(p) {
				if affected && p.State == arm.PlanWaiting {
					p.Affected = p.affected(r.Context())
				}
				out.Value = append(out.Value, p.Plan)
				fmt.Fprintln(revision, p.Name, p.State)
			}
		})
		out.NextLink, out.Revision = r.NextLink(next), fmt.Sprintf("%.8x", revision.Sum(nil))
		return out.Revision != r.Query("revision"), err
	})
	if err != nil {
		return err
	}
	return respond(w, out)
}

// load reads the plan of a route, and charges its content to the request.
func (s API) load(r *armhttp.Request) (*record, error) {
	p, err := s.readVisible(r.Context(), strings.ToLower(r.Vars["name"]))
	if err != nil {
		return nil, err
	}
	const copies = 8
	return p, budget.From(r.Context()).Need(copies * len(p.row.Sealed[secretContent]))
}

func (s API) get(w http.ResponseWriter, r *armhttp.Request) error {
	var p *record
	err := s.poll(r, func() (_ bool, err error) {
		p, err = s.load(r)
		return err == nil && !strings.EqualFold(p.State, r.Query("state")), err
	})
	if err != nil {
		return err
	}
	out, err := s.show(r.Context(), p)
	if err != nil {
		return err
	}
	if !strings.EqualFold(p.State, r.Query("state")) { // A client that only waits must not keep the clusters watched.
		out.Effects = slices.Concat(out.Effects, s.readerEffects(r.Context(), p), s.clientEffects(r.Context(), p))
	}
	return respond(w, out)
}

// decide returns the handler that approves or rejects a plan. An approved plan can still be rejected, also by its author.
func (s API) decide(approve bool) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		comment, err := readComment(w, r)
		if err != nil {
			return err
		}
		p, err := s.load(r)
		if err != nil {
			return err
		}
		ctx, state, refusal := r.Context(), arm.PlanRejected, ""
		if err = s.open(p); err == nil && approve {
			state = arm.PlanApproved
			refusal, err = whyNotApprove(ctx, p)
		} else if err == nil && p.Author != authorOf(ctx, "") {
			refusal, err = lacksRole(ctx, p)
		}
		if err != nil {
			return err
		}
		if refusal != "" {
			audit(ctx, p, false, refusal)
			return core.Errorf(core.CodeForbidden, "%s", refusal).WithTarget(p.ID)
		}
		err = s.update(ctx, p, func() error {
			if p.State != arm.PlanWaiting && (approve || p.State != arm.PlanApproved) {
				return core.Errorf(core.CodePlanRefused, "plan %s does not wait for approval: it is %s", p.Name, p.State)
			}
			p.State, p.Decision = state, &arm.PlanDecision{Approved: approve, By: authorOf(ctx, ""), At: s.o.Now().UTC(), Comment: comment}
			p.row = p.row.Confirmed()
			return nil
		})
		if err != nil {
			return err
		}
		audit(ctx, p, true, fmt.Sprintf("%s the plan of %s for %s (%s)", strings.ToLower(state), p.Author, p.Target, p.Summary))
		return respond(w, p.Plan)
	}
}

func audit(ctx context.Context, p *record, allowed bool, reason string) {
	if caller := auth.From(ctx); caller != nil {
		caller.AuditDecision(auth.Approve, p.ID, allowed, reason)
	}
}

func readComment(w http.ResponseWriter, r *armhttp.Request) (string, error) {
	var body arm.PlanComment
	raw, err := armhttp.ReadBody(w, r, armhttp.MediaJSON)
	if err == nil && len(bytes.TrimSpace(raw)) > 0 {
		err = armhttp.Decode(raw, &body)
	}
	if err == nil && len(body.Comment) > maxComment {
		err = core.Errorf(core.CodeInvalidContent, "comment has %d bytes: at most %d are allowed", len(body.Comment), maxComment)
	}
	return body.Comment, cmp.Or(err, armhttp.CheckPrintable("comment", body.Comment))
}

func (s API) apply(w http.ResponseWriter, r *armhttp.Request) error {
	p, err := s.load(r)
	if err != nil {
		return err
	}
	if err := p.checkApplier(r.Context()); err != nil {
		return err
	}
	if err := cmp.Or(p.checkUsable(), p.checkRequest()); err != nil {
		return err
	}
	var request Request
	if _, err := s.unseal(p, secretRequest, &request); err != nil {
		return err
	}
	if err := s.Send(r, request.build(r.Request, p.Name)); err != nil {
		return err
	}
	if p, err = s.read(r.Context(), p.Name); err != nil {
		return err
	}
	if p.State != arm.PlanApplied { // The request had nothing to do, like the deletion of something that is gone.
		const reason = "its target no longer exists"
		if err := s.end(r.Context(), p, arm.PlanStale, reason); err != nil {
			return err
		}
		return core.Errorf(core.CodePlanStale, "plan %s is stale: %s", p.Name, reason)
	}
	return respond(w, p.Plan)
}

// delete removes a plan for its author or an approver. A plan that is being applied stays, because its operations read it.
func (s API) delete(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	p, err := s.load(r)
	if err != nil {
		return err
	}
	if p.Author != authorOf(ctx, "") {
		if refusal, err := lacksRole(ctx, p); err != nil {
			return err
		} else if refusal != "" {
			return core.Errorf(core.CodeForbidden, "only its author and approvers can delete plan %s, and %s", p.Name, refusal)
		}
	}
	if p.State == arm.PlanApplied {
		return core.Errorf(core.CodePlanRefused, "plan %s was applied, and stays as the record of that until %s", p.Name,
			p.ExpiresAt.Add(lifetime).Format("2006-01-02"))
	}
	if asksAgain := p.isOpen() && (p.Owner != nil || p.Kind == arm.PlanOfRefresh || p.Author == server); asksAgain || p.Unattended {
		p.State, p.Deleted = arm.PlanSuperseded, true
		err = s.write(tenant.WithOperation(ctx, core.Operation{Tenant: tenant.Anonymous}), p)
	} else {
		err = s.table.Remove(ctx, p.row)
	}
	if core.IsCode(err, store.CodeChanged) {
		return core.Errorf(core.CodeConflict, "plan %s has just changed: look at it again", p.Name)
	} else if err != nil {
		return err
	}
	w.WriteHeader(http.StatusOK)
	return nil
}
