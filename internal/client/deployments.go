package client

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// apiVersionDeployments is the API version of deployment requests.
const apiVersionDeployments = "2025-04-01"

// previewTimeout limits validate and preview requests, for which the server contacts every target.
const previewTimeout = 10 * time.Minute

func (c *Client) deployment(ctx context.Context, method string, id core.ID, suffix string, body any) (*arm.Deployment, error) {
	d, err := fetch[arm.Deployment](ctx, c, "deployment "+id.String(), method, id.String()+suffix, apiVersionDeployments, body)
	if err != nil {
		return nil, err
	}
	return &d, nil
}

// Deploy starts a deployment. Use the Operation property of the result to track it.
func (c *Client) Deploy(ctx context.Context, id core.ID, body json.RawMessage) (*arm.Deployment, error) {
	return c.deployment(ctx, http.MethodPut, id, "", body)
}

// Deployment returns a deployment, or a NotFound error if it does not exist.
func (c *Client) Deployment(ctx context.Context, id core.ID) (*arm.Deployment, error) {
	return c.deployment(ctx, http.MethodGet, id, "", nil)
}

// ValidateDeployment checks that a template can be deployed and reports the resources that it would create.
func (c *Client) ValidateDeployment(ctx context.Context, id core.ID, body json.RawMessage) (*arm.Deployment, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, previewTimeout, errTimeout)
	defer cancel()
	return c.deployment(ctx, http.MethodPost, id, "/validate", body)
}

// Preview returns the changes that a deployment would make.
func (c *Client) Preview(ctx context.Context, id core.ID, body json.RawMessage) ([]arm.WhatIfChange, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, previewTimeout, errTimeout)
	defer cancel()
	what, path := "the preview of "+id.String(), id.String()+"/whatIf"
	out, err := fetch[arm.WhatIfResult](ctx, c, what, http.MethodPost, path, apiVersionDeployments, body)
	return out.Properties.Changes, err
}
