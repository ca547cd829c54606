package server

import (
	"context"
	"slices"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Clients such as rad delete everything in a group at once, and cancel all their
// requests at the first refusal. The deletion of something in use therefore waits
// deleteGrace for the deletions of its users to arrive, and up to deleteWait for
// them to end.
const (
	deleteGrace = 500 * time.Millisecond
	deleteWait  = 20 * time.Second
	// useDepth is the longest chain of users: of a pack, an environment, an application.
	useDepth = 3
)

// deleteAfterUsers deletes a resource, waiting for users that are being deleted too.
func (s *resourceAPI) deleteAfterUsers(r *armhttp.Request, req resource.Request) (resource.Answer, error) {
	owner := r.Header.Get(wire.HeaderOwnerUID)
	if !s.provider.RefusesDeleteInUse(req.ID.Type()) {
		return s.provider.Delete(short(r), req, owner)
	}
	ctx, cancel := context.WithTimeout(r.Context(), deleteWait)
	defer cancel()
	changes := s.feed.Subscribe(s.feed.Seq())
	var until time.Time
	for {
		a, err := s.provider.Delete(short(r), req, owner)
		if !core.IsCode(err, core.CodeConflict) {
			return a, err
		}
		if until.IsZero() {
			until = time.Now().Add(deleteGrace)
		}
		if s.losingUsers(ctx, req.ID, useDepth) {
			until = time.Now().Add(2 * deleteGrace)
		}
		left := time.Until(until)
		if left <= 0 {
			return a, err
		}
		awaitDeletion(ctx, changes, min(left, deleteGrace))
		select {
		case <-ctx.Done():
			return a, err
		case <-s.stopping:
			return a, err
		default:
		}
	}
}

// losingUsers reports whether one of the first users of id, or of their users, is
// being deleted.
func (s *resourceAPI) losingUsers(ctx context.Context, id core.ID, depth int) bool {
	users, err := s.store.Dependents(ctx, store.Use{Of: id, Limit: shownUsers})
	return err == nil && slices.ContainsFunc(users.IDs, func(user core.ID) bool {
		_, live, err := s.store.Get(ctx, user)
		return core.IsCode(err, core.CodeNotFound) || live != nil && live.Verb == core.VerbDelete ||
			depth > 1 && s.provider.RefusesDeleteInUse(user.Type()) && s.losingUsers(ctx, user, depth-1)
	})
}

// awaitDeletion returns when any resource has been deleted, or after the timeout.
func awaitDeletion(ctx context.Context, changes *changefeed.Subscription, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for ctx.Err() == nil {
		batch, err := changes.Next(ctx)
		if err != nil || batch.Reset || slices.ContainsFunc(batch.Changes, func(c store.Change) bool { return c.Deleted }) {
			return
		}
	}
}
