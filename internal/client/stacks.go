package client

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
)

// APIVersionStacks is the API version of deployment stack requests.
const APIVersionStacks = "2025-07-01"

// RemoveStack deletes a stack. The action for its resources is "delete", "detach", or empty to use the stack's
// own setting. The optional body contains credentials.
func (c *Client) RemoveStack(ctx context.Context, id core.ID, action string, body json.RawMessage) (*WriteResult, error) {
	query := versionQuery(APIVersionStacks)
	if action != "" {
		query.Set("unmanageAction.Resources", action)
	}
	var payload any
	if body != nil {
		payload = body
	}
	return c.delete(ctx, id, query, nil, payload)
}

// Collect returns the items on all pages of a list.
func Collect[T any](ctx context.Context, c *Client, path, apiVersion string) ([]T, error) {
	return collect[T](ctx, c, path, versionQuery(apiVersion), 0)
}
