package relay

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

const (
	// maxLeasedCalls and maxLeasedBytes limit one lease. Its last call may exceed the size.
	maxLeasedCalls = 64
	maxLeasedBytes = 4 << 20
	// maxAnswerBytes allows for the base64 encoding of an answer's body.
	maxAnswerBytes = arm.MaxCallBytes * 3 / 2
	// maxAnswerText limits the other strings of an answer, which errors may quote.
	maxAnswerText = 2048
)

// API serves the controller of the route's {cluster}. The caller must already be authorized.
type API struct {
	Relay
	// Stopping is closed to make long polls return.
	Stopping <-chan struct{}
}

// Lease leases the calls that may run. If there are none, it waits until there are and then returns an empty list. A
// request that has waited gets no calls, because its connection may have been cut or its credential revoked meanwhile.
func (a API) Lease(w http.ResponseWriter, r *armhttp.Request) error {
	body, err := armhttp.ReadBody(w, r, "application/json")
	if err != nil {
		return err
	}
	var request arm.CallLease
	if json.Unmarshal(body, &request) != nil || uuid.Validate(request.Lease) != nil {
		return core.Errorf(core.CodeInvalidContent, `invalid body: expected {"lease": "<a random UUID>"}`)
	}
	ctx, cluster := r.Context(), strings.ToLower(r.Vars["cluster"])
	changed, stop := a.Feed.Watch(store.ChangeCalls, cluster)
	defer stop()
	list, timeout := arm.CallList{Value: []arm.Call{}}, time.After(r.Wait())
	for waited := false; ; waited = true {
		open, err := a.Store.OpenCalls(ctx, cluster, a.Now())
		if err != nil {
			return err
		}
		ids, unblocked := runnable(open, request.Lease)
		if len(ids) > 0 && !waited {
			if list.Value, err = a.lease(ctx, ids, request.Lease); err != nil {
				return err
			}
		}
		if len(ids) > 0 || !a.await(ctx, changed, unblocked, timeout) {
			return armhttp.WriteJSON(w, http.StatusOK, list)
		}
	}
}

// await waits for a change or, unless it is zero, until unblocked. It returns false if the long poll is over.
func (a API) await(ctx context.Context, changed <-chan struct{}, unblocked time.Time, timeout <-chan time.Time) bool {
	var expiry <-chan time.Time
	if !unblocked.IsZero() {
		expiry = time.After(unblocked.Sub(a.Now()))
	}
	select {
	case <-changed:
		return true
	case <-expiry:
		return true
	case <-timeout:
	case <-a.Stopping:
	case <-ctx.Done():
	}
	return false
}

// runnable selects the open calls that a lease may take. It also returns the earliest expiry of a write that blocks
// another call, or the zero time.
func runnable(open []store.Call, lease string) (ids []string, unblocked time.Time) {
	writes, size := map[string]time.Time{}, 0
	for _, c := range open {
		if expires, blocked := writes[c.Object]; blocked {
			if unblocked.IsZero() || expires.Before(unblocked) {
				unblocked = expires
			}
			continue
		}
		if c.Writes {
			writes[c.Object] = c.Expires
		}
		if (c.Lease == "" || c.Lease == lease) && len(ids) < maxLeasedCalls && size < maxLeasedBytes {
			ids, size = append(ids, c.ID), size+c.Size
		}
	}
	return ids, unblocked
}

func (a API) lease(ctx context.Context, ids []string, lease string) ([]arm.Call, error) {
	now := a.Now()
	leased, err := a.Store.LeaseCalls(ctx, ids, lease)
	if err != nil {
		return nil, err
	}
	calls := make([]arm.Call, len(leased))
	for i, c := range leased {
		if err := a.open(c.Cluster, requestPath+c.ID, c.Request, &calls[i]); err != nil {
			return nil, err
		}
		calls[i].ID, calls[i].ExpiresInMillis = c.ID, c.Expires.Sub(now).Milliseconds()
	}
	return calls, nil
}

// Answer stores the answer to the route's {call}. An answer that is repeated or no longer wanted succeeds without effect.
func (a API) Answer(w http.ResponseWriter, r *armhttp.Request) error {
	cluster, id := strings.ToLower(r.Vars["cluster"]), r.Vars["call"]
	if uuid.Validate(id) != nil {
		return core.Errorf(core.CodeBadRequest, "invalid call id: use the id that the lease returned")
	}
	body, err := armhttp.ReadLarge(w, r, maxAnswerBytes, "application/json")
	if err != nil {
		return err
	}
	var answer arm.CallAnswer
	if json.Unmarshal(body, &answer) != nil || answer.Error == "" && (answer.Status < 200 || answer.Status > 599) {
		return core.Errorf(core.CodeInvalidContent, "invalid answer: expected a JSON object with an HTTP status or an error")
	}
	if len(answer.Body) > arm.MaxCallBytes || len(answer.Error)+len(answer.ContentType)+len(answer.RetryAfter) > maxAnswerText {
		return core.Errorf(core.CodeTooLarge, "the answer is too large: its body may have %d bytes and its other fields %d",
			arm.MaxCallBytes, maxAnswerText)
	}
	sealed, err := a.Sealer.Seal(auth.ClusterID(cluster), answerPath+id, answer)
	if err != nil {
		return err
	}
	if err := a.Store.AnswerCall(r.Context(), cluster, id, string(sealed)); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// Routes adds the routes on which the controller of a registered cluster leases and answers calls.
func (a API) Routes(add auth.AddRoute) {
	const calls = armhttp.SystemPattern + "/clusters/{cluster}/calls"
	add(calls+"/lease", auth.Methods{"POST": auth.ClusterAgent.ToSystem(a.Lease).Within(boundary.Exempt)})
	add(calls+"/{call}", auth.Methods{"PUT": auth.ClusterAgent.ToSystem(a.Answer).Within(boundary.Exempt)})
}
