package telemetry

import (
	"context"
	"net/http"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/radial-project/radial/internal/core"
)

// instrumentationScope identifies Radial's instrumentation in traces.
const instrumentationScope = "github.com/radial-project/radial"

// traceparent is the name of the W3C header, whose format is also used to store a trace context.
const traceparent = "traceparent"

// propagator is used only for the traceparent header. Baggage and tracestate are not propagated, because they
// carry arbitrary data from clients and vendors.
var propagator = propagation.TraceContext{}

// These are the keys of Radial's own span attributes.
const (
	keyCode      = attribute.Key("radial.error.code")
	keyOperation = attribute.Key("radial.operation.id")
	keyVerb      = attribute.Key("radial.operation.verb")
	keyAttempt   = attribute.Key("radial.operation.attempt")
	keyResource  = attribute.Key("radial.resource.id")
	keyType      = attribute.Key("radial.resource.type")
	keyObject    = attribute.Key("radial.kubernetes.object")
	keyKind      = attribute.Key("radial.kind")
)

// Span is a span of a trace. Call End exactly once.
type Span struct{ s trace.Span }

// Start starts a span. Its name must describe the action, never the object that it is applied to.
func Start(ctx context.Context, name string, attributes ...attribute.KeyValue) (context.Context, Span) {
	ctx, s := otel.Tracer(instrumentationScope, trace.WithInstrumentationVersion(core.Version)).Start(ctx, name,
		trace.WithAttributes(attributes...))
	return ctx, Span{s}
}

func startSpan(ctx context.Context, kind trace.SpanKind, name string, attributes ...attribute.KeyValue) (context.Context, Span) {
	ctx, s := otel.Tracer(instrumentationScope, trace.WithInstrumentationVersion(core.Version)).Start(ctx, name,
		trace.WithSpanKind(kind), trace.WithAttributes(attributes...))
	return ctx, Span{s}
}

// StartIfRecording is like Start, but only starts a span if its parent is being recorded. It is for frequent
// calls that are of no interest on their own and must cost nothing when they are not traced.
func StartIfRecording(ctx context.Context, name string) (context.Context, Span) {
	if !trace.SpanFromContext(ctx).IsRecording() {
		return ctx, Span{}
	}
	return Start(ctx, name)
}

// End ends the span. It records only the code of an error, because the message may contain sensitive data.
func (s Span) End(err error) {
	if s.s == nil {
		return
	}
	if err != nil {
		s.fail(string(core.CodeOf(err)))
	}
	s.s.End()
}

// fail marks the span as failed.
func (s Span) fail(code string) {
	s.s.SetAttributes(keyCode.String(code))
	s.s.SetStatus(codes.Error, code)
}

// Resource returns the span attribute for a resource id.
func Resource(id core.ID) attribute.KeyValue { return keyResource.String(id.String()) }

// Kind returns the span attribute for the kind of a Kubernetes object or a recipe.
func Kind(kind string) attribute.KeyValue { return keyKind.String(kind) }

// Object returns the span attribute for a Kubernetes object.
func Object(namespace, name string) attribute.KeyValue {
	return keyObject.String(namespace + "/" + name)
}

// Traceparent returns the current span context in the traceparent format, or "" if there is no trace.
func Traceparent(ctx context.Context) string {
	carrier := propagation.MapCarrier{}
	propagator.Inject(ctx, carrier)
	return carrier[traceparent]
}

// Continue returns a context that continues the trace of a traceparent value. An empty or invalid value is
// ignored.
func Continue(ctx context.Context, parent string) context.Context {
	if parent == "" {
		return ctx
	}
	return propagator.Extract(ctx, propagation.MapCarrier{traceparent: parent})
}

// StartOperation starts the span of a worker that runs an operation, in the trace of the request that created
// the operation.
func StartOperation(ctx context.Context, op core.Operation) (context.Context, Span) {
	return startSpan(Continue(ctx, op.Trace), trace.SpanKindConsumer, "operation "+verbLabel(op.Verb),
		keyOperation.String(op.ID), keyVerb.String(string(op.Verb)), keyAttempt.Int(op.Attempts),
		Resource(op.ResourceID), keyType.String(op.ResourceID.Type()))
}

// Transport returns a transport that starts a client span for each request and propagates it in the traceparent
// header.
func Transport(next http.RoundTripper) http.RoundTripper {
	if next == nil {
		next = http.DefaultTransport
	}
	return transport{next}
}

type transport struct{ next http.RoundTripper }

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, span := startSpan(r.Context(), trace.SpanKindClient, methodLabel(r.Method),
		attribute.String("http.request.method", methodLabel(r.Method)), attribute.String("server.address", r.URL.Hostname()))
	if parent := Traceparent(ctx); parent != "" {
		r = r.Clone(ctx) // A RoundTripper must not modify the caller's request.
		r.Header.Set(traceparent, parent)
	}
	resp, err := t.next.RoundTrip(r)
	switch {
	case err != nil:
		span.fail(string(core.CodeUnavailable))
	default:
		span.s.SetAttributes(attribute.Int("http.response.status_code", resp.StatusCode))
		if resp.StatusCode >= 400 {
			span.s.SetStatus(codes.Error, http.StatusText(resp.StatusCode))
		}
	}
	span.s.End()
	return resp, err
}

// WrappedRoundTripper returns the underlying transport, for client-go.
func (t transport) WrappedRoundTripper() http.RoundTripper { return t.next }
