package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// driftTimeout covers a check that runs a Terraform plan, and the wait for its repair.
const driftTimeout = 12 * time.Minute

// Drift returns the reports of a resource, a stack, an application, an environment or a group with its members, or all if id is zero.
func (c *Client) Drift(ctx context.Context, id core.ID) (arm.DriftList, error) {
	return c.listDrift(ctx, id, url.Values{})
}

// DriftAndUnchecked is like [Client.Drift], and adds what is not checked on purpose or for the moment.
func (c *Client) DriftAndUnchecked(ctx context.Context, id core.ID) (arm.DriftList, error) {
	return c.listDrift(ctx, id, url.Values{"unchecked": {"true"}})
}

func (c *Client) listDrift(ctx context.Context, id core.ID, query url.Values) (list arm.DriftList, err error) {
	if !id.IsZero() {
		query.Set("id", id.String())
	}
	_, err = c.callJSON(ctx, http.MethodGet, arm.DriftPath, query, nil, nil, &list)
	return list, err
}

// CheckDrift compares the objects of a subject and of its members now.
func (c *Client) CheckDrift(ctx context.Context, id core.ID) (arm.DriftReport, error) {
	return c.postDrift(ctx, arm.DriftCheckPath, url.Values{"id": {id.String()}})
}

// RepairDrift repairs the objects of a subject and of its members. With recreate, that includes deleted objects that held data. A
// repair may still be running when it returns.
func (c *Client) RepairDrift(ctx context.Context, id core.ID, recreate bool) (arm.DriftReport, error) {
	query := url.Values{"id": {id.String()}}
	if recreate {
		query.Set("recreate", "true")
	}
	return c.postDrift(ctx, arm.DriftRepairPath, query)
}

func (c *Client) postDrift(ctx context.Context, path string, query url.Values) (report arm.DriftReport, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, driftTimeout, errTimeout)
	defer cancel()
	_, err = c.callJSON(ctx, http.MethodPost, path, query, nil, nil, &report)
	return report, err
}
