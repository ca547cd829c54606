package adoption

import (
	"context"

	"github.com/radial-project/radial/api/radapp"
)

// bypassesHold mirrors the match condition of the policy bypass-hold.radapp.io, which lets a workload roll out while the controller is
// down. A pod template without its variables is held regardless.
func (w *Snapshot) bypassesHold() bool {
	return w.Labels[radapp.LabelBypassHold] == "true" && len(w.secrets) > 0
}

// endBypass removes the label, so that later rollouts are held again.
func (p *pass) endBypass(ctx context.Context) error {
	if _, ok := p.current.Labels[radapp.LabelBypassHold]; !ok {
		return nil
	}

	err := p.jsonPatch(ctx, []op{{Op: "remove", Path: metadataPath.pointer("labels", radapp.LabelBypassHold)}})
	return p.reportFailure(ctx, "cannot remove the label "+radapp.LabelBypassHold, err)
}
