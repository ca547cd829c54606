package relay

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/platform/multiplex"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/store"
)

// DefaultTimeout is how long a request waits for a cluster by default.
const DefaultTimeout = 2 * time.Minute

// withdrawTimeout limits the deletion of a call whose sender may have been canceled.
const withdrawTimeout = 5 * time.Second

// callLifetime is the time from posting a call to its expiry. It is short, because a lost call is repeated only
// then. It grows when a leased call gets no answer, because an admission webhook may take 30 seconds.
var callLifetime = core.Backoff{Initial: 10 * time.Second, Max: 40 * time.Second}

// Config returns the client configuration with which one run reaches a registered cluster. Once a request has had no
// answer for timeout, all later ones fail immediately, so that the run does not wait again for each of its objects.
func (r Relay) Config(cluster string, timeout time.Duration) *rest.Config {
	return &rest.Config{
		Host:      "http://cluster.invalid", // The transport dials nothing.
		Transport: &transport{Relay: r, cluster: strings.ToLower(cluster), timeout: timeout, lifetime: callLifetime},
		Timeout:   timeout + time.Minute, // The transport's own timeout comes first and has the better message.
	}
}

// maxCalls limits the calls, other than watches, that one process has in progress in one cluster.
const maxCalls = 128

// Shares divides the calls to each cluster among tenants. The zero value is ready for use, and nil sets no limit.
type Shares struct{ pools sync.Map }

func (s *Shares) poolOf(cluster string) *share.Pool {
	if s == nil {
		return nil
	}
	pool, ok := s.pools.Load(cluster)
	if !ok {
		pool, _ = s.pools.LoadOrStore(cluster, share.NewPool("calls to a registered cluster", maxCalls))
	}
	return pool.(*share.Pool)
}

// transport sends HTTP requests as calls.
type transport struct {
	Relay
	cluster  string
	timeout  time.Duration
	lifetime core.Backoff
	timedOut atomic.Bool
	// silence is the part of the timeout for which the cluster had been silent before the request of a round.
	silence time.Duration
	// fingerprint identifies the cluster that gave the first answer.
	fingerprint atomic.Pointer[string]
}

// RoundTrip implements [http.RoundTripper].
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	call := arm.Call{Method: r.Method, URI: r.URL.RequestURI(), Accept: r.Header.Get("Accept"), ContentType: r.Header.Get("Content-Type")}
	if r.Body != nil {
		defer r.Body.Close()
		var err error
		if call.Body, err = io.ReadAll(io.LimitReader(r.Body, arm.MaxCallBytes+1)); err != nil {
			return nil, err
		}
		if len(call.Body) > arm.MaxCallBytes {
			return nil, core.Errorf(core.CodeTooLarge, "the object is larger than %d MiB: make it smaller", arm.MaxCallBytes>>20)
		}
	}
	if r.Method == http.MethodGet && listwatch.IsRecheck(r.Context()) {
		return t.recheck(r, call)
	}
	return t.forward(r, call)
}

func isWatch(r *http.Request) bool {
	return r.Method == http.MethodGet && r.URL.Query().Get("watch") == "true"
}

// forward returns the cluster's response to a request.
func (t *transport) forward(r *http.Request, call arm.Call) (*http.Response, error) {
	if isWatch(r) {
		return t.watch(r, call)
	}
	answer, err := t.send(r.Context(), call)
	if err != nil {
		return nil, err
	}
	return newResponse(r, answer), nil
}

func newResponse(r *http.Request, a arm.CallAnswer) *http.Response {
	return &http.Response{
		Request: r, StatusCode: a.Status, ContentLength: -1, Body: io.NopCloser(bytes.NewReader(a.Body)),
		Header: http.Header{"Content-Type": {a.ContentType}, "Retry-After": {a.RetryAfter}},
	}
}

// send returns the answer to a request, or an error if there is none within the timeout.
func (t *transport) send(ctx context.Context, call arm.Call) (arm.CallAnswer, error) {
	if !t.timedOut.Load() {
		timeout := t.timeout
		if call.Watch {
			timeout += multiplex.Wait - t.silence
		}
		limited, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		answer, err := t.repeat(limited, call)
		if err == nil || limited.Err() == nil || ctx.Err() != nil {
			return answer, err
		}
		t.timedOut.Store(true)
	}
	return arm.CallAnswer{}, t.timeoutError()
}

func controllerError(text string) error {
	return core.Errorf(core.CodeTarget, "the cluster's controller reports: %s", text)
}

func (t *transport) timeoutError() error {
	return core.Errorf(core.CodeTarget, "the cluster's controller has not answered for %s: check that radial-controller "+
		"runs there and reaches this server (radial cluster show %s), then try again", t.timeout, t.cluster)
}

// repeat posts a request until it is answered. The Kubernetes target sends only requests that are safe to repeat.
func (t *transport) repeat(ctx context.Context, call arm.Call) (answer arm.CallAnswer, err error) {
	if !call.Watch { // Watches mostly wait. The shares of operations and of the topology limit their number.
		leave, err := t.Calls.poolOf(t.cluster).Enter(ctx, nil)
		if err != nil {
			return answer, err
		}
		defer leave()
	}
	for lost := 0; ; {
		stored, err := t.post(ctx, call, t.lifetime.Delay(lost))
		if err == nil {
			err = t.checkRegistration(ctx, stored.Answer != "")
		}
		switch {
		case err != nil:
			return answer, err
		case stored.Answer != "":
			return t.answerOf(stored)
		case stored.Lease != "":
			lost++
		}
	}
}

// answerOf opens the answer of a call. An answer that is an error becomes one.
func (t *transport) answerOf(stored store.Call) (answer arm.CallAnswer, err error) {
	if err := t.open(t.cluster, answerPath+stored.ID, stored.Answer, &answer); err != nil {
		return answer, err
	}
	if answer.Error != "" {
		return answer, controllerError(answer.Error)
	}
	return answer, nil
}

// checkRegistration returns an error if the cluster was removed, or if another one has taken its name since the first
// answer. A run must not record the objects of one cluster with the identity of another.
func (t *transport) checkRegistration(ctx context.Context, answered bool) error {
	member, err := auth.ReadMember(ctx, t.Store, t.cluster)
	if core.IsCode(err, core.CodeNotFound) {
		return core.Errorf(core.CodeTarget, "the cluster was removed: add it again with radial cluster register %s", t.cluster)
	}
	if err != nil || !answered || member.Fingerprint == "" {
		return err
	}
	if t.fingerprint.CompareAndSwap(nil, &member.Fingerprint); *t.fingerprint.Load() != member.Fingerprint {
		return core.Errorf(core.CodeTarget, "the cluster was replaced by another one during the operation: try again")
	}
	return nil
}

// post stores one call and returns its state when it has been answered or has expired.
func (t *transport) post(ctx context.Context, call arm.Call, lifetime time.Duration) (store.Call, error) {
	posted := t.newCall()
	defer posted.withdraw()
	if err := posted.post(ctx, call, lifetime); err != nil {
		return store.Call{}, err
	}
	return posted.await(ctx, lifetime)
}

// pendingCall is one call in the store, as its sender sees it.
type pendingCall struct {
	t        *transport
	id       string
	answered <-chan struct{}
	unwatch  func()
}

// newCall returns a call that is not posted yet. The caller must withdraw it.
func (t *transport) newCall() pendingCall {
	c := pendingCall{t: t, id: uuid.NewString()}
	c.answered, c.unwatch = t.Feed.Watch(store.ChangeAnswer, c.id)
	return c
}

func (c pendingCall) post(ctx context.Context, call arm.Call, lifetime time.Duration) error {
	t := c.t
	sealed, err := t.Sealer.Seal(auth.ClusterID(t.cluster), requestPath+c.id, call)
	if err != nil {
		return err
	}
	path, _, _ := strings.Cut(call.URI, "?")
	object := sha256.Sum256([]byte(path))
	return t.Store.PostCall(ctx, store.Call{
		ID: c.id, Cluster: t.cluster, Object: hex.EncodeToString(object[:]), Request: string(sealed), Expires: t.Now().Add(lifetime),
		Writes: call.Method != http.MethodGet,
	})
}

// await returns the state of the call when it has been answered, or after wait.
func (c pendingCall) await(ctx context.Context, wait time.Duration) (store.Call, error) {
	over := time.After(wait)
	for {
		select {
		case <-ctx.Done():
			return store.Call{}, ctx.Err()
		case <-over:
			return c.t.Store.Call(ctx, c.id)
		case <-c.answered:
		}

		stored, err := c.t.Store.Call(ctx, c.id)
		if err != nil {
			return stored, err
		}
		if stored.Answer != "" {
			return stored, nil
		}
	}
}

func (c pendingCall) withdraw() {
	c.t.withdraw(c.id)
	c.unwatch()
}

// withdraw deletes a call whose answer is no longer awaited.
func (r Relay) withdraw(id string) {
	ctx, cancel := context.WithTimeout(context.Background(), withdrawTimeout)
	defer cancel()
	_ = r.Store.WithdrawCall(ctx, id) // If this fails, the call expires and is swept.
}
