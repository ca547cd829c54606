package client

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// APIVersionDeployments is the version by which deployments are asked for.
const APIVersionDeployments = "2025-04-01"

// lookTimeout bounds questions that the server answers by asking every target.
const lookTimeout = 10 * time.Minute

func (c *Client) deployment(ctx context.Context, method string, id core.ID, suffix string, body any) (*arm.Deployment, error) {
	d, err := fetch[arm.Deployment](ctx, c, "deployment "+id.String(), method, id.String()+suffix, APIVersionDeployments, body)
	if err != nil {
		return nil, err
	}
	return &d, nil
}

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
	return c.deployment(ctx, http.MethodPost, id, "/validate", body)
}

// WhatIf asks what a deployment would change.
func (c *Client) WhatIf(ctx context.Context, id core.ID, body json.RawMessage) ([]arm.WhatIfChange, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, lookTimeout, errTimeout)
	defer cancel()
	what, path := "the what-if of "+id.String(), id.String()+"/whatIf"
	out, err := fetch[arm.WhatIfResult](ctx, c, what, http.MethodPost, path, APIVersionDeployments, body)
	return out.Properties.Changes, err
}
