package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// apiVersionDeployments is the API version of deployment requests.
const apiVersionDeployments = "2025-04-01"

// previewTimeout limits validate and preview requests, for which the server contacts every target.
const previewTimeout = 10 * time.Minute

// Deploy starts a deployment. Use the Operation property of the result to track it.
func (c *Client) Deploy(ctx context.Context, id core.ID, body json.RawMessage, p ...Precondition) (*arm.Deployment, error) {
	return c.deployment(ctx, http.MethodPut, id, "", body, p)
}

// Deployment returns a deployment, or a NotFound error if it does not exist.
func (c *Client) Deployment(ctx context.Context, id core.ID) (*arm.Deployment, error) {
	return c.deployment(ctx, http.MethodGet, id, "", nil, nil)
}

// ValidateDeployment checks that a template can be deployed and reports the resources that it would create.
func (c *Client) ValidateDeployment(ctx context.Context, id core.ID, body json.RawMessage, p ...Precondition) (*arm.Deployment, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, previewTimeout, errTimeout)
	defer cancel()
	return c.deployment(ctx, http.MethodPost, id, "/validate", body, p)
}

// Preview returns the changes that a deployment would make.
func (c *Client) Preview(ctx context.Context, id core.ID, body json.RawMessage, p ...Precondition) ([]arm.WhatIfChange, error) {
	out, err := whatIf[arm.WhatIfResult](ctx, c, id, writeQuery(apiVersionDeployments, p), body)
	return out.Properties.Changes, err
}

// PreviewStack returns the changes that an update of a stack would make.
func (c *Client) PreviewStack(ctx context.Context, id core.ID, body json.RawMessage, p ...Precondition) ([]arm.StackChange, error) {
	out, err := whatIf[arm.StackWhatIfResult](ctx, c, id, writeQuery(APIVersionStacks, p), body)
	return out.Properties.Changes.ResourceChanges, err
}

func whatIf[T any](ctx context.Context, c *Client, id core.ID, query url.Values, body json.RawMessage) (out T, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, previewTimeout, errTimeout)
	defer cancel()
	a, err := c.call(ctx, http.MethodPost, id.String()+"/whatIf", query, nil, body)
	if err == nil {
		err = a.decode("the preview of "+id.String(), &out)
	}
	return out, err
}

func (c *Client) deployment(
	ctx context.Context, method string, id core.ID, suffix string, body any, p []Precondition,
) (*arm.Deployment, error) {
	a, err := c.call(ctx, method, id.String()+suffix, writeQuery(apiVersionDeployments, p), nil, body)
	if err != nil {
		return nil, err
	}
	var d arm.Deployment
	if err := a.decode("deployment "+id.String(), &d); err != nil {
		return nil, err
	}
	return &d, nil
}
