package contract

import (
	"context"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Delete implements [extension.Target].
//
// The config ID is verified twice: here, using a Get if it is not known yet, and by the extension, which
// receives the expected value.
//
// A reference without a UID comes from a run that was interrupted before it recorded the result. Extensions do
// not record owners, so Delete returns an error if such a resource exists, and succeeds if it does not.
func (t *Target) Delete(ctx context.Context, ref extension.Ref) error {
	defer t.redactLogs(ctx)()
	req := call{verb: "delete", typ: ref.Type, identifiers: ref.Identifiers}
	if lacksIdentifiers(ref) && ref.UID == "" && !ref.Unverified {
		return nil // The resource was planned, but the extension never identified it.
	}
	r, err := t.reference(ref)
	if err != nil {
		return err
	}
	created := ref.UID != "" || ref.Unverified
	if configID, _ := t.ConfigID(ctx); configID == "" || !created {
		found, err := t.transport.Get(ctx, r)
		switch {
		case isNotFound(err):
			if !created {
				return nil
			}
			// The resource is deleted or in another target. The extension decides by the config ID.
		case err != nil:
			return t.callError(ctx, err, req)
		default:
			if _, err := t.state(ctx, found, ref.Type, ref.APIVersion); err != nil {
				return err
			}
		}
	}
	configID, _ := t.ConfigID(ctx)
	if ref.ConfigID != "" && configID != "" && ref.ConfigID != configID {
		return core.Errorf(extension.CodeWrongTarget, "%s was created in target %q, but the configuration of %s now points to %q: "+
			"nothing was deleted; deploy with the original configuration, or detach the resource", t.name(req), ref.ConfigID, t, configID).
			WithTarget(ref.ID.String())
	}
	if !created {
		return core.Errorf(core.CodeConflict,
			"%s exists, but may not have been created by the interrupted deployment: %s does not record owners. "+
				"Nothing was deleted: deploy it again and then delete it, or delete it manually", t.name(req), t).WithTarget(ref.ID.String())
	}
	if r.ConfigID = ref.ConfigID; r.ConfigID == "" {
		r.ConfigID = configID // The contract requires a config ID whenever there is a configuration.
	}
	resp, err := t.transport.Delete(ctx, r)
	switch {
	case isNotFound(err):
		return nil
	case err != nil:
		return t.callError(ctx, err, req)
	case resp.Operation != nil:
		_, err := t.waitOperation(ctx, *resp.Operation, req)
		return err
	case resp.Resource == nil:
		return nil
	}
	return t.waitDeleted(ctx, *resp.Resource, ref, req)
}

// waitDeleted polls a resource that is being deleted until the extension reports it as not found.
func (t *Target) waitDeleted(ctx context.Context, r sdk.Resource, ref extension.Ref, req call) error {
	var p poller
	for !isTerminal(r.Status) {
		if err := t.o.Sleep(ctx, p.nextDelay(r.RetryAfterSeconds, 0)); err != nil {
			return t.callError(ctx, err, req)
		}
		next, err := t.poll(ctx, ref)
		switch {
		case isNotFound(err):
			return nil
		case err != nil && p.retryAfterFailure(ctx):
			continue
		case err != nil:
			return t.callError(ctx, err, req)
		}
		p.failures, r = 0, next
		if r.Status == "" || r.Status == sdk.Succeeded {
			return core.Errorf(extension.CodeRefused, "%s still exists after %s started deleting it: it was recreated, "+
				"or the deletion was abandoned", t.name(req), t).WithTarget(ref.ID.String())
		}
	}
	if r.Status == sdk.Failed || r.Status == sdk.Canceled {
		return t.failureError(ctx, r.Status, r.Error, ref, req)
	}
	return nil
}

// Examine implements [extension.Target]. The contract of extensions has no such call.
func (*Target) Examine(_ context.Context, ref extension.Ref, _ extension.Inquiry) (extension.Finding, error) {
	return extension.Unexamined(ref), nil
}
