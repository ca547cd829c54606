package consent

import (
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
)

// This file has the three moments at which a switch is judged: a write, a plan and a run.

// CheckWrite implements [resource.Options].AskConsent.
func (s *Service) CheckWrite(
	ctx context.Context, c admission.Pending, left *abandonment.HeldSwitch,
) (*abandonment.SwitchesConsented, error) {
	next := c.Resource()
	switches, err := s.connectionSwitches(ctx, next, nil)
	if err != nil {
		return nil, err
	}

	byRun := false
	if left != nil {
		f, err := s.Plans.ForecastWrite(ctx, c)
		if err != nil {
			return nil, err
		}
		if byRun = plan.MayStartEmpty(f); byRun {
			switches = append(switches, *left)
		}
	}
	if len(switches) == 0 {
		return nil, nil
	}

	if err := s.requireAll(ctx, next, switches); err != nil {
		return nil, err
	}
	return &abandonment.SwitchesConsented{Time: next.SystemData.LastModifiedAt, ByRun: byRun}, nil
}

// CheckPlanned implements [plan.Options].RequireConsent.
func (s *Service) CheckPlanned(ctx context.Context, rows []core.Resource, forecasts map[string]arm.ResourceForecast) error {
	for _, next := range rows {
		switches, err := s.connectionSwitches(ctx, next, rows)
		if err != nil {
			return err
		}
		if err := s.requireAll(ctx, next, switches); err != nil {
			return err
		}

		data, err := abandonment.Of(next)
		if err != nil {
			return err
		}
		ofConnections := len(data.SwitchedConnections(next)) // Their summaries follow that of the run.
		summaries := forecasts[next.ID.Key()].Abandons
		if len(summaries) <= ofConnections || !abandonment.StartsEmpty(summaries[0]) {
			continue
		}
		guarded, err := s.GuardsOwnData(ctx, next)
		if err != nil {
			return err
		}
		if guarded {
			if err := s.CheckOwnSwitch(ctx, next); err != nil {
				return err
			}
		}
	}
	return nil
}

// GuardsOwnData reports whether a run of a resource needs consent to leave the data that the resource has.
func (s *Service) GuardsOwnData(ctx context.Context, r core.Resource) (bool, error) {
	status, err := resource.ReadStatus(r)
	if err != nil {
		return false, err
	}
	// A held run has cleared the last one, which is all that shows the success of a recipe without values.
	hasRun := status.IsProvisioned() || status.RecipeError == core.CodeDataLossRefused
	if !hasRun || resource.IsExisting(r) || !status.Data.MayLeaveOwnData(s.Now()) {
		return false, nil
	}
	return s.keepsData(ctx, r.Environment)
}

// CheckOwnSwitch returns nil if a resource has the consent to leave its data for an empty database.
func (s *Service) CheckOwnSwitch(ctx context.Context, r core.Resource) error {
	status, err := resource.ReadStatus(r)
	if err != nil {
		return err
	}
	database, own := core.StringAt(status.ComputedValues, "database"), abandonment.PeerOf(r, status.Data)
	return s.require(ctx, r, abandonment.HeldSwitch{Evidence: abandonment.OwnData, Detail: database, Empty: r, From: own})
}

func (s *Service) requireAll(ctx context.Context, r core.Resource, switches []abandonment.HeldSwitch) error {
	for _, sw := range switches {
		if err := s.require(ctx, r, sw); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) keepsData(ctx context.Context, environment core.ID) (bool, error) {
	settings, err := s.Provider.RecoverySettings(ctx, environment)
	return settings.KeepsRemovedData(), err
}

// connectionSwitches returns those that a write makes, and that need consent. planned has the resources that its request writes first.
func (s *Service) connectionSwitches(
	ctx context.Context, next core.Resource, planned []core.Resource,
) (all []abandonment.HeldSwitch, _ error) {
	data, err := abandonment.Of(next)
	if err != nil {
		return nil, err
	}
	for _, sw := range data.SwitchedConnections(next) {
		from, err := s.Records.Resource(ctx, sw.From)
		if err != nil {
			return nil, err
		}
		guarded, err := s.isGuarded(ctx, from)
		if err != nil {
			return nil, err
		}
		empty, err := s.targetOf(ctx, next, sw.Connection, planned)
		if err != nil {
			return nil, err
		}

		ofEmpty, err := abandonment.Of(empty)
		if err != nil {
			return nil, err
		}
		ofEarlier, err := abandonment.Of(from)
		if err != nil {
			return nil, err
		}

		hasReceivedData := !ofEmpty.CopiedFrom().IsZero()
		if guarded && !hasReceivedData {
			earlier := abandonment.PeerOf(from, ofEarlier)
			held := abandonment.HeldSwitch{Evidence: abandonment.Connection, Detail: sw.Connection, Empty: empty, From: earlier}
			all = append(all, held)
		}
	}
	return all, nil
}

// targetOf returns the resource that a connection leads to. It is among the planned ones, or stored.
func (s *Service) targetOf(ctx context.Context, r core.Resource, connection string, planned []core.Resource) (core.Resource, error) {
	edges, _ := s.Provider.Outline(r)
	i := slices.IndexFunc(edges, func(e core.Edge) bool { return e.Kind == core.EdgeConnection && e.Name == connection })
	if i < 0 {
		return core.Resource{}, core.Errorf(core.CodeInternal, "%s has switched its connection %.63s, but lacks it", r.ID, connection)
	}

	id := s.Provider.CanonicalID(edges[i].To)
	if j := slices.IndexFunc(planned, func(p core.Resource) bool { return p.ID.Equal(id) }); j >= 0 {
		return planned[j], nil
	}
	return s.Records.Resource(ctx, id)
}

// isGuarded reports whether a resource, which may be zero, has data that a workload may have used, in an environment that keeps data.
func (s *Service) isGuarded(ctx context.Context, r core.Resource) (bool, error) {
	status, err := resource.ReadStatus(r)
	if err != nil {
		return false, err
	}
	hasRun := status.IsProvisioned() || s.Provider.IsExternal(r)
	if r.ID.IsZero() || !hasRun || status.Data.IsUnused(s.Now()) {
		return false, nil
	}

	keepsData, err := s.keepsData(ctx, r.Environment)
	if err != nil {
		return false, err
	}
	holdsData, err := s.Provider.HoldsData(ctx, r)
	if err != nil {
		return false, err
	}
	return keepsData && holdsData && !s.Reports.OnlyUserNeverStarted(ctx, status.Data), nil
}
