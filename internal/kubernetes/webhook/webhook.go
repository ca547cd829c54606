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
	"sync"
	"sync/atomic"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/platform/serving"
)

const (
	// maxBytes fits the old and the new version of the largest object that the API server accepts.
	maxBytes = 7 << 20
	// maxValues limits memory use, because an empty list element of three bytes is decoded into hundreds.
	maxValues = 100_000
	// requestTimeout is longer than the API server waits for the webhook.
	requestTimeout = 10 * time.Second
)

// Options configure a [Server]. Now is optional.
type Options struct {
	Client kubernetes.Interface
	// Namespace contains the Secret with the certificates.
	Namespace string
	// Mutate returns the JSON patch for a write, or nil. old is empty for a create. Callers of the webhook are not
	// authenticated, so Mutate must use nothing but its arguments.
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
}

// New returns a Server that does nothing until [Server.Serve] is called.
func New(o Options) *Server {
	ready := make(chan struct{})
	return &Server{opts: o, ready: ready, setReady: sync.OnceFunc(func() { close(ready) })}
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
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBytes+1))
	if len(body) > maxBytes || bytes.Count(body, []byte(",")) > maxValues {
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
	patch, err := s.opts.Mutate(request.Kind.Kind, request.OldObject.Raw, request.Object.Raw)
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
