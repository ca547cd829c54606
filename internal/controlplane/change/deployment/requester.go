package deployment

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
)

// Requester is part of the properties of a row whose operation deletes stacks, such as a cascading deletion. The stacks are deleted
// with the rights of this caller, and not with those of their last writers.
type Requester struct {
	// Caller is nil in developer mode. It then allows nothing on a server with authentication.
	Caller *auth.Identity `json:"requester,omitempty"`
}

// RequesterOf returns the requester of the request in ctx.
func RequesterOf(ctx context.Context) Requester { return Requester{caller(ctx)} }

// requesterOf returns the caller for whom a parent operation deletes a stack.
func (s *Service) requesterOf(ctx context.Context, parent string) (*auth.Identity, error) {
	op, err := s.o.Store.Operation(ctx, parent)
	if err != nil {
		return nil, err
	}
	row, _, err := s.o.Store.Get(ctx, op.ResourceID)
	if err != nil {
		return nil, err
	}
	var r Requester
	if json.Unmarshal(row.Properties, &r) != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot decode the deletion %s", row.ID)
	}
	return r.Caller, nil
}
