package client

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// watchIdleTimeout is the time without data after which the change stream is considered dead. It spans three
// heartbeats.
const watchIdleTimeout = 45 * time.Second

// maxStreamLine is the length in bytes of the longest line that a stream may have.
const maxStreamLine = 64 << 20

// StreamPosition is a point in the change stream of one server process.
type StreamPosition struct {
	Source string `json:"source"`
	Seq    int64  `json:"seq"`
}

// WatchOptions configure [Client.Watch].
type WatchOptions struct {
	// After, if set, is where the first connection resumes an earlier stream. It then has a Reset only if the server cannot do that.
	After StreamPosition
	// OnPosition, if set, is called after each line with a position from which no later line is lost.
	OnPosition func(StreamPosition)
	// OnDisconnect, if set, is called with the cause of each disconnect or failed connection attempt, before the retry
	// delay.
	OnDisconnect func(err error)
}

// Watch reads the change stream until the context is done, and returns the context's error. It reconnects
// automatically with exponential backoff.
//
// The first Change of every new connection has Reset set: earlier state may be stale, so the caller must poll its
// pending operations again. Heartbeats are filtered out. Watch calls f in order from one goroutine and does not
// read the stream while f runs.
func (c *Client) Watch(ctx context.Context, f func(arm.Change), o WatchOptions) error {
	for attempt := 0; ; {
		received, err := c.watchOnce(ctx, f, o)
		o.After = StreamPosition{}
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
func (c *Client) watchOnce(ctx context.Context, f func(arm.Change), o WatchOptions) (received bool, err error) {
	position, query := o.After, url.Values{}
	resumes := position.Source != ""
	if resumes {
		query.Set("source", position.Source)
		query.Set("since", strconv.FormatInt(position.Seq, 10))
	}

	err = readStream(ctx, c, c.requestURL("/watch/changes", query), func(ch arm.Change) {
		if !received && !resumes {
			ch.Reset = true // A new connection may have missed changes, even if the server does not report it.
		}
		received = true
		if ch.Reset || ch.ID != "" {
			f(ch)
		}

		position.Seq = ch.Seq
		if ch.Reset {
			position.Source = ch.Source
		} else if ch.ID != "" {
			position.Seq-- // One change can have several lines.
		}
		if o.OnPosition != nil {
			o.OnPosition(position)
		}
	})
	return received, err
}

// WatchGraph passes the events of the graph stream of an application, an environment or a plane to f, until the
// connection fails or ends. It does not reconnect, and its error is never nil. found asks for the found edges.
func (c *Client) WatchGraph(ctx context.Context, root core.ID, found bool, f func(arm.GraphEvent)) error {
	query := url.Values{}
	if !root.IsScope() {
		query.Set("root", root.String())
	}
	if found {
		query.Set(arm.FoundParameter, "true")
	}
	return readStream(ctx, c, c.requestURL(arm.GraphStreamPath, query), f)
}

// readStream passes the lines of a stream to f, and returns why it ended.
func readStream[T any](ctx context.Context, c *Client, address string, f func(T)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idleTimer := time.AfterFunc(watchIdleTimeout, func() { cancel(errTimeout) })
	defer idleTimer.Stop()

	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	resp, err := c.send(r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
		return c.responseError(resp, body)
	}
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, maxStreamLine)
	for lines.Scan() {
		idleTimer.Reset(watchIdleTimeout)
		var event T
		if err := json.Unmarshal(lines.Bytes(), &event); err != nil {
			if lines.Err() != nil { // The connection broke within the line.
				break
			}
			return core.Errorf(core.CodeInternal, "cannot decode the change stream of %s: %w; is it a Radial server?", c.URL(), err)
		}
		f(event)
	}
	return c.transportError(ctx, fmt.Errorf("the change stream ended: %w", cmp.Or(lines.Err(), io.EOF)))
}
