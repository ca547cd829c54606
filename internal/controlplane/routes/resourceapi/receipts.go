package resourceapi

import (
	"context"
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// getReceipt tells the caller what has become of its own write. Nothing is stored for that alone: the transaction of the write has put
// the request's id into its row, and named its operation after it.
func (s *API) getReceipt(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	receipt := wire.Receipt{RequestID: r.RequestID(r.Vars["key"])}
	if receipt.RequestID == "" {
		return core.Errorf(core.CodeBadRequest, "invalid request key %.80q: it must be a UUID", r.Vars["key"])
	}

	// The row is read first, so that a write that commits in between is not reported without its operation.
	var subject core.ID
	if id, err := core.ParseID(r.Query("id")); err == nil { // Not every path that is written is an id.
		subject = s.Types.CanonicalID(id)
		stored, _, err := s.Store.Get(ctx, subject)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
		receipt.Arrived = stored.SystemData.RequestID == receipt.RequestID
		if err == nil && !receipt.Arrived && auth.Viewer(ctx)(stored.ID) {
			receipt.ModifiedAt = stored.SystemData.LastModifiedAt
		}
	}

	op, err := s.await(r, receipt.RequestID)
	if core.IsCode(err, core.CodeNotFound) {
		op, err = s.findBound(ctx, receipt.RequestID, subject)
	}
	switch {
	case err == nil:
		receipt.Arrived = true
		receipt.Operation = new(s.ShowOperation(ctx, op))
	case !core.IsCode(err, core.CodeNotFound):
		return err
	}

	receipt.Time = s.Now().UTC()
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, receipt)
}

// findBound returns the operation of a request if a plan has changed its id, or NotFound. It looks among the newest operations of the
// subject, and then among all, because a cascade, a retry and an undeletion run on another row than their path names.
func (s *API) findBound(ctx context.Context, requestID string, subject core.ID) (core.Operation, error) {
	prefix, visible := plan.BoundIDPrefix(requestID), auth.OperationViewer(ctx)
	for _, q := range []store.OperationQuery{{Resource: subject, Limit: 100}, {Limit: 1000}} {
		page, err := s.Store.Operations(ctx, q)
		if err != nil {
			return core.Operation{}, err
		}
		for _, op := range page.Operations {
			if strings.HasPrefix(op.ID, prefix) && visible(op) { // The prefix is too short to prove who the caller is.
				return op, nil
			}
		}
	}
	return core.Operation{}, core.Errorf(core.CodeNotFound, "request %s has started no operation", requestID)
}
