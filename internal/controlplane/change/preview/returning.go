package preview

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/engine/change"
)

// noteReturn corrects a predicted move to empty volumes if the run would bring earlier data back into them. It remains a move, because
// the resource leaves its present data.
func (p *RefreshPreview) noteReturn(ctx context.Context, c *provision.Controller, r *resource.Opened) {
	data := r.Decoded.Data
	if c.Returning == nil || len(data.Predict(p.Changes)) == 0 {
		return
	}

	returning, _ := c.Returning(ctx, r.Resource, p.Changes) // In doubt, the preview promises no data.
	p.Abandons = data.PredictReturn(p.Changes, func(candidate change.Change) bool {
		return slices.ContainsFunc(returning, func(other change.Change) bool {
			return other.ID.Equal(candidate.ID) && other.Address == candidate.Address
		})
	})
}
