package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
)

// planeStacks are the stacks of the control plane.
type planeStacks struct{ s *session }

func credentialsOf(credentials map[string]extension.Secrets) map[string]any {
	out := map[string]any{}
	for fingerprint, secrets := range credentials {
		entries := map[string]any{}
		for name, v := range secrets {
			entries[name] = map[string]any{"value": v}
		}
		out[cmp.Or(fingerprint, "*")] = entries
	}
	return out
}

func (p planeStacks) id(name string) core.ID { return p.s.stackID(name) }

func (p planeStacks) body(in stackInput) (json.RawMessage, error) {
	raw, err := deploymentBody(in.text, in.given)
	if err != nil {
		return nil, err
	}
	var body struct {
		Properties  map[string]json.RawMessage `json:"properties"`
		Credentials map[string]any             `json:"credentials,omitempty"`
	}
	if err := json.Unmarshal(raw, &body); err != nil {
		return nil, err
	}
	for name, v := range map[string]any{
		"actionOnUnmanage": map[string]any{"resources": in.unmanage}, "denySettings": in.deny, "description": in.description,
	} {
		if body.Properties[name], err = json.Marshal(v); err != nil {
			return nil, err
		}
	}
	delete(body.Properties, "mode")
	body.Credentials = credentialsOf(in.credentials)
	return json.Marshal(body)
}

// follow shows the steps of an operation until its end, and returns its error.
func (s *session) follow(ctx context.Context, api *client.Client, operation, what, name string) error {
	s.waitingFor = pending{operation, what}
	live := newLive(s, name)
	defer live.stop()
	var last int64
	for {
		op, err := api.Operation(ctx, operation)
		if core.IsCode(err, core.CodeNotFound) {
			return nil // it took its own record along
		}
		if err != nil && !core.IsCode(err, core.CodeUnavailable) {
			return err
		}
		ended := err == nil && op.EndTime != nil
		said, err := api.Messages(ctx, operation, last, !ended)
		switch {
		case core.IsCode(err, core.CodeUnavailable) && ctx.Err() == nil && !ended:
			if _, err := api.AwaitOperation(ctx, operation); err != nil { // waits the outage out
				return err
			}
			continue
		case core.IsCode(err, core.CodeNotFound):
			return nil
		case err != nil:
			return err
		}
		for _, m := range said {
			last = m.Seq
			live.said(m)
		}
		if ended {
			s.waitingFor = pending{}
			return endedAs(op)
		}
	}
}

func (p planeStacks) apply(ctx context.Context, name string, in stackInput) (arm.Stack, error) {
	body, err := p.body(in)
	if err != nil {
		return arm.Stack{}, err
	}
	api, err := p.s.client()
	if err != nil {
		return arm.Stack{}, err
	}
	a, err := api.Put(ctx, p.id(name), client.APIVersionStacks, body)
	if core.IsCode(err, core.CodeNotFound) {
		return arm.Stack{}, fmt.Errorf("%w (radial group create %s)", err, p.id(name).Group())
	}
	if err != nil {
		return arm.Stack{}, err
	}
	ended := p.s.follow(ctx, api, client.OperationName(a.Token), "applying stack "+name, name)
	if ctx.Err() != nil {
		return arm.Stack{}, ended
	}
	w, err := p.show(ctx, name)
	if err != nil {
		return w, errors.Join(ended, err)
	}
	return w, ended
}

func (p planeStacks) show(ctx context.Context, name string) (w arm.Stack, err error) {
	api, err := p.s.client()
	if err != nil {
		return w, err
	}
	raw, err := api.Raw(ctx, http.MethodGet, p.id(name).String(), url.Values{"api-version": {client.APIVersionStacks}}, nil)
	if err != nil {
		return w, p.explain(ctx, name, err)
	}
	return w, document.Unmarshal(raw, &w)
}

// explain says of a stack that does not exist which are close to it.
func (p planeStacks) explain(ctx context.Context, name string, err error) error {
	if !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	all, failed := p.list(ctx)
	if failed != nil {
		return err
	}
	var names []string
	for _, w := range all {
		if strings.EqualFold(groupIn(w.ID), p.id(name).Group()) {
			names = append(names, w.Name)
		}
	}
	return notFound("stack", name, names, "radial stack list")
}

func (p planeStacks) list(ctx context.Context) ([]arm.Stack, error) {
	api, err := p.s.client()
	if err != nil {
		return nil, err
	}
	all, err := client.Collect[arm.Stack](ctx, api, p.s.scope().Resource(stack.Type, "").String(), client.APIVersionStacks)
	sortStacks(all)
	return all, err
}

func (p planeStacks) remove(ctx context.Context, name string, in stackInput) (bool, error) {
	api, err := p.s.client()
	if err != nil {
		return false, err
	}
	var body json.RawMessage
	if len(in.credentials) > 0 {
		if body, err = json.Marshal(map[string]any{"credentials": credentialsOf(in.credentials)}); err != nil {
			return false, err
		}
	}
	a, err := api.RemoveStack(ctx, p.id(name), string(in.unmanage), body)
	if err != nil || a.Missing {
		return false, err
	}
	return true, p.s.follow(ctx, api, client.OperationName(a.Token), "deleting stack "+name, name)
}

func (p planeStacks) whatIf(ctx context.Context, name string, in stackInput) ([]arm.StackChange, error) {
	body, err := p.body(in)
	if err != nil {
		return nil, err
	}
	api, err := p.s.client()
	if err != nil {
		return nil, err
	}
	var out arm.StackWhatIfResult
	err = api.Action(ctx, p.id(name), "whatIf", client.APIVersionStacks, body, &out)
	return out.Properties.Changes.ResourceChanges, err
}

func (p planeStacks) export(ctx context.Context, name string) (json.RawMessage, error) {
	api, err := p.s.client()
	if err != nil {
		return nil, err
	}
	var out arm.ExportedTemplate
	if err = api.Action(ctx, p.id(name), "exportTemplate", client.APIVersionStacks, nil, &out); err != nil {
		return nil, p.explain(ctx, name, err)
	}
	return out.Template, nil
}
