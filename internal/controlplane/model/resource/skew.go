package resource

import (
	"context"
	"regexp"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// smallerVolume matches what versions up to 0.5.0 have stored when a StatefulSet, a claim or a CloudNativePG Cluster refused a smaller
// size. These errors have no code of their own.
var smallerVolume = regexp.MustCompile(
	`a volume cannot shrink|storage: Forbidden: field can not be less than|can't shrink existing storage`)

// checkSkew lets a request for a smaller volume go on failing while a controller up to 0.5.0 retries it. This server would accept the
// size, and that controller would then start a release that has failed before the upgrade. A changed request is accepted.
func (w *write) checkSkew(ctx context.Context) error {
	if !w.req.LegacyController || w.Stored.State != core.StateFailed || !w.p.haveSameInputs(ctx, w.Stored, w.Write.Resource, w.tv) {
		return nil
	}

	history, err := w.p.Store.Operations(ctx, store.OperationQuery{Resource: w.ID, Limit: 1})
	if err != nil {
		return err
	}
	if len(history.Operations) == 0 || !refusesSmallerVolume(history.Operations[0].Error) {
		return nil
	}
	return errSmallerVolume(w.ID)
}

// CheckInterruptedRetry fails such a retry if another process has accepted it, because that may have been the server before the upgrade.
// The controller then retries again, and [write.checkSkew] decides.
func (p *Provider) CheckInterruptedRetry(ctx context.Context, op core.Operation) error {
	interrupted := op.Attempts > 1 || op.Created.Before(p.started)
	if !interrupted || op.Verb != core.VerbPut || op.Request.Owner == "" || op.Request.ChangeType != core.ChangeDeploy {
		return nil
	}

	history, err := p.Store.Operations(ctx, store.OperationQuery{Resource: op.ResourceID, Limit: 2})
	if err != nil {
		return err
	}
	if len(history.Operations) < 2 || !refusesSmallerVolume(history.Operations[1].Error) { // The first is op itself.
		return nil
	}
	return errSmallerVolume(op.ResourceID)
}

func errSmallerVolume(id core.ID) error {
	return core.Errorf(core.CodeInvalidContent, "a volume cannot shrink: ask for at least the present size of %s, "+
		"or upgrade this cluster's controller, which treats the size as a minimum", id.Name()).WithTarget(id.String())
}

func refusesSmallerVolume(e *core.Error) bool {
	if e == nil {
		return false
	}
	for _, detail := range e.Details {
		if refusesSmallerVolume(&detail) {
			return true
		}
	}
	return smallerVolume.MatchString(strings.Join(strings.Fields(e.Message), " ")) // Terraform wraps its messages.
}
