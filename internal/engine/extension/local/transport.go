package local

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/extensionsdk/rpc"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/contract"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
)

// maxAttempts limits how often a call is sent when the process keeps exiting. Every call of the contract is
// safe to retry.
const maxAttempts = 3

// Transport returns the transport that sends calls to the process.
func (p *Process) Transport() contract.Transport { return transport{p} }

type transport struct{ p *Process }

type response = rpc.LocalExtensibilityOperationResponse

type rpcCall func(context.Context, rpc.BicepExtensionClient, ...grpc.CallOption) (*response, error)

func (c transport) Preview(ctx context.Context, s sdk.Specification) (sdk.Resource, error) {
	return c.sendSpecification(ctx, "Preview", s, rpc.BicepExtensionClient.Preview)
}

func (c transport) CreateOrUpdate(ctx context.Context, s sdk.Specification) (sdk.Answer, error) {
	return longCall(ctx, func(ctx context.Context) (sdk.Resource, error) {
		return c.sendSpecification(ctx, "CreateOrUpdate", s, rpc.BicepExtensionClient.CreateOrUpdate)
	})
}

func (c transport) Get(ctx context.Context, r sdk.Reference) (sdk.Resource, error) {
	return c.sendReference(ctx, "Get", r, rpc.BicepExtensionClient.Get)
}

func (c transport) Delete(ctx context.Context, r sdk.Reference) (sdk.Answer, error) {
	return longCall(ctx, func(ctx context.Context) (sdk.Resource, error) {
		return c.sendReference(ctx, "Delete", r, rpc.BicepExtensionClient.Delete)
	})
}

// longCall makes a call without holding a worker. Over gRPC, a long operation is a
// call that does not return until the work is done.
func longCall(ctx context.Context, call func(context.Context) (sdk.Resource, error)) (sdk.Answer, error) {
	var r sdk.Resource
	err := core.Wait(ctx, func(ctx context.Context) (err error) {
		r, err = call(ctx)
		return err
	})
	return sdk.Answer{Resource: &r}, err
}

// Follow is never called, because gRPC responses contain no operations.
func (c transport) Follow(context.Context, map[string]any) (sdk.Operation, error) {
	return sdk.Operation{}, core.Errorf(core.CodeInternal, "the local-deploy service has no operations to follow")
}

type specificationMethod func(rpc.BicepExtensionClient, context.Context, *rpc.ResourceSpecification, ...grpc.CallOption) (*response, error)

func (c transport) sendSpecification(
	ctx context.Context, name string, s sdk.Specification, call specificationMethod,
) (sdk.Resource, error) {
	request := &rpc.ResourceSpecification{Type: s.Type}
	var err error
	if request.Properties, request.Config, request.ApiVersion, err = encode(s.Properties, s.Config, s.APIVersion); err != nil {
		return sdk.Resource{}, err
	}
	return c.invoke(ctx, name, s.ConfigID,
		func(ctx context.Context, client rpc.BicepExtensionClient, o ...grpc.CallOption) (*response, error) {
			return call(client, ctx, request, o...)
		})
}

type referenceMethod func(rpc.BicepExtensionClient, context.Context, *rpc.ResourceReference, ...grpc.CallOption) (*response, error)

func (c transport) sendReference(ctx context.Context, name string, r sdk.Reference, call referenceMethod) (sdk.Resource, error) {
	request := &rpc.ResourceReference{Type: r.Type}
	var err error
	if request.Identifiers, request.Config, request.ApiVersion, err = encode(r.Identifiers, r.Config, r.APIVersion); err != nil {
		return sdk.Resource{}, err
	}
	return c.invoke(ctx, name, r.ConfigID,
		func(ctx context.Context, client rpc.BicepExtensionClient, o ...grpc.CallOption) (*response, error) {
			return call(client, ctx, request, o...)
		})
}

// invoke sends a call and retries it on a new process if the process exits.
func (c transport) invoke(ctx context.Context, name, configID string, call rpcCall) (sdk.Resource, error) {
	for attempt := 1; ; attempt++ {
		r, err := c.p.get(ctx)
		if err != nil {
			return sdk.Resource{}, err
		}
		out, err := c.invokeOnce(ctx, r, name, configID, call)
		if err == nil || ctx.Err() != nil || status.Code(err) != codes.Unavailable {
			return out, c.callError(ctx, r, name, err)
		}
		// The connection broke. Make sure that the process has exited before retrying.
		if err := c.p.stopContext(ctx, r); err != nil {
			return out, err
		}
		if attempt == maxAttempts {
			return out, c.callError(ctx, r, name, err)
		}
	}
}

func (c transport) invokeOnce(ctx context.Context, r *instance, name, configID string, call rpcCall) (sdk.Resource, error) {
	ctx, cancel := context.WithTimeout(ctx, c.p.o.CallTimeout)
	defer cancel()
	if configID != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, sdk.ConfigIDHeader, configID)
	}
	var header metadata.MD
	resp, err := call(ctx, r.client, grpc.Header(&header))
	if err != nil {
		return sdk.Resource{}, err
	}
	out, err := c.convert(name, resp)
	if id := header.Get(sdk.ConfigIDHeader); err == nil && len(id) > 0 {
		out.ConfigID = id[0]
	}
	return out, err
}

// stopContext stops a process and waits until it has exited or ctx is done.
func (p *Process) stopContext(ctx context.Context, r *instance) error {
	stopped := make(chan struct{})
	task.Essential(func() {
		defer close(stopped)
		p.stop(r)
	})
	select {
	case <-stopped:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// callError converts a gRPC status to a readable error. Other errors are returned unchanged.
func (c transport) callError(ctx context.Context, r *instance, name string, err error) error {
	s, ok := status.FromError(err)
	switch {
	case err == nil || !ok:
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	switch s.Code() {
	case codes.NotFound:
		return &sdk.Error{Code: sdk.CodeNotFound, Message: s.Message()}
	case codes.Unavailable:
		output := "; see the server's log for its output"
		if c.p.o.SingleUser {
			output = c.p.log.tail()
		}
		return c.p.errorf("exited during %s (%v), %d times%s", name, r.exitErr, maxAttempts, output)
	case codes.DeadlineExceeded:
		return c.p.errorf("did not respond to %s within %s", name, c.p.o.CallTimeout)
	case codes.ResourceExhausted:
		return c.p.errorf("cannot handle %s: requests are limited to 4 MB and responses to 20 MB: %s", name, s.Message())
	case codes.Unimplemented:
		return c.p.errorf("does not serve %s: is it an extension for local deploy?", name)
	}
	return c.p.errorf("failed to %s: %s (%s)", name, s.Message(), s.Code())
}

// convert decodes a response, which must contain either a resource or an error.
func (c transport) convert(name string, a *response) (sdk.Resource, error) {
	switch {
	case (a.GetResource() == nil) == (a.GetErrorData() == nil):
		content := "neither a resource nor an error"
		if a.GetResource() != nil {
			content = "both a resource and an error"
		}
		return sdk.Resource{}, c.p.errorf("responded to %s with %s: the contract requires exactly one", name, content)
	case a.GetErrorData() != nil:
		return sdk.Resource{}, convertError(a.GetErrorData().GetError())
	}
	r := a.GetResource()
	out := sdk.Resource{Type: r.GetType(), APIVersion: r.GetApiVersion(), Status: r.GetStatus()}
	out.Identifiers, out.Properties = map[string]any{}, map[string]any{}
	if text := r.GetIdentifiers(); text != "" && unmarshal(text, &out.Identifiers) != nil {
		return sdk.Resource{}, c.p.errorf("responded to %s with identifiers that are not a JSON object", name)
	}
	if text := r.GetProperties(); text != "" && unmarshal(text, &out.Properties) != nil {
		return sdk.Resource{}, c.p.errorf("responded to %s with properties that are not a JSON object", name)
	}
	return out, nil
}

// unmarshal decodes JSON of an extension, unless it has too many values.
func unmarshal(text string, into any) error {
	raw := []byte(text)
	if new(budget.Scanner).Scan(raw) > budget.MaxStructure {
		return errors.New("it has too many values")
	}
	return sdk.Unmarshal(raw, into)
}

func convertError(e *rpc.Error) *sdk.Error {
	out := &sdk.Error{Code: e.GetCode(), Message: e.GetMessage(), Target: e.GetTarget()}
	for _, d := range e.GetDetails() {
		out.Details = append(out.Details, sdk.ErrorDetail{Code: d.GetCode(), Message: d.GetMessage(), Target: d.GetTarget()})
	}
	if inner := e.GetInnerError(); inner != "" {
		m := map[string]any{}
		if unmarshal(inner, &m) == nil {
			out.Inner = m
		}
	}
	return out
}

// TypeFiles returns the path of the extension's type index and its type definitions, keyed by path.
func (p *Process) TypeFiles(ctx context.Context) (index string, files map[string]string, err error) {
	r, err := p.get(ctx)
	if err != nil {
		return "", nil, err
	}
	call, cancel := context.WithTimeout(ctx, p.o.StartTimeout)
	defer cancel()
	resp, err := r.client.GetTypeFiles(call, &rpc.Empty{})
	if err != nil {
		return "", nil, transport{p}.callError(ctx, r, "GetTypeFiles", err)
	}
	return resp.GetIndexFile(), resp.GetTypeFiles(), nil
}

func marshalObject(v map[string]any) (string, error) {
	if v == nil {
		v = map[string]any{}
	}
	raw, err := json.Marshal(v)
	if err != nil {
		return "", fmt.Errorf("cannot encode a value as JSON: %w", err)
	}
	return string(raw), nil
}

// encode converts the fields that all requests have. Absent optional ones are nil.
func encode(body, config map[string]any, apiVersion string) (bodyText string, configText, version *string, err error) {
	if apiVersion != "" {
		version = &apiVersion
	}
	if bodyText, err = marshalObject(body); err == nil && config != nil {
		configText = new(string)
		*configText, err = marshalObject(config)
	}
	return bodyText, configText, version, err
}
