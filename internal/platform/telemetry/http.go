package telemetry

import (
	"context"
	"net/http"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
)

// routeHolder passes the matched route from an inner handler to [Handler].
type routeHolder struct{ route string }

type routeKey struct{}

// SetRoute records the pattern of the route that a request matched, which [Handler] uses for its metrics and
// span name.
func SetRoute(ctx context.Context, pattern string) {
	if e, ok := ctx.Value(routeKey{}).(*routeHolder); ok {
		e.route = pattern
	}
}

// Handler records metrics for each request and starts a span in the client's trace. Requests for which
// [SetRoute] was not called have the route "none".
func Handler(m *Metrics, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		started := time.Now()
		if m != nil {
			m.inFlight.Inc()
			defer m.inFlight.Dec()
		}
		method := methodLabel(r.Method)
		e := &routeHolder{}
		ctx := context.WithValue(r.Context(), routeKey{}, e)
		ctx, span := startSpan(Continue(ctx, r.Header.Get(traceparent)), trace.SpanKindServer, method,
			attribute.String("http.request.method", method))
		recorder := &statusRecorder{ResponseWriter: w}
		defer func() {
			if recorder.code == 0 {
				recorder.code = http.StatusOK
			}
			if v := recover(); v != nil { // The connection is aborted.
				recorder.code = http.StatusInternalServerError
				defer panic(v)
			}
			if e.route == "" {
				e.route = "none"
			}
			span.s.SetName(method + " " + e.route)
			span.s.SetAttributes(attribute.String("http.route", e.route), attribute.Int("http.response.status_code", recorder.code))
			if recorder.code >= 500 {
				span.s.SetStatus(codes.Error, http.StatusText(recorder.code))
			}
			span.s.End()
			longLived := strings.HasPrefix(e.route, "watch/") || strings.Contains(r.Header.Get("Prefer"), "wait=")
			m.observeRequest(e.route, method, recorder.code, time.Since(started), longLived)
		}()
		next.ServeHTTP(recorder, r.WithContext(ctx))
	})
}

// statusRecorder records the status code of a response.
type statusRecorder struct {
	http.ResponseWriter
	code int
}

func (r *statusRecorder) WriteHeader(code int) {
	if r.code == 0 && code >= 200 {
		r.code = code
	}
	r.ResponseWriter.WriteHeader(code)
}

func (r *statusRecorder) Write(b []byte) (int, error) {
	if r.code == 0 {
		r.code = http.StatusOK
	}
	return r.ResponseWriter.Write(b)
}

// Unwrap lets [http.ResponseController] flush and set deadlines.
func (r *statusRecorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
