package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// APIVersionDeployments is the version by which deployments are asked for.
const APIVersionDeployments = "2025-04-01"

// lookTimeout bounds questions that the server answers by asking every target.
const lookTimeout = 10 * time.Minute

func (c *Client) deployment(ctx context.Context, method string, id core.ID, action string, body any) (*arm.Deployment, error) {
	path := id.String()
	if action != "" {
		path += "/" + action
	}
	a, err := c.call(ctx, method, path, deploymentVersion(), nil, body)
	if err != nil {
		return nil, err
	}
	var d arm.Deployment
	if err := document.Unmarshal(a.body, &d); err != nil {
		return nil, core.Errorf(core.CodeInternal, "deployment %s cannot be read: its JSON has another shape than expected", id)
	}
	return &d, nil
}

func deploymentVersion() url.Values { return version(APIVersionDeployments) }

// Deploy begins a deployment; its Operation is what to follow.
func (c *Client) Deploy(ctx context.Context, id core.ID, body json.RawMessage) (*arm.Deployment, error) {
	return c.deployment(ctx, http.MethodPut, id, "", body)
}

// Deployment reads a deployment. NotFound if there is none.
func (c *Client) Deployment(ctx context.Context, id core.ID) (*arm.Deployment, error) {
	return c.deployment(ctx, http.MethodGet, id, "", nil)
}

// ValidateDeployment asks whether a template can be deployed, and what it would
// make.
func (c *Client) ValidateDeployment(ctx context.Context, id core.ID, body json.RawMessage) (*arm.Deployment, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, lookTimeout, errTimeout)
	defer cancel()
	return c.deployment(ctx, http.MethodPost, id, "validate", body)
}

// WhatIf asks what a deployment would change.
func (c *Client) WhatIf(ctx context.Context, id core.ID, body json.RawMessage) ([]arm.WhatIfChange, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, lookTimeout, errTimeout)
	defer cancel()
	a, err := c.call(ctx, http.MethodPost, id.String()+"/whatIf", deploymentVersion(), nil, body)
	if err != nil {
		return nil, err
	}
	var out arm.WhatIfResult
	if err := document.Unmarshal(a.body, &out); err != nil {
		return nil, core.Errorf(core.CodeInternal, "the what-if of %s cannot be read: its JSON has another shape than expected", id)
	}
	return out.Properties.Changes, nil
}
