package switchreport

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// RecordCopy takes the caller's word that the target has the data of the source. It ends the switches from the one to the other, in the
// resources that the caller may operate.
func (s *Service) RecordCopy(ctx context.Context, source, target core.ID) error {
	if err := boundary.From(ctx).CheckStored(ctx, s.Store, target); err != nil {
		return err
	}
	from, err := s.Records.Resource(ctx, source)
	if err != nil {
		return err
	}
	if from.ID.IsZero() || !auth.Viewer(ctx)(source) {
		return core.Errorf(core.CodeNotFound, "%s does not exist, or you may not read it", source).WithTarget("from")
	}

	if err := s.EndKeptHold(ctx, target); err != nil {
		return err
	}
	s.awaitOperation(ctx, target) // A release that is repeated during a restore runs the recipe.
	err = s.apply(ctx, target, abandonment.CopyReceived{Time: s.Now().UTC(), Source: source, External: s.Provider.IsExternal(from)})
	if err != nil {
		return err
	}

	leftSource := func(o KeptSwitch) bool { return o.Switch.From.Equal(source) && s.MayReach(ctx, auth.Operate, o) }
	if _, err := s.endKeptSwitches(ctx, leftSource); err != nil {
		return err
	}

	switches, err := s.List(ctx)
	if err != nil {
		return err
	}
	for _, report := range slices.DeleteFunc(switches, func(a arm.Abandonment) bool { return !strings.EqualFold(a.From, source.String()) }) {
		user, err := core.ParseID(report.ResourceID)
		if err != nil {
			continue
		}
		if !auth.May(ctx, auth.Operate)(user) {
			continue
		}
		err = s.applyFrom(ctx, user, func(stored core.Resource, _ abandonment.State) abandonment.Event {
			edges, _ := s.Provider.Outline(stored)
			return abandonment.TargetCopied{Source: source, Connections: abandonment.ConnectionsTo(target, edges)}
		})
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	return nil
}

// apply stores the state of a resource's data after an event. The resource must be idle, unless nothing changes.
func (s *Service) apply(ctx context.Context, id core.ID, e abandonment.Event) error {
	return s.applyFrom(ctx, id, func(core.Resource, abandonment.State) abandonment.Event { return e })
}

// applyFrom is [Service.apply] for an event whose facts depend on the stored resource. Each attempt gathers them anew.
func (s *Service) applyFrom(ctx context.Context, id core.ID, gather func(core.Resource, abandonment.State) abandonment.Event) error {
	return store.Retry(ctx, "", id, func() error {
		stored, live, err := s.Store.Get(ctx, id)
		if err != nil {
			return err
		}

		before, err := abandonment.Of(stored)
		if err != nil {
			return err
		}
		data := abandonment.Next(before, gather(stored, before))
		if reflect.DeepEqual(data, before) {
			return nil
		}
		if live != nil {
			return core.Errorf(core.CodeConflict, "an operation on %s is running: try again when it has ended", id)
		}
		defer s.Feed.Invalidate(id)
		return s.Provider.SaveData(ctx, stored, data)
	})
}
