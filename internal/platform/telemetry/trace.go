package telemetry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"

	"github.com/radial-project/radial/internal/core"
)

// maxAttribute limits the length of an attribute's value.
const maxAttribute = 512

// SetupTracing configures the global tracer from the standard OTEL_* variables, and returns a function that
// flushes and stops it. Nothing is recorded unless the variables name an endpoint or an exporter.
//
//   - OTEL_TRACES_EXPORTER is "otlp" or "none". The default is "otlp" if an endpoint is set, and "none"
//     otherwise.
//   - OTEL_EXPORTER_OTLP_PROTOCOL or OTEL_EXPORTER_OTLP_TRACES_PROTOCOL is "http/protobuf" (the default) or
//     "grpc".
//   - All others (endpoint, headers, certificates, timeout, sampler, batches, OTEL_SERVICE_NAME,
//     OTEL_RESOURCE_ATTRIBUTES, OTEL_SDK_DISABLED) follow the OpenTelemetry specification.
func SetupTracing(ctx context.Context, service string, log *slog.Logger) (shutdown func(context.Context) error, err error) {
	none := func(context.Context) error { return nil }
	protocol, err := exporterProtocol(os.Getenv)
	if err != nil || protocol == "" {
		return none, err
	}
	// The SDK reports runtime errors, such as an unreachable collector, to this handler. They are not fatal.
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		log.Warn("cannot export traces", "error", err.Error())
	}))
	var sender sdk.SpanExporter
	if protocol == "grpc" {
		sender, err = otlptracegrpc.New(ctx)
	} else {
		sender, err = otlptracehttp.New(ctx)
	}
	if err != nil {
		return none, fmt.Errorf("cannot create the trace exporter; check the OTEL_EXPORTER_OTLP_* variables: %w", err)
	}
	p, err := NewProvider(ctx, service, sdk.WithBatcher(sender))
	if err != nil {
		return none, errors.Join(err, sender.Shutdown(ctx))
	}
	otel.SetTracerProvider(p)
	log.Info("exporting traces", "protocol", protocol)
	return p.Shutdown, nil
}

// exporterProtocol returns the protocol with which to export traces, or "" if exporting is disabled.
func exporterProtocol(getenv func(string) string) (protocol string, err error) {
	first := func(names ...string) (name, value string) {
		for _, n := range names {
			if v := strings.TrimSpace(getenv(n)); v != "" {
				return n, v
			}
		}
		return "", ""
	}
	if _, v := first("OTEL_SDK_DISABLED"); strings.EqualFold(v, "true") {
		return "", nil
	}
	name, kind := first("OTEL_TRACES_EXPORTER")
	switch strings.ToLower(kind) {
	case "otlp":
	case "none":
		return "", nil
	case "":
		if _, endpoint := first("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"); endpoint == "" {
			return "", nil
		}
	default:
		return "", fmt.Errorf("%s is %q: it must be otlp or none", name, kind)
	}
	name, protocol = first("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL")
	switch protocol {
	case "":
		return "http/protobuf", nil
	case "grpc", "http/protobuf":
		return protocol, nil
	}
	return "", fmt.Errorf("%s is %q: it must be http/protobuf or grpc", name, protocol)
}

// NewProvider returns a tracer provider for a service. It is exported for tests.
func NewProvider(ctx context.Context, service string, options ...sdk.TracerProviderOption) (*sdk.TracerProvider, error) {
	r, err := resource.New(ctx,
		resource.WithTelemetrySDK(),
		resource.WithAttributes(semconv.ServiceName(service), semconv.ServiceVersion(core.Version)),
		resource.WithFromEnv(), // It overrides the attributes above.
	)
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	limits := sdk.NewSpanLimits()
	if limits.AttributeValueLengthLimit < 0 || limits.AttributeValueLengthLimit > maxAttribute {
		limits.AttributeValueLengthLimit = maxAttribute
	}
	return sdk.NewTracerProvider(append([]sdk.TracerProviderOption{sdk.WithResource(r), sdk.WithRawSpanLimits(limits)}, options...)...), nil
}
