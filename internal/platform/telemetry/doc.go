// Package telemetry provides OpenTelemetry traces, Prometheus metrics, and liveness and readiness probes.
//
// # Guarantees
//
//   - Metric labels and span names have bounded cardinality. Their values come from fixed sets in the code,
//     such as route patterns, and never from a request, a resource or a tenant. Span attributes that name a
//     resource or an operation are truncated to maxAttribute.
//   - Properties, parameters, headers and error messages are never recorded, so no secret can leak. Errors
//     appear only as their [core.Code].
//   - Without an exporter, no spans are recorded or sent. A client's traceparent is still propagated, so that
//     its trace stays intact.
//   - A nil *[Metrics] records nothing, so callers need no nil checks.
package telemetry
