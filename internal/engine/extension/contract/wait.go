package contract

import (
	"cmp"
	"context"
	"errors"
	"time"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

const (
	// initialPollInterval and maxPollInterval limit the delay between polls of a resource. It grows by half
	// each time, unless the extension requests a delay.
	initialPollInterval = time.Second
	maxPollInterval     = 15 * time.Second
	// operationPollInterval is the contract's default delay between polls of an operation.
	operationPollInterval = 60 * time.Second
	// maxRetryAfter caps the delay that an extension can request.
	maxRetryAfter = 10 * time.Minute
	// maxPollFailures is the number of consecutive failed polls that ends a wait. A failed poll does not mean
	// that the resource failed.
	maxPollFailures = 5
)

// call describes a request for error messages.
type call struct {
	verb, typ   string
	identifiers []byte
}

// poller tracks the backoff and the consecutive failures of a polling loop.
type poller struct {
	next     time.Duration
	failures int
}

func (p *poller) nextDelay(retryAfter *int, fallback time.Duration) time.Duration {
	if retryAfter != nil {
		return min(max(time.Duration(*retryAfter)*time.Second, 0), maxRetryAfter)
	}
	if fallback > 0 {
		return fallback
	}
	p.next = cmp.Or(p.next, initialPollInterval)
	d := p.next
	p.next = min(p.next*3/2, maxPollInterval)
	return d
}

// retryAfterFailure counts a failed poll and reports whether to continue. Extension errors and transport errors
// count alike.
func (p *poller) retryAfterFailure(ctx context.Context) bool {
	p.failures++
	return ctx.Err() == nil && p.failures < maxPollFailures
}

// isTerminal reports whether a status is final.
func isTerminal(status string) bool {
	return status == "" || status == sdk.Succeeded || status == sdk.Failed || status == sdk.Canceled
}

// waitReady polls a resource until its status is final.
func (t *Target) waitReady(ctx context.Context, r sdk.Resource, ref extension.Ref, req call) (sdk.Resource, error) {
	var p poller
	for !isTerminal(r.Status) {
		if err := t.o.Sleep(ctx, p.nextDelay(r.RetryAfterSeconds, 0)); err != nil {
			return r, t.callError(ctx, err, req)
		}
		next, err := t.poll(ctx, ref)
		switch {
		case isNotFound(err):
			return r, core.Errorf(extension.CodeNotReady, "%s disappeared before it became ready; its last status was %q", t.name(req), r.Status).
				WithTarget(ref.ID.String())
		case err != nil && p.retryAfterFailure(ctx):
			continue
		case err != nil:
			return r, asNotReady(t.callError(ctx, err, req))
		}
		p.failures, r = 0, next
	}
	if r.Status == sdk.Failed || r.Status == sdk.Canceled {
		return r, t.failureError(ctx, r.Status, r.Error, ref, req)
	}
	return r, nil
}

func (t *Target) poll(ctx context.Context, ref extension.Ref) (sdk.Resource, error) {
	r, err := t.reference(ref)
	if err != nil {
		return sdk.Resource{}, err
	}
	r.ConfigID = ref.ConfigID
	return t.transport.Get(ctx, r)
}

// failureError returns the error for a resource or operation that failed or was canceled.
func (t *Target) failureError(ctx context.Context, status string, cause *sdk.Error, ref extension.Ref, req call) error {
	if cause == nil {
		cause = sdk.Errorf(status, "the extension gave no reason")
	}
	e := core.AsError(asNotReady(t.callError(ctx, cause, req)))
	if !ref.ID.IsZero() {
		return e.WithTarget(ref.ID.String())
	}
	return e
}

// asNotReady converts a rejection for an already created resource to CodeNotReady. A gRPC resource has no error
// field, so extensions report its failure by rejecting the call.
func asNotReady(err error) error {
	e := core.AsError(err)
	if e.Code != extension.CodeRefused {
		return err
	}
	c := *e
	c.Code = extension.CodeNotReady
	return &c
}

// waitOperation polls an operation until it finishes and returns its final state.
func (t *Target) waitOperation(ctx context.Context, o sdk.Operation, req call) (sdk.Operation, error) {
	var p poller
	for !isTerminal(o.Status) {
		if o.Handle == nil {
			return o, t.contractError("returned an operation in state %q without a handle to poll", o.Status)
		}
		if err := t.o.Sleep(ctx, p.nextDelay(o.RetryAfterSeconds, operationPollInterval)); err != nil {
			return o, t.callError(ctx, err, req)
		}
		next, err := t.transport.Follow(ctx, o.Handle)
		switch {
		case err != nil && p.retryAfterFailure(ctx):
			continue
		case err != nil:
			return o, t.callError(ctx, err, req)
		}
		p.failures = 0
		if next.Handle == nil {
			next.Handle = o.Handle
		}
		if next.Identifiers == nil {
			next.Identifiers = o.Identifiers
		}
		o = next
	}
	if o.Status == sdk.Failed || o.Status == sdk.Canceled {
		return o, t.failureError(ctx, o.Status, o.Error, extension.Ref{}, req)
	}
	return o, nil
}

// waitCreated waits for a createOrUpdate operation and returns the resulting resource.
func (t *Target) waitCreated(ctx context.Context, s sdk.Specification, o sdk.Operation, req call) (*sdk.Resource, error) {
	o, err := t.waitOperation(ctx, o, req)
	if err != nil {
		return nil, err
	}
	identifiers := o.Identifiers
	if identifiers == nil {
		// The contract does not define how to find the created resource, so get its identifiers from a preview.
		preview, err := t.transport.Preview(ctx, s)
		var refused *sdk.Error
		switch {
		case errors.As(err, &refused):
			return nil, t.redactError(ctx, core.Errorf(core.CodeTarget,
				"%s was created but cannot be found: neither its operation nor a preview returned its identifiers (%s)",
				t.name(req), refused.Message))
		case err != nil:
			return nil, t.callError(ctx, err, req)
		}
		identifiers = preview.Identifiers
	}
	r, err := t.transport.Get(ctx, sdk.Reference{Type: s.Type, APIVersion: s.APIVersion, Identifiers: identifiers, Config: s.Config})
	if err != nil {
		return nil, t.callError(ctx, err, req)
	}
	return &r, nil
}
