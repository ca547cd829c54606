// Package apitime estimates the API server's time from the Date header of its responses. Durations that span
// processes and nodes, such as the acknowledgement timeout of a request or the grace period of a credential,
// are then measured by one clock, however skewed a node's own clock is.
package apitime

import (
	"net/http"
	"sync"
	"time"
)

// Clock is a local clock that is corrected by the API server's time. It equals the local clock until the first
// response, and as long as the two agree within the one-second resolution of the Date header. It is safe for
// concurrent use.
type Clock struct {
	local  func() time.Time
	mu     sync.Mutex
	offset time.Duration
}

// New returns a clock based on local, or on time.Now if local is nil.
func New(local func() time.Time) *Clock {
	if local == nil {
		local = time.Now
	}
	return &Clock{local: local}
}

// Now returns the estimated time of the API server.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	offset := c.offset
	c.mu.Unlock()
	return c.local().Add(offset)
}

// Wrap returns a transport that corrects the clock from each response. It can be passed to rest.Config.Wrap.
func (c *Clock) Wrap(next http.RoundTripper) http.RoundTripper { return transport{next, c} }

type transport struct {
	next  http.RoundTripper
	clock *Clock
}

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	sent := t.clock.local()
	res, err := t.next.RoundTrip(r)
	if err == nil {
		if date, perr := http.ParseTime(res.Header.Get("Date")); perr == nil {
			t.clock.observe(sent, t.clock.local(), date)
		}
	}
	return res, err
}

// WrappedRoundTripper returns the underlying transport, for client-go.
func (t transport) WrappedRoundTripper() http.RoundTripper { return t.next }

// observe records that the API server wrote date between the local times sent and received. A Date header is
// truncated to seconds, so each response gives a range for the offset. An offset outside that range is set to
// its lower end, so that a corrected clock is never ahead of the server.
func (c *Clock) observe(sent, received, date time.Time) {
	// Round(0) strips the monotonic reading, so that wall clocks are compared.
	minOffset, maxOffset := date.Sub(received.Round(0)), date.Add(time.Second).Sub(sent.Round(0))
	c.mu.Lock()
	defer c.mu.Unlock()
	// The range is empty if the local clock was set back during the request.
	if minOffset <= maxOffset && (c.offset < minOffset || c.offset > maxOffset) {
		c.offset = minOffset
	}
}
