package deploymenttemplate

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

// awaitRun returns the stop while the stack has an operation. If that deploys another request than the present one, it asks the server
// to end it as soon as it only waits for readiness, so that a fix does not wait behind the revision that it mends.
func (p *pass) awaitRun(ctx context.Context) error {
	status := &p.template.Status
	if p.isLeaving() || status.Operation != nil && status.Operation.Hash == p.inputs {
		return p.progress()
	}
	if status.InputHash != p.inputs {
		if s := p.pendingFailure(); s != nil {
			return s
		}
		if err := p.buildRequest(ctx); err != nil {
			return p.fail(err)
		}
		status.InputHash, status.StatusHash = p.inputs, p.request.hash()
	}
	if status.StatusHash == p.stack.Tags[radapp.TagTemplateHash] || status.StatusHash == awaitsApproval {
		if status.Operation != nil { // The revision has changed only other files.
			status.Operation.Hash = p.inputs
		}
		return p.progress()
	}
	if err := p.r.Server.Supersede(ctx, p.stack.Properties.Operation); err != nil {
		return err
	}
	status.LastAttemptedRevision = p.stored.LastAttemptedRevision
	started := cmp.Or(status.Operation, &radapp.Operation{Started: p.now(0)}).Started
	return &stop{
		reason: radapp.ReasonProvisioning, state: progressing, after: pairing.SupersedeAgain(p.r.Now().Sub(started.Time)),
		message: "deploying " + p.stack.Properties.Description + "; a newer request follows as soon as that only waits for readiness",
	}
}
