package refresh

import (
	"context"

	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
)

// refreshRoles starts an operation for an idle resource that has withdrawn roles, even if its last write has failed. It
// reports whether the resource has such roles.
func (s *Service) refreshRoles(ctx context.Context, stored core.Resource, recheck *Recheck) (bool, error) {
	r := &resource.Opened{Resource: stored}
	if !s.provider.DriverOf(r.ID).Grants {
		return false, nil
	}
	var err error
	if r.Decoded, err = resource.ReadStatus(stored); err != nil ||
		r.State == core.StateSucceeded && r.Decoded.Identity == nil && len(r.Decoded.ReplacedOutputs) == 0 {
		return false, err
	}
	outputs, err := s.provider.Store.Outputs(ctx, r.ID)
	if err != nil || len(grant.Assignments(outputs)) == 0 {
		return false, err
	}
	recheck.Dependencies = []core.ID{r.Environment}
	if r.Type, err = s.provider.Types.Lookup(r.ID.Type(), r.APIVersion); err != nil {
		return false, err
	}
	if r.Plaintext, err = s.provider.Plaintext(stored, r.Type); err != nil {
		return false, err
	}
	if roles, _, err := s.controller.Withdrawn(ctx, stored, r.Type, r.Plaintext, outputs); len(roles) == 0 || err != nil {
		return false, err
	}
	next := &record{ETag: r.ETag, Started: s.provider.Now(), Depth: 1, Revokes: true, AfterFailure: requestFailed(stored)}
	if last := lastRefresh(stored); last != nil && last.Revokes {
		if recheck.After = max(refreshBackoff.Delay(last.Retries)-next.Started.Sub(last.Started), 0); recheck.After > 0 {
			return true, nil
		}
		next.Retries = last.Retries + 1
	}
	if r.Edges, err = s.provider.Edges(r.ID, r.Type, r.Plaintext); err != nil {
		return true, err
	}
	kind := core.KindRevoke
	if next.AfterFailure {
		kind = core.KindRevokeOnly
	}
	return true, s.queueRefresh(ctx, r, kind, next, []core.ID{r.Environment})
}
