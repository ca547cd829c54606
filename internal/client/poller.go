package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// longPoll is how long the server may delay its response while an operation is running.
const longPoll = 25 * time.Second

// resumeToken returns the resume token of an asynchronous response, or "" if the request has already completed.
func (c *Client) resumeToken(resp *http.Response) (string, error) {
	if resp.Header.Get("Azure-AsyncOperation") == "" && resp.Header.Get("Location") == "" {
		return "", nil
	}
	p, err := runtime.NewPoller[arm.Resource](resp, c.pipeline, nil)
	if err != nil {
		return "", core.Errorf(core.CodeInternal, "%s %s started an operation that cannot be polled: %w", resp.Request.Method,
			resp.Request.URL.Path, err)
	}
	if p.Done() {
		return "", nil
	}
	t, err := p.ResumeToken()
	if err != nil {
		return "", core.Errorf(core.CodeInternal, "%s %s started an operation without a resume token: %w", resp.Request.Method,
			resp.Request.URL.Path, err)
	}
	return t, nil
}

// OperationName returns the name of the operation in a resume token, or "" if there is none.
func OperationName(token string) string {
	const marker = "operationstatuses/"
	i := strings.Index(strings.ToLower(token), marker)
	if i < 0 {
		return ""
	}
	name := token[i+len(marker):]
	if end := strings.IndexAny(name, `/?"\`); end >= 0 {
		name = name[:end]
	}
	return name
}

// Poll checks the operation of a resume token once, without waiting. Its results mean:
//
//   - true, nil: the operation succeeded.
//   - true, error: the operation failed or was canceled with this error.
//   - false, nil: the operation is still running.
//   - false, error: the status is unknown. NotFound means that the server does not know the operation, and
//     BadRequest that the token is invalid. In both cases the caller must read the resource instead.
func (c *Client) Poll(ctx context.Context, token string) (done bool, err error) {
	ctx, cancel := c.withDefaultTimeout(ctx)
	defer cancel()
	done, _, err = c.poll(ctx, token)
	return done, err
}

func (c *Client) poll(ctx context.Context, token string) (done bool, delay time.Duration, err error) {
	p, err := runtime.NewPollerFromResumeToken[arm.Resource](token, c.pipeline, nil)
	if err != nil {
		return false, 0, core.Errorf(core.CodeBadRequest, "invalid resume token: %w", err)
	}
	resp, err := p.Poll(ctx)
	if err != nil {
		var re *azcore.ResponseError
		if errors.As(err, &re) {
			body, _ := runtime.Payload(re.RawResponse)
			return false, 0, c.responseError(re.RawResponse, body)
		}
		if e := (*core.Error)(nil); errors.As(err, &e) {
			return false, 0, e
		}
		if ctx.Err() != nil {
			return false, 0, c.transportError(ctx, ctx.Err())
		}
		return false, 0, core.Errorf(core.CodeInternal, "cannot read the operation's status: %w", err)
	}
	if !p.Done() {
		return false, max(retryAfter(resp.Header), time.Second), nil
	}
	body, err := runtime.Payload(resp)
	if err != nil {
		return false, 0, core.Errorf(core.CodeInternal, "cannot read the operation's status: %w", err)
	}
	return true, 0, operationError(body)
}

// operationError returns the error in the status of a finished operation, or nil if it succeeded.
func operationError(body []byte) error {
	var s struct {
		Status string `json:"status"`
	}
	if len(body) == 0 || json.Unmarshal(body, &s) != nil || s.Status == "" || core.State(s.Status) == core.StateSucceeded {
		return nil
	}
	if e := decodeError(body); e != nil {
		return e
	}
	code := core.CodeInternal
	if core.State(s.Status) == core.StateCanceled {
		code = core.CodeCanceled
	}
	return core.Errorf(code, "the operation finished with status %s and no details; see the server's log for the reason", s.Status)
}

// Wait long-polls until the operation of a resume token finishes, and returns the operation's error. If the
// server is unavailable, Wait retries until the context is done.
func (c *Client) Wait(ctx context.Context, token string) error {
	waitCtx := policy.WithHTTPHeader(ctx, http.Header{"Prefer": {"wait=25"}})
	for attempt := 0; ; attempt++ {
		start := time.Now()
		pollCtx, cancel := context.WithTimeoutCause(waitCtx, longPoll+c.timeout, errTimeout)
		done, delay, err := c.poll(pollCtx, token)
		cancel()
		switch {
		case done:
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case core.IsCode(err, core.CodeUnavailable):
			delay = c.backoff(attempt)
		case err != nil:
			return err
		case time.Since(start) > time.Second:
			attempt, delay = 0, 0 // The server already waited, so poll again immediately.
		}
		if core.Sleep(ctx, delay) != nil {
			return ctx.Err()
		}
	}
}

// backoff returns the delay before the next attempt. It doubles from 0.2 to 10 seconds and is randomly
// shortened by up to half, so that clients do not all retry at once.
func (c *Client) backoff(attempt int) time.Duration {
	d := core.Backoff{Initial: 200 * time.Millisecond, Max: 10 * time.Second}.Delay(attempt)
	return d - time.Duration(c.random()*float64(d)/2)
}
