package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// APIVersionStacks is the API version of deployment stack requests.
const APIVersionStacks = "2025-07-01"

// RemoveStack deletes a stack. The action for its resources is "delete", "detach", or empty to use the stack's
// own setting. The optional body contains credentials. deleteStopped is [Precondition].DeleteStoppedClusters.
func (c *Client) RemoveStack(
	ctx context.Context, id core.ID, action string, deleteStopped bool, body json.RawMessage,
) (*WriteResult, error) {
	var payload any
	if body != nil {
		payload = body
	}
	query := unmanageQuery(action)
	if deleteStopped {
		query.Set("deleteStoppedClusters", "true")
	}
	return c.delete(ctx, id, query, nil, payload)
}

// RemoveOwnedStack is [Client.RemoveStack] for the object that owns a stack. It returns NameConflict if the stack has another owner.
func (c *Client) RemoveOwnedStack(ctx context.Context, id core.ID, action, ownerUID string) (*WriteResult, error) {
	header := http.Header{}
	header.Set(arm.HeaderOwnerUID, ownerUID)
	return c.delete(ctx, id, unmanageQuery(action), header, nil)
}

func unmanageQuery(action string) url.Values {
	query := versionQuery(APIVersionStacks)
	if action != "" {
		query.Set("unmanageAction.Resources", action)
	}
	return query
}

// DeclareStack takes the body of a stack's PUT, and makes the stack wait for the resources of other stacks that it declares.
func (c *Client) DeclareStack(ctx context.Context, id core.ID, body any) (d arm.StackDeclaration, err error) {
	err = c.Action(ctx, id, arm.ActionDeclare, APIVersionStacks, body, &d)
	return d, err
}

// Stack returns a stack, or a NotFound error.
func (c *Client) Stack(ctx context.Context, id core.ID) (*arm.Stack, error) {
	return fetch[*arm.Stack](ctx, c, "a stack", http.MethodGet, id.String(), APIVersionStacks, nil)
}

// Collect returns the items on all pages of a list.
func Collect[T any](ctx context.Context, c *Client, path, apiVersion string) ([]T, error) {
	return collect[T](ctx, c, path, versionQuery(apiVersion), 0)
}
