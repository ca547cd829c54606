package relay

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/runtime/budget"
)

const (
	// watchSeconds is how long one call of a watch waits for an event. It is less than the lifetime of a call.
	watchSeconds = 8
	// maxPolling is the time after which such a watch ends, so that the next can use a session if the agent has been upgraded.
	maxPolling = 5 * time.Minute
)

// watchBody is the stream of a watch for an agent without sessions. It consists of calls, each of which resumes after the last
// event of the previous one.
type watchBody struct {
	transport *transport
	ctx       context.Context
	cancel    context.CancelFunc
	call      arm.Call
	path      string
	query     url.Values
	events    bytes.Reader
	began     time.Time
	// ended is true if the watch cannot be resumed. The client then reads the object and starts another.
	ended bool
}

// poll returns when the first call of a watch has been answered.
func (t *transport) poll(r *http.Request, call arm.Call) (*http.Response, error) {
	call.Watch = true
	w := &watchBody{transport: t, call: call, path: r.URL.EscapedPath(), query: r.URL.Query(), began: time.Now()}
	w.query.Set("timeoutSeconds", strconv.Itoa(watchSeconds))
	w.query.Set("allowWatchBookmarks", "true") // Without them, the version of an unchanged object becomes too old.
	answer, err := w.fetch(r.Context())
	if err != nil {
		return nil, err
	}
	response := newResponse(r, answer)
	if answer.Status == http.StatusOK {
		w.ctx, w.cancel = context.WithCancel(r.Context())
		response.Body = w
	}
	return response, nil
}

// fetch sends one call, buffers its events and records where the next one resumes.
func (w *watchBody) fetch(ctx context.Context) (arm.CallAnswer, error) {
	w.call.URI = w.path + "?" + w.query.Encode()
	start := time.Now()
	answer, err := w.transport.send(ctx, w.call)
	if w.ended = err != nil || answer.Status != http.StatusOK; w.ended {
		return answer, err
	}
	w.events.Reset(answer.Body)
	lines := bytes.TrimSpace(answer.Body)
	if len(lines) == 0 {
		w.ended = time.Since(start) < time.Second // The client backs off from a cluster that closes watches immediately.
		return answer, nil
	}
	var last struct {
		Object struct {
			Metadata struct{ ResourceVersion string }
		}
	}
	w.ended = json.Unmarshal(lines[bytes.LastIndexByte(lines, '\n')+1:], &last) != nil || last.Object.Metadata.ResourceVersion == ""
	var events budget.Scanner // An event that went on in the next answer could grow without a limit.
	events.Scan(lines)
	w.ended = w.ended || events.Unfinished() > 0
	w.query.Set("resourceVersion", last.Object.Metadata.ResourceVersion)
	return answer, nil
}

func (w *watchBody) Read(p []byte) (int, error) {
	for w.events.Len() == 0 && !w.ended && time.Since(w.began) < maxPolling {
		_, _ = w.fetch(w.ctx) // An error ends the watch, and the client's next request reports it.
	}
	return w.events.Read(p)
}

func (w *watchBody) Close() error {
	w.cancel()
	return nil
}
