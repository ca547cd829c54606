package consent

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// maxDeletionWait is how long a run waits for the deletion of the database that it replaces. It then fails at that one's object.
const maxDeletionWait = 2 * time.Minute

// MakeWay deletes the pending deletion whose place a resource has the consent to take, if the preview of its run fails at one of that one's
// objects, such as a named Service. The earlier database only runs for users that wait for the new one, so each would wait for the other.
func (s *Service) MakeWay(ctx context.Context, r core.Resource, preview func(context.Context) error) error {
	data, err := abandonment.Of(r)
	if err != nil {
		return err
	}
	earlier, err := s.Records.Resource(ctx, data.ConsentedOrigin())
	if err != nil {
		return err
	}
	if !resource.IsPendingDeletion(earlier) || earlier.Owner.ClusterNamespace() != r.Owner.ClusterNamespace() {
		return nil
	}
	failure := preview(ctx)
	if failure == nil {
		return nil
	}
	if !meetsObjectOf(*core.AsError(failure), earlier.ID) { // The run says more exactly what is wrong.
		return nil
	}

	return s.deleteAndWait(ctx, earlier.ID)
}

// deleteAndWait returns when a pending deletion has been asked for and is not running, or after [maxDeletionWait].
func (s *Service) deleteAndWait(ctx context.Context, id core.ID) error {
	const interval = 250 * time.Millisecond
	asked := false
	for range maxDeletionWait / interval {
		stored, err := s.Records.Resource(ctx, id)
		if err != nil {
			return err
		}

		switch {
		case stored.State == core.StateDeleting:
		case asked, !resource.IsPendingDeletion(stored):
			return nil
		default:
			err := s.Plans.DeleteReplaced(ctx, stored)
			if core.IsCode(err, core.CodePrecondition) { // The controller has just named other users.
				break
			}
			if record.IgnoreRace(err) != nil {
				return err
			}
			asked = true
		}
		if err := core.Sleep(ctx, interval); err != nil {
			return err
		}
	}
	return nil
}

// meetsObjectOf reports whether an error or one of its details is a conflict with an object that has an owner.
func meetsObjectOf(e core.Error, owner core.ID) bool {
	namesOwner := func(info core.ErrorInfo) bool {
		id, _ := info.Info.(string)
		return info.Type == extension.InfoOwner && strings.EqualFold(id, owner.String())
	}
	inDetail := func(d core.Error) bool { return meetsObjectOf(d, owner) }
	return slices.ContainsFunc(e.Info, namesOwner) || slices.ContainsFunc(e.Details, inDetail)
}
