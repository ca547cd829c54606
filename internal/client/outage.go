package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
)

// briefPatience is enough to reach another replica, and short enough for a wrong address.
const briefPatience = 250 * time.Millisecond

// request is a call that may take several attempts.
type request struct {
	method, path string
	query        url.Values
	header       http.Header
	body         any
	// timeout limits each attempt if the context has no deadline.
	timeout time.Duration

	// key is set for a write that may be repeated, and began is the time of its first attempt.
	key   string
	began time.Time
	// sent is true once an attempt has had a connection, so that the server may have received it.
	sent atomic.Bool
}

// outlast sends a request, and keeps trying for [Options.Patience] if the server goes away.
func (c *Client) outlast(ctx context.Context, r *request) (*response, error) {
	if c.patience == 0 {
		return c.attempt(ctx, r)
	}
	if !r.onlyReads() {
		r.key, r.began = uuid.Must(uuid.NewV7()).String(), time.Now()
	}

	a, err := c.attempt(ctx, r)
	if c.isLost(err) {
		a, err = c.retry(ctx, r, err)
	} else if r.mayConflictWithItself(err) {
		if first, _ := c.findResponse(ctx, r); first != nil { // Without proof of an earlier arrival, the error is returned.
			a, err = first, nil
		}
	}
	lost := c.isLost(err)
	if ctx.Err() == nil {
		c.reached.Store(!lost)
		c.gaveUp.Store(lost)
	}
	if lost && r.key != "" && r.sent.Load() {
		err = fmt.Errorf("%w (%w)", err, errUnknownOutcome)
	}
	return a, err
}

// retry continues a request whose first attempt has got no answer. A server that is starting answers that it is unavailable.
func (c *Client) retry(ctx context.Context, r *request, err error) (a *response, _ error) {
	lostAt, announced := time.Now(), false
	for n := 0; core.IsCode(err, core.CodeUnavailable) && !errors.Is(err, errUnknownOutcome); n++ {
		if time.Since(lostAt) >= c.patienceFor(r, err) {
			break
		}
		if !announced && c.onOutage != nil && time.Since(lostAt) > time.Second {
			announced = true
			c.onOutage()
		}

		if core.Sleep(ctx, core.Backoff{Initial: 50 * time.Millisecond, Max: time.Second}.Delay(n)) != nil {
			return nil, c.transportError(ctx, context.Cause(ctx))
		}
		if r.key != "" && r.sent.Load() {
			a, err = c.resumeWrite(ctx, r)
		} else {
			a, err = c.attempt(ctx, r)
		}
	}
	return a, err
}

// patienceFor returns how long after its first failure a request is tried again, given its last error.
func (c *Client) patienceFor(r *request, err error) time.Duration {
	switch {
	case c.gaveUp.Load(), errors.As(err, new(*tls.CertificateVerificationError)):
		return 0
	case errors.Is(err, errTimeout), !c.reached.Load() && !r.sent.Load():
		return briefPatience
	}
	return c.patience
}

// isLost reports whether an error means that the server has not answered.
func (c *Client) isLost(err error) bool {
	e, ok := errors.AsType[*core.Error](err)
	return ok && e.Code == core.CodeUnavailable && e.Target == c.URL()
}

// attempt sends a request once.
func (c *Client) attempt(ctx context.Context, r *request) (*response, error) {
	ctx, cancel := withTimeout(ctx, r.timeout)
	defer cancel()
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { r.sent.Store(true) }}
	return c.callOnce(httptrace.WithClientTrace(ctx, trace), r.method, r.path, r.query, r.headerWithKey(), r.body)
}
