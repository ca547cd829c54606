package provider

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// metrics contains the process-wide collectors. Label values come from fixed sets, never from user input.
type metrics struct {
	answers, calls, credentials *prometheus.CounterVec
	seconds                     *prometheus.HistogramVec
}

var processMetrics = sync.OnceValue(func() *metrics {
	m := &metrics{
		answers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "radial_provider_answers_total", Help: "Statuses written to requests, by kind and phase.",
		}, []string{"kind", "phase"}),
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "radial_provider_cloud_calls_total", Help: "Calls to the cloud, by call and outcome: ok, waiting, refused, error.",
		}, []string{"call", "outcome"}),
		credentials: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "radial_provider_credentials_total", Help: "Credential events: issued, ended (revoked) and conflict (the Secret already existed).",
		}, []string{"event"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "radial_provider_cloud_call_seconds", Help: "Duration of cloud calls.", Buckets: prometheus.ExponentialBuckets(0.005, 3, 9),
		}, []string{"call"}),
	}
	ctrlmetrics.Registry.MustRegister(m.answers, m.calls, m.credentials, m.seconds)
	return m
})

// kindLabel returns the kind, or "unknown" if the protocol does not define it.
func kindLabel(kind string) string {
	if v1alpha1.KnownKind(kind) {
		return kind
	}
	return "unknown"
}

// call calls the cloud with a timeout and records metrics. A panic becomes an error that is retried. The panic's
// stack is logged, but not its value, which may contain anything that the cloud returned.
func (n *session) call(ctx context.Context, name string, f func(context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, n.CallTimeout)
	defer cancel()
	start := time.Now()
	defer func() {
		if p := recover(); p != nil {
			n.log.Error("cloud call panicked", "call", name, "type", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
			err = errors.New("internal provider error; see the provider's log")
		}
		n.metrics.seconds.WithLabelValues(name).Observe(time.Since(start).Seconds())
		n.metrics.calls.WithLabelValues(name, outcomeLabel(err)).Inc()
	}()
	return f(ctx)
}

// callValue is [session.call] for a call that returns a value.
func callValue[T any](ctx context.Context, n *session, name string, f func(context.Context) (T, error)) (v T, err error) {
	err = n.call(ctx, name, func(ctx context.Context) (err error) {
		v, err = f(ctx)
		return err
	})
	return v, err
}

func outcomeLabel(err error) string {
	switch phase := PhaseOf(err); {
	case err == nil:
		return "ok"
	case phase == v1alpha1.PhaseWaiting:
		return "waiting"
	case phase == v1alpha1.PhaseFailed:
		return "refused"
	}
	return "error"
}
