package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/loopback"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

// flatErrorPaths are the first segments of the routes whose errors have no ARM envelope.
var flatErrorPaths = []string{"organizations", "projects", "services", "installation", "auth"}

// ServeHTTP routes a request, admits it and calls its handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	start := s.o.Now()
	id := uuid.NewString()
	w.Header().Set("x-ms-request-id", id)
	if c := r.Header.Get("x-ms-client-request-id"); c != "" && len(c) <= 128 {
		w.Header().Set("x-ms-client-request-id", c)
	}
	defer func() {
		// Turn a panic into an error response. The panic value is not logged, because it may contain secrets.
		if v := recover(); v != nil {
			if err, ok := v.(error); ok && errors.Is(err, http.ErrAbortHandler) {
				_ = s.publicError(err, r, id) // The response has begun, so the cause can only be logged.
				panic(http.ErrAbortHandler)
			}
			s.o.Log.Error("request panicked", "request", id, "method", r.Method, "path", r.URL.Path, "stack", string(debug.Stack()))
			armhttp.WriteError(w, core.Errorf(core.CodeInternal, "internal error; see request %s in the server's log", id))
		}
	}()
	ctx, outage := store.WatchOutages(r.Context())
	workBudget := budget.Start(ctx, s.memory)
	defer workBudget.End()
	req, endpoint := s.Route(r.WithContext(workBudget))
	err := s.serve(w, req, endpoint, id)
	if err != nil && !core.IsCode(err, core.CodeUnavailable) {
		err = cmp.Or(outage(), err)
	}
	if err != nil {
		err = cmp.Or(workBudget.Refusal(), err)
	}
	switch {
	case err != nil && len(req.Segments) > 0 && slices.Contains(flatErrorPaths, strings.ToLower(req.Segments[0])):
		armhttp.WriteFlatError(w, s.publicError(err, r, id))
	case err != nil:
		armhttp.WriteError(w, s.publicError(err, r, id))
	}
	s.o.Log.Debug("request", "method", r.Method, "path", r.URL.Path, "took", s.o.Now().Sub(start), "code", string(core.CodeOf(err)))
}

// Route parses a request and finds its endpoint. A request without a route gets an endpoint that returns the error,
// so that it is authenticated and audited like any other.
func (s *Server) Route(r *http.Request) (*armhttp.Request, auth.Endpoint) {
	req, err := armhttp.Parse(r)
	if err != nil {
		return &armhttp.Request{Request: r}, auth.Refuse(err).To(failWith(err, nil))
	}
	endpoint, allowed, err := s.routes.Find(req)
	switch {
	case core.IsCode(err, core.CodeMethodNotAllowed):
		return req, auth.Authenticated.To(failWith(err, allowed))
	case err != nil:
		return req, auth.RootOnly.To(failWith(err, nil))
	}
	return req, endpoint
}

func failWith(err error, allowedMethods []string) armhttp.Handler {
	return func(w http.ResponseWriter, _ *armhttp.Request) error {
		if len(allowedMethods) > 0 {
			w.Header().Set("Allow", strings.Join(allowedMethods, ", "))
		}
		return err
	}
}

func (s *Server) serve(w http.ResponseWriter, r *armhttp.Request, endpoint auth.Endpoint, id string) error {
	if s.o.Loopback {
		if err := loopback.Check(r.Request); err != nil {
			return err
		}
	}
	if err := s.pause.CheckController(r); err != nil {
		return err
	}
	if s.o.Auth != nil {
		if err := s.o.Auth.Admit(w, r, endpoint.Permission, id); err != nil {
			return err
		}
	}
	telemetry.SetRoute(r.Context(), r.Pattern)
	if err := s.pause.CheckDeletion(r); err != nil {
		return err
	}
	if err := s.applyBoundary(r, endpoint.Boundary); err != nil {
		return err
	}
	return s.requests.Serve(endpoint.Class, endpoint.Serve, w, r)
}

// publicError logs server-side failures and returns the error to send to the client. An error other than a
// core.Error is unexpected, and its message is only logged.
func (s *Server) publicError(err error, r *http.Request, id string) error {
	var e *core.Error
	switch {
	case core.PauseOf(err) != nil: // It was logged when it began.
		return err
	case errors.As(err, &e):
		if e.Code.Status() >= 500 && (e.Code != core.CodeUnavailable || r.Context().Err() == nil) {
			s.o.Log.Error("request failed", "request", id, "method", r.Method, "path", r.URL.Path, "code", string(e.Code),
				"error", store.Explain(err).Error())
		}
		return err
	case r.Context().Err() != nil:
		return core.Errorf(core.CodeUnavailable, "the request was canceled before it completed")
	case errors.Is(err, context.DeadlineExceeded): // The store reports its own timeouts.
		s.o.Log.Error("request timed out", "request", id, "method", r.Method, "path", r.URL.Path, "error", err.Error())
		return core.Errorf(core.CodeUnavailable,
			"a cluster or service that the request needs did not respond in time: try again, or see which one in the server's log")
	}
	s.o.Log.Error("request failed", "request", id, "method", r.Method, "path", r.URL.Path, "error", err.Error())
	return core.Errorf(core.CodeInternal, "unexpected error; see request %s in the server's log", id)
}

// healthz returns 503 if the process should be restarted.
func (s *Server) healthz(w http.ResponseWriter, r *armhttp.Request) error {
	if err := s.o.Probes.CheckLiveness(r.Context()); err != nil {
		return core.Errorf(core.CodeUnavailable, "the server is unhealthy: %w", err)
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]string{"status": "ok"})
}

// readyz returns 503 while requests would fail because the store cannot be read or written.
func (s *Server) readyz(w http.ResponseWriter, r *armhttp.Request) error {
	if err := s.o.Probes.CheckReadiness(r.Context()); err != nil {
		return core.Errorf(core.CodeUnavailable, "the server is not ready: %w", err)
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]string{"status": "ready"})
}

// checkStore returns an error if the store cannot be read.
func (s *Server) checkStore(ctx context.Context) error {
	if _, _, err := s.o.Store.Get(ctx, armhttp.LocalPlane); err != nil {
		return fmt.Errorf("cannot read from the store: %w", err)
	}
	return nil
}

// release is the number of the release that this source is, or will become. Unlike [core.Version], no build can change it, so
// radial upgrade check selects its steps by it.
const release = "0.9.0"

func (s *Server) version(w http.ResponseWriter, _ *armhttp.Request) error {
	info := map[string]any{"version": core.Version, "release": release, "apiVersion": armhttp.SystemAPIVersion}
	info["bundledTemplates"] = bundled.Paths()
	if s.o.SandboxMissing {
		info["sandboxMissing"] = true
	}
	return armhttp.WriteJSON(w, http.StatusOK, info)
}

// discovery serves the API resource list that the Kubernetes aggregation layer expects at the prefix. The list
// is empty. Radius clients request it to detect a control plane.
func (s *Server) discovery(w http.ResponseWriter, r *armhttp.Request) error {
	if r.Base == "" {
		return core.Errorf(core.CodeNotFound, "The request '%s %s' is invalid.", r.Method, r.URL.Path)
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]any{
		"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "api.ucp.dev/v1alpha3", "resources": []any{},
	})
}
