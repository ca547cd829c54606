package client

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/radial-project/radial/api/arm"
)

// keysets is where the data keysets of the control plane are looked after.
const keysets = "/planes/radius/local/providers/System.Resources/keysets"

// Keysets returns the versions of the data keyset, the oldest first.
func (c *Client) Keysets(ctx context.Context) (arm.Keysets, error) {
	return fetch[arm.Keysets](ctx, c, "the keysets", http.MethodGet, keysets, apiVersionUCP, nil)
}

// RotateKeysets begins a rotation, which goes on by itself. Conflict while one
// is under way.
func (c *Client) RotateKeysets(ctx context.Context) (arm.Keysets, error) {
	return fetch[arm.Keysets](ctx, c, "the keysets", http.MethodPost, keysets+"/rotate", apiVersionUCP, json.RawMessage("{}"))
}
