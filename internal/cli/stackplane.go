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
type planeStacks struct {
	cp    *controlPlane
	group string
}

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

func (p planeStacks) id(name string) core.ID {
	return groupOrDefault(p.group).Resource(stack.Type, name)
}

func (p planeStacks) body(in stackInput) (json.RawMessage, error) {
	properties := templateProperties(in.text, in.given)
	properties["actionOnUnmanage"] = map[string]any{"resources": in.unmanage}
	properties["denySettings"], properties["description"] = in.deny, in.description
	body := map[string]any{"properties": properties}
	if len(in.credentials) > 0 {
		body["credentials"] = credentialsOf(in.credentials)
	}
	return json.Marshal(body)
}

// follow shows the steps of a stack's operation until its end, and returns its error.
func (p planeStacks) follow(ctx context.Context, token, what, name string) error {
	op, err := p.cp.followSteps(ctx, client.OperationName(token), what, name)
	if core.IsCode(err, core.CodeNotFound) {
		return nil // The operation was deleted with its stack.
	}
	if err != nil {
		return err
	}
	return endedAs(op)
}

func (p planeStacks) apply(ctx context.Context, name string, in stackInput) (arm.Stack, error) {
	body, err := p.body(in)
	if err != nil {
		return arm.Stack{}, err
	}
	a, err := p.cp.api.Put(ctx, p.id(name), client.APIVersionStacks, body)
	if core.IsCode(err, core.CodeNotFound) {
		return arm.Stack{}, fmt.Errorf("%w (radial group create %s)", err, p.id(name).Group())
	}
	if err != nil {
		return arm.Stack{}, err
	}
	ended := p.follow(ctx, a.Token, "applying stack "+name, name)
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
	raw, err := p.cp.api.Raw(ctx, http.MethodGet, p.id(name).String(), url.Values{"api-version": {client.APIVersionStacks}}, nil)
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
	all, err := client.Collect[arm.Stack](ctx, p.cp.api, groupScope(p.group).Resource(stack.Type, "").String(), client.APIVersionStacks)
	sortStacks(all)
	return all, err
}

func (p planeStacks) remove(ctx context.Context, name string, in stackInput) (bool, error) {
	var body json.RawMessage
	if len(in.credentials) > 0 {
		var err error
		if body, err = json.Marshal(map[string]any{"credentials": credentialsOf(in.credentials)}); err != nil {
			return false, err
		}
	}
	a, err := p.cp.api.RemoveStack(ctx, p.id(name), string(in.unmanage), body)
	if err != nil || a.Missing {
		return false, err
	}
	return true, p.follow(ctx, a.Token, "deleting stack "+name, name)
}

func (p planeStacks) whatIf(ctx context.Context, name string, in stackInput) ([]arm.StackChange, error) {
	body, err := p.body(in)
	if err != nil {
		return nil, err
	}
	var out arm.StackWhatIfResult
	err = p.cp.api.Action(ctx, p.id(name), "whatIf", client.APIVersionStacks, body, &out)
	return out.Properties.Changes.ResourceChanges, err
}

func (p planeStacks) export(ctx context.Context, name string) (json.RawMessage, error) {
	var out arm.ExportedTemplate
	if err := p.cp.api.Action(ctx, p.id(name), "exportTemplate", client.APIVersionStacks, nil, &out); err != nil {
		return nil, p.explain(ctx, name, err)
	}
	return out.Template, nil
}
