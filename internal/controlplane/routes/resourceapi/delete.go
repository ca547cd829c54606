package resourceapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Clients such as rad delete everything in a group concurrently and cancel all requests at the first error.
// Deleting a resource that is in use therefore waits deleteGrace for the deletions of its dependents to arrive,
// and up to deleteWait for them to finish.
const (
	deleteGrace = 500 * time.Millisecond
	deleteWait  = 20 * time.Second
	// maxDependentDepth is the length of the longest dependency chain: recipe pack, environment, application.
	maxDependentDepth = 3
)

// deleteAfterDependents deletes a resource, waiting for any dependents that are also being deleted.
func (s *API) deleteAfterDependents(r *armhttp.Request, req resource.Request) (resource.Response, error) {
	owner := r.Header.Get(wire.HeaderOwnerUID)
	if !s.Provider.RefusesDeleteInUse(req.ID.Type()) {
		return s.Provider.Delete(forChange(r, nil), req, owner)
	}
	ctx, cancel := context.WithTimeout(r.Context(), deleteWait)
	defer cancel()
	changes := s.Feed.SubscribeFromNow()
	var until time.Time
	for {
		a, err := s.Provider.Delete(forChange(r, nil), req, owner)
		if !core.IsCode(err, core.CodeConflict) {
			return a, err
		}
		if until.IsZero() {
			until = time.Now().Add(deleteGrace)
		}
		if s.hasDeletingDependents(ctx, req.ID, maxDependentDepth) {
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
		case <-s.Stopping:
			return a, err
		default:
		}
	}
}

// hasDeletingDependents reports whether a direct or indirect dependent of id is being deleted. It checks only
// the first few at each level.
func (s *API) hasDeletingDependents(ctx context.Context, id core.ID, depth int) bool {
	dependents, err := s.Store.Dependents(ctx, store.DependentsQuery{Of: id, Limit: resource.MaxListedDependents})
	return err == nil && slices.ContainsFunc(dependents.IDs, func(dependent core.ID) bool {
		_, live, err := s.Store.Get(ctx, dependent)
		gone := core.IsCode(err, core.CodeNotFound)
		deleting := live != nil && live.Kind == core.KindDelete
		if gone || deleting {
			return true
		}

		return depth > 1 && s.Provider.RefusesDeleteInUse(dependent.Type()) && s.hasDeletingDependents(ctx, dependent, depth-1)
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

// forget serves [wire.ActionForget].
func (s *API) forget(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	req := resource.Request{
		ID: id, APIVersion: r.APIVersion, Preconditions: r.Preconditions(), SystemData: r.SystemData(), Forget: true,
		NamespaceUID: namespaceUID(r),
	}
	a, err := s.Provider.Delete(forChange(r, nil), req, r.Header.Get(wire.HeaderOwnerUID))
	if err == nil && a.Missing {
		w.WriteHeader(http.StatusNoContent)
	} else if err == nil {
		w.WriteHeader(http.StatusOK)
	}
	return err
}
