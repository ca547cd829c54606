package pairing

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// ActionAPI calls POST {id}/{action} on the control plane; *client.Client implements it.
type ActionAPI interface {
	Action(ctx context.Context, id core.ID, action, apiVersion string, body, out any) error
}

// Values returns the connection data of a resource: its properties, its recipe's outputs and its secrets. Keep the
// result out of logs, errors and statuses.
func Values(ctx context.Context, api ActionAPI, live *arm.Resource, id core.ID, apiVersion string) (map[string]any, error) {
	var secrets map[string]any
	err := api.Action(ctx, id, "listSecrets", apiVersion, nil, &secrets)
	if err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeMethodNotAllowed) {
		return nil, err
	}
	status, _ := live.Properties["status"].(map[string]any)
	computed, _ := status["computedValues"].(map[string]any)
	return connection.Values(live.Properties, computed, secrets), nil
}
