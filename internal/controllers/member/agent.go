package member

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/platform/multiplex"
)

const (
	// expiryMargin is how long before its expiry a call is aborted, so that the API server has dropped it by then.
	expiryMargin = 500 * time.Millisecond
	// eventDelay is how long a watch collects further events after its first.
	eventDelay = 5 * time.Millisecond
	// deliveryTimeout is how long an answer may be refused before an error replaces it. Only a long round lasts that long, and its
	// server would not notice an answer that a proxy rejects.
	deliveryTimeout = 45 * time.Second
)

var retryBackoff = core.Backoff{Initial: 50 * time.Millisecond, Max: 3 * time.Second}

// Agent runs the server's calls in a registered cluster. It leases them from the server, sends them to the cluster's
// API server and returns the responses. It stores nothing, but keeps watches open between calls. So a cluster has
// one agent at a time, which runs in the leader among the controller's replicas.
type Agent struct {
	cluster string
	server  *client.Client
	kube    *http.Client
	kubeURL string
	log     *slog.Logger
}

// NewAgent returns an agent that runs calls with the identity in config.
func NewAgent(cluster string, server *client.Client, config *rest.Config, log *slog.Logger) (*Agent, error) {
	base, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	kube, err := httpclient.ForCluster(config, nil)
	if err != nil {
		return nil, err
	}
	return &Agent{cluster: cluster, server: server, kube: kube, kubeURL: strings.TrimSuffix(base.String(), "/"), log: log}, nil
}

// Start leases and runs calls until ctx is done.
func (a *Agent) Start(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	watches := newSessions(ctx, a, &running)
	lease, failures := uuid.NewString(), 0
	var reported core.Code
	for ctx.Err() == nil {
		asked := time.Now() // Counting from here, neither a delayed response nor another clock can extend a call.
		calls, err := a.server.LeaseCalls(ctx, a.cluster, lease)
		if err != nil {
			if code := core.CodeOf(err); code != reported && ctx.Err() == nil {
				reported = code
				a.log.Warn("cannot lease calls from the server; will retry", "error", err.Error())
			}
			_ = core.Sleep(ctx, retryBackoff.Delay(failures)) // The loop checks the context.
			failures++
			continue
		}
		lease, failures, reported = uuid.NewString(), 0, ""
		for _, call := range calls {
			running.Go(func() { a.serve(ctx, watches, call, asked.Add(time.Duration(call.ExpiresInMillis)*time.Millisecond)) })
		}
	}
	return nil
}

// serve runs a call and delivers its answer. It gives up when the call expires, because the server then repeats it.
func (a *Agent) serve(ctx context.Context, watches *sessions, call arm.Call, expires time.Time) {
	ctx, cancel := context.WithDeadline(ctx, expires.Add(-expiryMargin))
	defer cancel()
	if ctx.Err() != nil {
		return
	}
	run := a.run
	if call.ContentType == multiplex.MediaType && call.URI == multiplex.URI {
		run = watches.run
	}
	answer, err := run(ctx, call)
	if errors.Is(err, errSuperseded) {
		return
	} else if err != nil {
		answer = arm.CallAnswer{Error: err.Error()}
	}
	a.deliver(ctx, call, answer)
}

// deliver sends the answer to a call until the server accepts it or ctx is done.
func (a *Agent) deliver(ctx context.Context, call arm.Call, answer arm.CallAnswer) {
	var warning sync.Once
	started := time.Now()
	_ = retryBackoff.Retry(ctx, func() error { return a.server.AnswerCall(ctx, a.cluster, call.ID, answer) }, func(err error) bool {
		if time.Since(started) > deliveryTimeout {
			answer = arm.CallAnswer{Error: "it cannot deliver its answer: see the log of radial-controller there"}
		}
		warning.Do(func() {
			a.log.Warn("cannot answer a call of the server; will retry", "call", call.ID, "error", err.Error())
		})
		return true
	}) // It fails only when the call has ended.
}

// run sends a call to the API server. Its errors quote neither the request nor the response.
func (a *Agent) run(ctx context.Context, call arm.Call) (answer arm.CallAnswer, err error) {
	response, err := a.send(ctx, call)
	if err != nil {
		return answer, err
	}
	defer response.Body.Close()
	answer = arm.CallAnswer{
		Status: response.StatusCode, ContentType: response.Header.Get("Content-Type"), RetryAfter: response.Header.Get("Retry-After"),
	}
	if answer.Body, err = io.ReadAll(io.LimitReader(response.Body, arm.MaxCallBytes+1)); err != nil {
		return answer, unreachable(err)
	}
	if len(answer.Body) > arm.MaxCallBytes {
		return answer, fmt.Errorf("the response of its API server is larger than %d MiB", arm.MaxCallBytes>>20)
	}
	return answer, nil
}

var errNotAPI = errors.New("the call is not a request to the Kubernetes API")

func (a *Agent) send(ctx context.Context, call arm.Call) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, call.Method, a.kubeURL+call.URI, bytes.NewReader(call.Body))
	if err != nil || !isAPIPath(call.URI) {
		return nil, errNotAPI
	}
	request.Header = http.Header{"Accept": {call.Accept}, "Content-Type": {call.ContentType}}
	response, err := a.kube.Do(request)
	if err != nil {
		return nil, unreachable(err)
	}
	return response, nil
}

func unreachable(err error) error {
	return fmt.Errorf("its API server cannot be reached: %w: try again", httpclient.Explain(err))
}

// isAPIPath reports whether uri names a resource or a discovery document, and no other host.
func isAPIPath(uri string) bool {
	u, err := url.ParseRequestURI(uri)
	if err != nil || !strings.HasPrefix(uri, "/") || path.Clean(u.Path) != u.Path {
		return false
	}
	root, _, _ := strings.Cut(u.Path[1:], "/")
	return root == "api" || root == "apis" || root == "openapi" || root == "version"
}
