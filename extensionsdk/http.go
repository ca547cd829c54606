package extensionsdk

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// HTTPOptions configures [HTTP].
type HTTPOptions struct {
	// Token, if set, returns the bearer token that callers must present. It is called for each request, so the
	// token can be rotated.
	Token func() (string, error)
}

// HTTP returns a handler that serves x over version 2 of Bicep's extensibility contract. The handler accepts
// any extension version in the request path. To serve several versions, route each to its own handler.
func HTTP(x Extension, o HTTPOptions) http.Handler {
	s := &httpServer{x: x, token: o.Token}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /{version}/resource/preview", serve(s, func(ctx context.Context, r Specification) (int, any, error) {
		result, err := x.Preview(ctx, r)
		return http.StatusOK, withRequiredFields(&result), err
	}))
	mux.HandleFunc("POST /{version}/resource/createOrUpdate", serve(s, func(ctx context.Context, r Specification) (int, any, error) {
		result, err := x.CreateOrUpdate(ctx, r)
		if err != nil {
			return 0, nil, err
		}
		return httpResponse(result)
	}))
	mux.HandleFunc("POST /{version}/resource/get", serve(s, func(ctx context.Context, r Reference) (int, any, error) {
		result, err := x.Get(ctx, r)
		return http.StatusOK, withRequiredFields(&result), err
	}))
	mux.HandleFunc("POST /{version}/resource/delete", serve(s, func(ctx context.Context, r Reference) (int, any, error) {
		result, err := x.Delete(ctx, r)
		switch {
		case isNotFound(err), err == nil && result.Resource == nil && result.Operation == nil:
			return http.StatusNoContent, nil, nil
		case err != nil:
			return 0, nil, err
		}
		return httpResponse(result)
	}))
	if f, ok := x.(Follower); ok {
		mux.HandleFunc("POST /{version}/longRunningOperation/get", serve(s, func(ctx context.Context, handle map[string]any) (int, any, error) {
			operation, err := f.Follow(ctx, handle)
			return http.StatusOK, operation, err
		}))
	}
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") })
	return mux
}

type httpServer struct {
	x     Extension
	token func() (string, error)
}

func httpResponse(a Answer) (int, any, error) {
	switch {
	case a.Operation != nil:
		return http.StatusAccepted, a.Operation, nil
	case a.Resource != nil:
		return http.StatusOK, withRequiredFields(a.Resource), nil
	}
	return 0, nil, Errorf("InternalError", "the extension returned neither a resource nor an operation")
}

// withRequiredFields replaces nil identifiers and properties with the empty objects that the contract requires.
func withRequiredFields(r *Resource) *Resource {
	r.Identifiers, r.Properties = orEmpty(r.Identifiers), orEmpty(r.Properties)
	return r
}

func isNotFound(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Code == CodeNotFound
}

// serve returns a handler that authenticates and decodes a request, invokes call, and writes the result or
// error.
func serve[T any](s *httpServer, call func(context.Context, T) (int, any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := s.authenticate(r); err != nil {
			writeError(w, err)
			return
		}
		raw, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxRequest))
		if err != nil {
			var large *http.MaxBytesError
			if errors.As(err, &large) {
				writeError(w, &Error{Code: "RequestTooLarge", Message: "the request is larger than 4 MB", HTTPStatus: http.StatusRequestEntityTooLarge})
			}
			return // Any other read error means that the client disconnected.
		}
		var request T
		if err := Unmarshal(raw, &request); err != nil {
			writeError(w, Errorf(CodeInvalid, "invalid request body: %v", err))
			return
		}
		status, result, err := call(r.Context(), request)
		if err != nil {
			writeError(w, err)
			return
		}
		writeResponse(w, status, result)
	}
}

func (s *httpServer) authenticate(r *http.Request) error {
	if s.token == nil {
		return nil
	}
	want, err := s.token()
	if err != nil {
		return &Error{Code: "InternalError", Message: "cannot read the expected bearer token", HTTPStatus: http.StatusInternalServerError}
	}
	got, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	a, b := sha256.Sum256([]byte(got)), sha256.Sum256([]byte(want))
	if !ok || want == "" || subtle.ConstantTimeCompare(a[:], b[:]) != 1 {
		return &Error{Code: "Unauthorized", Message: "the bearer token is missing or wrong", HTTPStatus: http.StatusUnauthorized}
	}
	return nil
}

func writeError(w http.ResponseWriter, err error) {
	e := asError(err)
	status := e.HTTPStatus
	if status == 0 {
		switch e.Code {
		case CodeNotFound:
			status = http.StatusNotFound
		case "InternalError":
			status = http.StatusInternalServerError
		case CodeConfigMismatch, CodePreviewNotSupported:
			status = http.StatusUnprocessableEntity
		default:
			status = http.StatusBadRequest
		}
	}
	writeResponse(w, status, map[string]any{"error": e})
}

func asError(err error) *Error {
	var e *Error
	if errors.As(err, &e) {
		return e
	}
	return &Error{Code: "InternalError", Message: err.Error()}
}

func writeResponse(w http.ResponseWriter, status int, result any) {
	if r, ok := result.(*Resource); ok && r.RetryAfterSeconds != nil {
		w.Header().Set("Retry-After", strconv.Itoa(*r.RetryAfterSeconds))
	}
	if result == nil {
		w.WriteHeader(status)
		return
	}
	raw, err := json.Marshal(result)
	if err != nil {
		http.Error(w, `{"error":{"code":"InternalError","message":"cannot encode the response as JSON"}}`, http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(raw)
}
