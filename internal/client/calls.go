package client

import (
	"context"
	"net/http"

	"github.com/radial-project/radial/api/arm"
)

func callsPath(cluster string) string {
	return arm.ClustersPath + "/" + cluster + "/calls/"
}

// LeaseCalls leases the calls that wait for a cluster. If there are none, it waits for up to 20 seconds and returns an
// empty list as soon as there are. After an error, the same lease returns the calls of a lost response.
func (c *Client) LeaseCalls(ctx context.Context, cluster, lease string) ([]arm.Call, error) {
	var list arm.CallList
	a, err := c.call(ctx, http.MethodPost, callsPath(cluster)+"lease", versionQuery(apiVersionUCP), http.Header{"Prefer": {"wait=20"}},
		arm.CallLease{Lease: lease})
	if err != nil {
		return nil, err
	}
	if err := a.decode("the leased calls", &list); err != nil {
		return nil, err
	}
	return list.Value, nil
}

// AnswerCall answers a leased call. It is safe to repeat.
func (c *Client) AnswerCall(ctx context.Context, cluster, id string, answer arm.CallAnswer) error {
	_, err := c.call(ctx, http.MethodPut, callsPath(cluster)+id, versionQuery(apiVersionUCP), nil, answer)
	return err
}
