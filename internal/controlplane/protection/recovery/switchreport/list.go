package switchreport

import (
	"cmp"
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/core"
)

// openSwitch is a switch with what is known of its resource, which may have been deleted.
type openSwitch struct {
	abandonment.Switch
	of core.Resource
	// keptIn is the namespace of a switch that has outlasted its resource.
	keptIn string
}

// List returns the switches of the resources that the caller may read, the newest first.
func (s *Service) List(ctx context.Context) ([]arm.Abandonment, error) {
	open, err := s.readable(ctx, finding.Query{})
	all := []arm.Abandonment{}
	for _, o := range open {
		a := o.Shown(o.of)
		a.Application, a.Environment = o.of.Application.String(), o.of.Environment.String()
		a.Namespace = o.keptIn
		all = append(all, a)
	}
	return all, err
}

// Findings implements [finding.Source].List.
func (s *Service) Findings(ctx context.Context, q finding.Query) (all []arm.Finding, _ error) {
	open, err := s.readable(ctx, q)
	for _, o := range open {
		f := o.Finding(o.of)
		f.Subject = finding.SubjectOf(o.of)
		f.Subject.Namespace = cmp.Or(f.Subject.Namespace, o.keptIn)
		all = append(all, f)
	}
	return all, err
}

// readable returns the switches that the caller may read and that a query may cover, the newest first. If the status of such a resource is
// damaged, it returns the others with that error.
func (s *Service) readable(ctx context.Context, q finding.Query) (all []openSwitch, damaged error) {
	reports, err := s.Statuses.Get(ctx)
	if err != nil {
		return nil, err
	}
	kept, _, err := s.openKeptSwitches(ctx)
	if err != nil {
		return nil, err
	}

	reads := auth.Viewer(ctx)
	for _, r := range reports {
		if !q.MayCover(r.ID) || !reads(r.ID) {
			continue
		}
		damaged = cmp.Or(damaged, r.unreadable)
		for _, sw := range r.Switches {
			all = append(all, openSwitch{Switch: sw, of: r.subject})
			delete(kept, sw.Name(r.ID)) // A switch is kept before its resource goes.
		}
	}
	for _, o := range kept {
		if q.MayCover(o.Resource) && s.MayReach(ctx, auth.Read, o) {
			of := core.Resource{ID: o.Resource, Application: o.Application, Environment: o.Environment.ID}
			all = append(all, openSwitch{Switch: o.Switch, of: of, keptIn: o.Namespace.Name})
		}
	}

	slices.SortFunc(all, func(a, b openSwitch) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Name(a.of.ID), b.Name(b.of.ID)))
	})
	return all, damaged
}
