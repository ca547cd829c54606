package abandoned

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

// RecordCopy takes the caller's word that the target has the data of the source. It ends the moves from the one to the other, in the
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
	err = s.changeData(ctx, target, func(_ core.Resource, data *abandonment.State) error {
		data.ReceiveCopy(source, s.Provider.IsExternal(from), s.Now().UTC())
		return nil
	})
	if err != nil {
		return err
	}

	leftSource := func(o KeptMove) bool { return o.Move.From.Equal(source) && s.mayReach(ctx, auth.Operate, o) }
	if _, err := s.endKeptMoves(ctx, leftSource); err != nil {
		return err
	}

	moves, err := s.List(ctx)
	if err != nil {
		return err
	}
	for _, move := range slices.DeleteFunc(moves, func(a arm.Abandonment) bool { return !strings.EqualFold(a.From, source.String()) }) {
		user, err := core.ParseID(move.ResourceID)
		if err != nil || !auth.May(ctx, auth.Operate)(user) {
			continue
		}
		err = s.changeData(ctx, user, func(stored core.Resource, data *abandonment.State) error {
			edges, _ := s.Provider.Outline(stored)
			data.FollowCopy(source, target, edges)
			return nil
		})
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	return nil
}

// changeData applies a change to the state of a resource's data. The resource must be idle, unless nothing changes.
func (s *Service) changeData(ctx context.Context, id core.ID, change func(core.Resource, *abandonment.State) error) error {
	return store.Retry(ctx, "", id, func() error {
		stored, live, err := s.Store.Get(ctx, id)
		if err != nil {
			return err
		}

		data := abandonment.Of(stored)
		if err := change(stored, &data); err != nil || reflect.DeepEqual(data, abandonment.Of(stored)) {
			return err
		}
		if live != nil {
			return core.Errorf(core.CodeConflict, "an operation on %s is running: try again when it has ended", id)
		}
		defer s.Feed.Invalidate(id)
		return s.Provider.SaveData(ctx, stored, data)
	})
}
