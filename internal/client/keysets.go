package client

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/radial-project/radial/api/arm"
)

// keysetsPath is the path of the control plane's data keysets.
const keysetsPath = "/planes/radius/local/providers/System.Resources/keysets"

// Keysets returns the versions of the data keyset, oldest first.
func (c *Client) Keysets(ctx context.Context) (arm.Keysets, error) {
	return fetch[arm.Keysets](ctx, c, "the keysets", http.MethodGet, keysetsPath, apiVersionUCP, nil)
}

// RotateKeysets starts a rotation, which continues in the background. It returns Conflict if one is already in
// progress.
func (c *Client) RotateKeysets(ctx context.Context) (arm.Keysets, error) {
	return fetch[arm.Keysets](ctx, c, "the keysets", http.MethodPost, keysetsPath+"/rotate", apiVersionUCP, json.RawMessage("{}"))
}
