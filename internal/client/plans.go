package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"path"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// apiVersionPlans is the API version of the routes of plans.
const apiVersionPlans = "2023-10-01-preview"

// PlanOf returns the plan that an error such as ApprovalRequired is about.
func PlanOf(err error) (plan arm.Plan, ok bool) {
	if err == nil {
		return plan, false
	}
	for _, info := range core.AsError(err).Info {
		if raw, err := json.Marshal(info.Info); err == nil && info.Type == arm.InfoPlan && json.Unmarshal(raw, &plan) == nil {
			return plan, true
		}
	}
	return plan, false
}

// Plans lists the plans that the caller may read, without their changes. An empty state selects all.
func (c *Client) Plans(ctx context.Context, state string) ([]arm.Plan, error) {
	query := versionQuery(apiVersionPlans)
	if state != "" {
		query.Set("state", state)
	}
	return collect[arm.Plan](ctx, c, arm.PlansPath, query, 0)
}

// ForecastPlan returns the state in which the plan for a write or a deletion by a resource's Recipe would begin, or "" if the server cannot
// tell. kind is [arm.PlanOfWrite] or [arm.PlanOfDeletion].
func (c *Client) ForecastPlan(ctx context.Context, id, kind, deletionPolicy string) (string, error) {
	query := versionQuery(apiVersionPlans)
	query.Set("id", id)
	query.Set("kind", kind)
	query.Set("deletionPolicy", deletionPolicy)

	var plan arm.Plan
	_, err := c.callJSON(ctx, http.MethodGet, path.Dir(arm.PlansPath)+"/planForecast", query, nil, nil, &plan)
	return plan.State, err
}

// Plan returns a plan with its changes.
func (c *Client) Plan(ctx context.Context, name string) (arm.Plan, error) {
	return fetch[arm.Plan](ctx, c, "plan "+name, http.MethodGet, arm.PlansPath+"/"+name, apiVersionPlans, nil)
}

// AwaitDecision returns a plan when it no longer waits for approval. It waits out an outage of the server.
func (c *Client) AwaitDecision(ctx context.Context, name string) (plan arm.Plan, _ error) {
	query := url.Values{"api-version": {apiVersionPlans}, "state": {arm.PlanWaiting}}
	for outages := 0; ; {
		limited, cancel := context.WithTimeoutCause(ctx, longPoll+c.timeout, errTimeout)
		start := time.Now()
		a, err := c.call(limited, http.MethodGet, arm.PlansPath+"/"+name, query, http.Header{"Prefer": {"wait=25"}}, nil)
		if cancel(); err == nil {
			err = a.decode("plan "+name, &plan)
		}
		switch {
		case err == nil && plan.State != arm.PlanWaiting, err != nil && !core.IsCode(err, core.CodeUnavailable):
			return plan, err
		case time.Since(start) > time.Second:
			outages = 0
		default:
			if err := core.Sleep(ctx, c.backoff(outages)); err != nil {
				return plan, err
			}
			outages++
		}
	}
}

// DecidePlan approves or rejects a plan.
func (c *Client) DecidePlan(ctx context.Context, name string, approve bool, comment string) (arm.Plan, error) {
	action := "/reject"
	if approve {
		action = "/approve"
	}
	return fetch[arm.Plan](ctx, c, "plan "+name, http.MethodPost, arm.PlansPath+"/"+name+action, apiVersionPlans,
		arm.PlanComment{Comment: comment})
}

// ApplyPlan has the server send the request of a plan. Use the plan's Operation to track it.
func (c *Client) ApplyPlan(ctx context.Context, name string) (plan arm.Plan, err error) {
	a, err := c.callWithin(ctx, previewTimeout, http.MethodPost, arm.PlansPath+"/"+name+"/apply", versionQuery(apiVersionPlans), nil, nil)
	if err == nil {
		err = a.decode("plan "+name, &plan)
	}
	return plan, err
}

// DeletePlan deletes a plan.
func (c *Client) DeletePlan(ctx context.Context, name string) error {
	_, err := c.call(ctx, http.MethodDelete, arm.PlansPath+"/"+name, versionQuery(apiVersionPlans), nil, nil)
	return err
}

// SavePlan saves the preview of a deployment or a stack as a plan, and returns that with its changes.
func (c *Client) SavePlan(ctx context.Context, id core.ID, body json.RawMessage, p ...Precondition) (arm.Plan, error) {
	query := writeQuery(apiVersionDeployments, p)
	query.Set("savePlan", "true")
	out, err := whatIf[struct{ Properties struct{ Plan *arm.Plan } }](ctx, c, id, query, body)
	if err != nil {
		return arm.Plan{}, err
	}
	if out.Properties.Plan == nil {
		return arm.Plan{}, core.Errorf(core.CodeInternal, "the response of the server at %s has no plan", c.URL())
	}
	return c.Plan(ctx, out.Properties.Plan.Name)
}

// PlanRollout saves the preview of a rollout in the environment or recipe pack id as a plan, and returns that with its changes.
func (c *Client) PlanRollout(ctx context.Context, id core.ID, apiVersion string, start arm.RolloutStart) (plan arm.Plan, _ error) {
	limited, cancel := context.WithTimeoutCause(ctx, previewPageTimeout, errTimeout)
	defer cancel()
	if err := c.Action(limited, id, "planRollout", apiVersion, start, &plan); err != nil {
		return plan, err
	}
	return c.Plan(ctx, plan.Name)
}
