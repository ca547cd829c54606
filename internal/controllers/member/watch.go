package member

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/multiplex"
)

const (
	// maxUnsent is the backlog at which a watch stops reading from the API server.
	maxUnsent = 256 << 10
	// maxRefusal limits the body of a response that is no stream of events.
	maxRefusal = 64 << 10
	// requestSeconds is the least time for which one request watches, and half of the most. An API server checks permissions only
	// when a request begins.
	requestSeconds = 150
	// recheckInterval is the time between two requests whose response the server knows.
	recheckInterval = 15 * time.Second
)

// watch is one watch of a session.
type watch struct {
	all     *sessions
	session *session
	id      int64
	stop    context.CancelFunc
	// unsent is what no report has taken yet, or nil. taken signals that one has taken from it.
	unsent *multiplex.Part
	taken  chan struct{}
}

func (all *sessions) startWatch(s *session, request multiplex.Watch) *watch {
	ctx, stop := context.WithCancel(s.ctx)
	w := &watch{all: all, session: s, id: request.ID, stop: stop, taken: make(chan struct{}, 1)}
	all.running.Go(func() {
		defer stop()
		if request.Known != nil {
			w.awaitOtherResponse(ctx, request)
		} else {
			w.run(ctx, request)
		}
		w.add(true, func(p *multiplex.Part) { p.End = true })
	})
	return w
}

// run passes the response to a request on. When the API server ends it in time, the watch resumes without the server's help,
// so that an idle watch costs the store nothing.
func (w *watch) run(ctx context.Context, request multiplex.Watch) {
	u, err := url.ParseRequestURI(request.URI)
	if err != nil || !isAPIPath(request.URI) {
		w.add(false, func(p *multiplex.Part) { p.Error = errNotAPI.Error() })
		return
	}
	query := u.Query()
	version := query.Get("resourceVersion")
	resumable := version != "" && version != "0" // Otherwise the first events are in no order.
	query.Set("watch", "true")
	query.Set("timeoutSeconds", strconv.Itoa(requestSeconds+rand.N(requestSeconds)))
	for first := true; ; first = false {
		response, err := w.open(ctx, arm.Call{Method: http.MethodGet, URI: u.EscapedPath() + "?" + query.Encode(), Accept: request.Accept})
		if first {
			w.addResponse(response, err)
		}
		if err != nil {
			return
		}
		opened := time.Now()
		if response.StatusCode == http.StatusOK {
			version = w.forward(ctx, response.Body, version)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK || !resumable || version == "" || time.Since(opened) < time.Second {
			return // The server's next request learns the reason.
		}
		query.Set("resourceVersion", version)
	}
}

// awaitOtherResponse repeats a request until its response is not the one that the server knows. The server itself could repeat it only
// with calls, which are writes to the store.
func (w *watch) awaitOtherResponse(ctx context.Context, request multiplex.Watch) {
	for core.Sleep(ctx, recheckInterval) == nil {
		same, err := w.getsKnownResponse(ctx, request)
		if err != nil {
			return // The server's next request learns the reason.
		}
		if !same {
			return
		}
	}
}

func (w *watch) getsKnownResponse(ctx context.Context, request multiplex.Watch) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, recheckInterval)
	defer cancel()
	response, err := w.open(ctx, arm.Call{Method: http.MethodGet, URI: request.URI, Accept: request.Accept})
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	if response.StatusCode != request.Known.Status {
		return false, nil
	}

	body, err := io.ReadAll(io.LimitReader(response.Body, arm.MaxCallBytes))
	if err != nil {
		return false, err
	}
	return response.StatusCode != http.StatusOK || multiplex.HashOf(body) == request.Known.Hash, nil
}

// open sends a request. It occupies a slot for at most a second, so that an API that hangs does not hold up the others.
func (w *watch) open(ctx context.Context, call arm.Call) (*http.Response, error) {
	select {
	case w.all.opening <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	leave := sync.OnceFunc(func() { <-w.all.opening })
	defer leave()
	defer time.AfterFunc(time.Second, leave).Stop()
	return w.all.agent.send(ctx, call)
}

// addResponse adds the status of a response, and the body of a refusal.
func (w *watch) addResponse(response *http.Response, err error) {
	if err != nil {
		w.add(false, func(p *multiplex.Part) { p.Error = fmt.Sprintf("%.500s", err) })
		return
	}
	var refusal []byte
	if response.StatusCode != http.StatusOK {
		refusal, _ = io.ReadAll(io.LimitReader(response.Body, maxRefusal)) // The status is enough.
	}
	w.add(response.StatusCode == http.StatusOK, func(p *multiplex.Part) {
		p.Status, p.Data = response.StatusCode, refusal
		p.ContentType = fmt.Sprintf("%.200s", response.Header.Get("Content-Type"))
		p.RetryAfter = fmt.Sprintf("%.50s", response.Header.Get("Retry-After"))
	})
}

// forward adds the complete events of a response. It returns the version to resume from, or "" if there is none.
func (w *watch) forward(ctx context.Context, body io.Reader, version string) string {
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, arm.MaxCallBytes)
	for lines.Scan() {
		var event struct {
			Type   string
			Object struct {
				Metadata struct{ ResourceVersion string }
			}
		}
		if json.Unmarshal(lines.Bytes(), &event) != nil {
			return ""
		}
		version = event.Object.Metadata.ResourceVersion
		// Each watch gets a bookmark every minute, which can wait for the next report.
		w.add(event.Type != "BOOKMARK", func(p *multiplex.Part) { p.Data = append(append(p.Data, lines.Bytes()...), '\n') })
		for w.isFull() {
			select {
			case <-w.taken:
			case <-ctx.Done():
				return ""
			}
		}
	}
	if lines.Err() == bufio.ErrTooLong {
		return ""
	}
	return version
}

// add changes what the next report has about the watch. If that is urgent, the report is sent at once.
func (w *watch) add(urgent bool, change func(*multiplex.Part)) {
	w.all.mu.Lock()
	defer w.all.mu.Unlock()
	if w.session.watches[w.id] != w {
		return // The server has closed it.
	}
	if w.unsent == nil {
		w.unsent = &multiplex.Part{ID: w.id}
	}
	if change(w.unsent); urgent {
		w.session.announce()
	}
}

func (w *watch) isFull() bool {
	w.all.mu.Lock()
	defer w.all.mu.Unlock()
	return w.unsent != nil && len(w.unsent.Data) >= maxUnsent
}

// take removes the unsent part with at most limit bytes of its data. The caller holds the mutex.
func (w *watch) take(limit int) multiplex.Part {
	p := *w.unsent
	if w.unsent = nil; len(p.Data) > limit {
		w.unsent = &multiplex.Part{ID: p.ID, Data: p.Data[limit:], End: p.End}
		p.Data, p.End = p.Data[:limit], false
	}
	select {
	case w.taken <- struct{}{}:
	default:
	}
	return p
}
