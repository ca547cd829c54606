package client

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// watchIdleTimeout is the time without data after which the change stream is considered dead. It spans three
// heartbeats.
const watchIdleTimeout = 45 * time.Second

// WatchOptions configure [Client.Watch].
type WatchOptions struct {
	// OnDisconnect, if set, is called with the cause of each disconnect or failed connection attempt, before the retry
	// delay.
	OnDisconnect func(err error)
}

// Watch reads the change stream until the context is done, and returns the context's error. It reconnects
// automatically with exponential backoff.
//
// The first Change of every connection has Reset set: earlier state may be stale, so the caller must poll its
// pending operations again. Heartbeats are filtered out. Watch calls f in order from one goroutine and does not
// read the stream while f runs.
func (c *Client) Watch(ctx context.Context, f func(arm.Change), o WatchOptions) error {
	for attempt := 0; ; {
		received, err := c.watchOnce(ctx, f)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if o.OnDisconnect != nil {
			o.OnDisconnect(err)
		}
		if received {
			attempt = 0
		}
		if core.Sleep(ctx, c.backoff(attempt)) != nil {
			return ctx.Err()
		}
		attempt++
	}
}

// watchOnce reads from one connection until it fails, and reports whether it received at least one line.
func (c *Client) watchOnce(ctx context.Context, f func(arm.Change)) (received bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idleTimer := time.AfterFunc(watchIdleTimeout, func() { cancel(errTimeout) })
	defer idleTimer.Stop()

	r, err := http.NewRequestWithContext(ctx, http.MethodGet, c.requestURL("/watch/changes", nil), nil)
	if err != nil {
		return false, err
	}
	resp, err := c.send(r)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
		return false, c.responseError(resp, body)
	}
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		idleTimer.Reset(watchIdleTimeout)
		var ch arm.Change
		if err := json.Unmarshal(lines.Bytes(), &ch); err != nil {
			return received, core.Errorf(core.CodeInternal, "cannot decode the change stream of %s: %w; is it a Radial server?", c.URL(), err)
		}
		if !received {
			ch.Reset = true // A new connection may have missed changes, even if the server does not report it.
		}
		received = true
		if ch.Reset || ch.ID != "" {
			f(ch)
		}
	}
	err = lines.Err()
	if err == nil {
		err = io.EOF
	}
	return received, c.transportError(ctx, fmt.Errorf("the change stream ended: %w", err))
}
