package plan

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/store/records"
)

// A switch to an empty database has its consent before it gets a plan, which then only asks a second person. That one approval also covers
// the deletion of the resource whose place is taken.

// indexReplaced finds an applied plan by that resource.
const indexReplaced records.Index = "System.Resources/planReplacements"

// withConsentedSwitch adds to the proposal of a write the switch that its run has the consent for, which no preview need show.
func withConsentedSwitch(p Proposal, next core.Resource, data abandonment.State) Proposal {
	summary := data.SummarizeConsented()
	if summary == nil {
		return p
	}

	var replaces core.ID
	if origin := data.Origin(); origin != nil {
		replaces = origin.Resource
	}
	p.Parts["the data that it leaves"] = replaces.Key()

	predict := p.Preview
	p.Preview = func(ctx context.Context, start Start) (Preview, error) {
		v, err := predict(ctx, start)
		for i, f := range v.Forecasts {
			if keyOf(f.ID) == next.ID.Key() && len(f.Abandons) == 0 {
				v.Forecasts[i].Abandons = summary
			}
		}
		v.Replaces = replaces
		return v, err
	}
	return p
}

// requireConsent refuses a request whose plan would wait although its operation is going to be held, so that nobody approves it in vain.
func (s *Service) requireConsent(ctx context.Context, r *record) error {
	writes := slices.Contains([]string{arm.PlanOfWrite, arm.PlanOfDeployment, arm.PlanOfStack}, r.Kind)
	if r.State != arm.PlanWaiting || !writes || s.o.RequireConsent == nil {
		return nil
	}

	var rows []core.Resource
	for _, e := range r.content.Changes {
		if row, listed := r.content.Rows[e.Resource.Key()]; listed && !row.Deleted {
			rows = append(rows, row.next)
		}
	}
	return s.o.RequireConsent(ctx, rows, r.content.Forecasts)
}

// replacementOf returns the approved plan that has let another resource take the place of one, or nil. A resource that has been requested
// again since has none.
func (s *Service) replacementOf(ctx context.Context, stored core.Resource) (*record, error) {
	plans, err := s.find(ctx, indexReplaced, stored.ID)
	if err != nil {
		return nil, err
	}

	for _, r := range plans {
		isApproved := r.State == arm.PlanApplied && r.Decision != nil && !r.row.Restored() && r.Decision.At.After(s.o.Resumed())
		isCurrent := r.CreatedAt.After(stored.SystemData.LastModifiedAt) && s.o.Now().Before(r.ExpiresAt)
		if isApproved && isCurrent && s.open(r) == nil && r.content.Replaces.Equal(stored.ID) {
			return r, nil
		}
	}
	return nil, nil
}

// DeleteReplaced asks for the deletion of a pending one although it has users, because the resource that replaces it needs its objects. The
// request is the server's own, so it takes only the deadline from ctx, and nothing of an operation that runs in that.
func (s *Service) DeleteReplaced(ctx context.Context, r core.Resource) error {
	own, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	return s.repeatDeletion(own, r, summary{Author: server})
}

// followReplacement approves the new plan of a deletion that the approved plan of a replacement has named, if its data can be recovered.
func (r *record) followReplacement(replacement *record) {
	if replacement == nil || r.State != arm.PlanWaiting {
		return
	}
	isUnasked := func(environment string) bool { return !slices.Contains(replacement.Environments, environment) }
	mayBeFinal := func(e effect) bool { return e.severity == lostData || e.severity == possibleLoss }
	if slices.ContainsFunc(r.Environments, isUnasked) || slices.ContainsFunc(r.content.effects(r.mayName), mayBeFinal) {
		return
	}

	r.State, r.Decision = arm.PlanApproved, replacement.Decision
	r.Reason = "it completes the replacement of plan " + replacement.Name
}

// filledSince lists the databases that a waiting plan calls empty, and that a restore or a copy has filled since. No other reason for which
// a new preview lacks the switch ends the wait, because the database may still be empty.
func (s *Service) filledSince(ctx context.Context, r *record, now *content) (found []difference, _ error) {
	for _, key := range slices.Sorted(maps.Keys(now.Rows)) {
		if r.State != arm.PlanWaiting || r.content.Rows[key].Abandonment == "" || now.Rows[key].Abandonment != "" {
			continue
		}

		edges, _ := s.o.Provider.Outline(now.Rows[key].next)
		for _, e := range edges {
			if e.Kind != core.EdgeConnection {
				continue
			}
			target, _, err := s.o.Store.Get(ctx, e.To)
			if err != nil && !core.IsCode(err, core.CodeNotFound) {
				return nil, err
			}
			data, err := abandonment.Of(target)
			if err != nil {
				return nil, err
			}
			if data.Replaced().After(r.CreatedAt) {
				found = append(found, differs(e.To, "%s has received data", nameOf(e.To)))
			}
		}
	}
	return found, nil
}

// MayStartEmpty reports whether the run of a forecast creates something that holds data, or may do so, and gets no earlier data back.
func MayStartEmpty(f arm.ResourceForecast) bool {
	if len(f.Abandons) > 0 {
		return slices.ContainsFunc(f.Abandons, abandonment.StartsEmpty)
	}
	return isIncomplete(f) || slices.ContainsFunc(f.Objects, func(o arm.ObjectForecast) bool {
		id := idOf(o)
		c := change.Change{ID: id, Address: o.Address, Action: change.Action(o.Action)}
		createsResource := c.Action == change.Create && strings.EqualFold(id.Plane.Type, "radius")
		return isUnknown(o) || createsResource || len(abandonment.Created([]change.Change{c})) > 0
	})
}

// MayBeApproved reports whether somebody has approved the plan of an operation, or that plan cannot be read.
func (s *Service) MayBeApproved(ctx context.Context, op core.Operation) bool {
	if op.Plan == "" || op.Plan == noPlan {
		return false
	}
	r, err := s.applied(ctx, op.Plan)
	if err != nil {
		return true
	}
	return len(r.Environments) > 0
}
