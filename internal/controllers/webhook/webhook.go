// Package webhook serves the admission webhook that holds rollouts where the API server has no
// MutatingAdmissionPolicy. The match conditions in installation/webhook select the writes that it receives.
package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path"
	"sync"
	"sync/atomic"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/serving"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// maxBytes fits the old and the new version of the largest object that the API server accepts.
	maxBytes = 7 << 20
	// maxValues limits memory use, because an empty list element of three bytes is decoded into hundreds.
	maxValues = 100_000
	// requestTimeout is longer than the API server waits for the webhook.
	requestTimeout = 10 * time.Second
	// maxReviews limits the reviews that are decided at a time.
	maxReviews = 8
)

// Options configure a [Server]. Now is optional.
type Options struct {
	Client kubernetes.Interface
	// Namespace contains the Secret with the certificates.
	Namespace string
	// Mutate returns the JSON patch for a write, or nil. old is empty for a create, and a subresource follows the kind
	// after a slash. Callers of the webhook are not authenticated, so Mutate must use nothing but its arguments.
	Mutate func(kind string, old, object []byte) ([]byte, error)
	Log    *slog.Logger
	Now    func() time.Time
}

// Server is one replica of the webhook.
type Server struct {
	opts         Options
	certificates atomic.Pointer[serving.SelfSigned]
	ready        chan struct{}
	setReady     func()
	// bodies is divided among the addresses of senders, because a namespace is known only from the body. objects and reviews
	// are divided among namespaces.
	bodies, objects *budget.Memory
	reviews         *share.Pool
}

// New returns a Server that does nothing until [Server.Serve] is called.
func New(o Options) *Server {
	ready := make(chan struct{})
	return &Server{
		opts: o, ready: ready, setReady: sync.OnceFunc(func() { close(ready) }),
		bodies: budget.NewMemory(), objects: budget.NewMemory(), reviews: share.NewPool("admission reviews", maxReviews),
	}
}

// Ready is closed once the server has a certificate and has published its CA.
func (s *Server) Ready() <-chan struct{} { return s.ready }

// Serve responds to admission reviews and maintains the certificates until ctx is done. It closes l.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	server := &http.Server{
		Handler:     http.HandlerFunc(s.review),
		TLSConfig:   &tls.Config{GetCertificate: s.certificate, MinVersion: tls.VersionTLS12},
		ReadTimeout: requestTimeout, WriteTimeout: requestTimeout,
		IdleTimeout: 2 * time.Minute, // The API server closes idle connections first, after 90 seconds.
		ErrorLog:    slog.NewLogLogger(s.opts.Log.Handler(), slog.LevelWarn),
	}
	failed := make(chan error, 1)
	background.Go(func() { s.maintainCertificates(ctx) })
	background.Go(func() { failed <- server.ServeTLS(l, "", "") })
	select {
	case err := <-failed:
		return fmt.Errorf("cannot serve the webhook: %w", err)
	case <-ctx.Done():
		return server.Shutdown(context.WithoutCancel(ctx)) // requestTimeout limits the wait.
	}
}

// review responds to one AdmissionReview. It logs nothing, because workloads can contain secrets.
func (s *Server) review(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	received := budget.Start(ctx, s.bodies)
	defer received.End()
	if chargeBody(received, r) != nil {
		http.Error(w, "the sender has too many large reviews in progress; try again", http.StatusTooManyRequests)
		return
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBytes+1))
	decoded := budget.OfJSON(body)
	if len(body) > maxBytes || bytes.Count(body, []byte(",")) > maxValues || decoded > budget.MaxStructure {
		http.Error(w, fmt.Sprintf("the old and the new workload together exceed %d MiB or %d values; make the workload smaller",
			maxBytes>>20, maxValues), http.StatusRequestEntityTooLarge)
		return
	}
	var review admissionv1.AdmissionReview
	if err != nil || json.Unmarshal(body, &review) != nil || review.Request == nil {
		http.Error(w, "the body must be an AdmissionReview with a request", http.StatusBadRequest)
		return
	}
	request := review.Request
	patch, err := s.mutate(ctx, request, decoded)
	response := &admissionv1.AdmissionResponse{UID: request.UID, Allowed: err == nil}
	if err != nil {
		response.Result = &metav1.Status{Code: http.StatusBadRequest, Message: "cannot decide whether to hold the rollout: " + err.Error()}
	} else if len(patch) > 0 {
		response.Patch, response.PatchType = patch, ptr.To(admissionv1.PatchTypeJSONPatch)
	}
	w.Header().Set("Content-Type", "application/json")
	// The API server reports a response that does not arrive.
	_ = json.NewEncoder(w).Encode(admissionv1.AdmissionReview{TypeMeta: review.TypeMeta, Response: response})
}

// chargeBody charges the copies of a body that a review makes to the share of the sender's address.
func chargeBody(workBudget *budget.Budget, r *http.Request) error {
	const copies = 3
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	workBudget.Assign("address " + host)
	if r.ContentLength < 0 || r.ContentLength > maxBytes {
		return workBudget.Charge(copies * maxBytes)
	}
	return workBudget.Charge(copies * int(r.ContentLength))
}

// mutate calls Mutate within the shares of the request's namespace. decoded estimates the memory of the decoded objects.
func (s *Server) mutate(ctx context.Context, request *admissionv1.AdmissionRequest, decoded int) (patch []byte, err error) {
	tenant := share.Namespace(core.Namespace{Name: request.Namespace})
	workBudget := budget.Start(ctx, s.objects)
	defer workBudget.End()
	workBudget.Assign(tenant)
	if err := workBudget.Charge(decoded); err != nil {
		return nil, err
	}
	if err := s.reviews.AcquireWithin(ctx, tenant, requestTimeout); err != nil {
		return nil, err
	}
	defer s.reviews.Release(tenant)
	err = task.Catch(func() (err error) { // The HTTP server would log the value of a panic.
		patch, err = s.opts.Mutate(path.Join(request.Kind.Kind, request.SubResource), request.OldObject.Raw, request.Object.Raw)
		return err
	})
	return patch, err
}
