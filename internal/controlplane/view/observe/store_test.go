package observe_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/view/observe"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
)

// readOnly simulates a full disk while full is set: reads succeed and writes fail.
type readOnly struct {
	store.Store
	full bool
}

func (r *readOnly) Heartbeat(ctx context.Context, h store.Replica) error {
	if r.full {
		return core.Errorf(core.CodeUnavailable, "the disk is full")
	}
	return r.Store.Heartbeat(ctx, h)
}

func (r *readOnly) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	if r.full {
		return core.Resource{}, core.Errorf(core.CodeUnavailable, "the disk is full")
	}
	return r.Store.Accept(ctx, w)
}

func open(t *testing.T) store.Store {
	t.Helper()
	s, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "r.db"), sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// A full disk is detected at the first failed write even though reads succeed, and recovery is detected too.
func TestWritableDetectsFailureAndRecovery(t *testing.T) {
	t.Parallel()
	full := &readOnly{Store: open(t)}
	s := observe.NewStore(full, telemetry.NewMetrics(), "a")
	ctx := t.Context()
	if err := s.Writable(ctx); err != nil {
		t.Fatalf("Writable on a healthy store = %v, want nil", err)
	}
	if left, err := full.Replicas(ctx, time.Time{}); err != nil || len(left) > 0 {
		t.Errorf("replicas after the probe = %v, %v; want none", left, err)
	}
	full.full = true
	plane := core.MustParseID("/planes/radius/local")
	_, err := s.Accept(ctx, store.Write{Resource: core.Resource{ID: plane, State: core.StateSucceeded}, Now: time.Now()})
	if !core.IsCode(err, core.CodeUnavailable) {
		t.Fatalf("Accept on a full disk = %v, want Unavailable", err)
	}
	if err := s.Writable(ctx); err == nil || !strings.Contains(err.Error(), "full") {
		t.Errorf("Writable on a full disk = %v, want the disk error", err)
	}
	full.full = false
	if err := s.Writable(ctx); err != nil {
		t.Errorf("Writable after recovery = %v, want nil", err)
	}
	if err := full.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Accept(ctx, store.Write{Resource: core.Resource{ID: plane}, Now: time.Now()}); err == nil {
		t.Error("a closed store accepted a write")
	}
	if err := s.Writable(ctx); err == nil {
		t.Error("Writable on a closed store = nil, want an error")
	}
}

func TestWritableIgnoresCanceledWrites(t *testing.T) {
	t.Parallel()
	s := observe.NewStore(open(t), nil, "a")
	if err := s.Writable(t.Context()); err != nil {
		t.Fatal(err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	_, _ = s.Accept(canceled, store.Write{Resource: core.Resource{ID: core.MustParseID("/planes/radius/local")}, Now: time.Now()})
	if err := s.Writable(t.Context()); err != nil {
		t.Errorf("Writable after a canceled write = %v, want nil", err)
	}
}

// The request's trace is stored with the operation, without modifying the caller's copy.
func TestTraceIsStored(t *testing.T) {
	t.Parallel()
	s := observe.NewStore(open(t), nil, "a")
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	ctx := telemetry.Continue(t.Context(), parent)
	plane := core.MustParseID("/planes/radius/local")
	id := plane.Resource("A.B/things", "x")
	if _, err := s.Accept(ctx, store.Write{Resource: core.Resource{ID: plane, State: core.StateSucceeded}, Now: time.Now()}); err != nil {
		t.Fatal(err)
	}
	op := &core.Operation{ID: "op", ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Created: time.Now()}
	if _, err := s.Accept(ctx,
		store.Write{Resource: core.Resource{ID: id, State: core.StateAccepted}, Operation: op, Now: time.Now()}); err != nil {
		t.Fatal(err)
	}
	leased, err := s.Lease(t.Context(), store.Lease{Worker: "w", Max: 1, Now: time.Now(), Until: time.Now().Add(time.Minute)})
	if err != nil || len(leased) != 1 {
		t.Fatalf("Lease = %v, %v; want one operation", leased, err)
	}
	if got := leased[0].Operation.Trace; !strings.HasPrefix(got, parent[:36]) {
		t.Errorf("the operation's trace is %q, want the trace ID of %q", got, parent)
	}
	if op.Trace != "" {
		t.Error("the caller's operation was changed")
	}
}

// Only the metrics that come from the store are omitted.
func TestScrapeSucceedsWhenStoreIsUnavailable(t *testing.T) {
	t.Parallel()
	db := open(t)
	m := telemetry.NewMetrics()
	m.Register(observe.NewCollector(db))
	if n := metricSum(t, m.Gatherer(), "radial_store_up"); n != 1 {
		t.Fatalf("radial_store_up = %v, want 1", n)
	}
	afterClose := telemetry.NewMetrics()
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	afterClose.Register(observe.NewCollector(db))
	families, err := afterClose.Gatherer().Gather()
	if err != nil {
		t.Fatalf("Gather with a closed store: %v", err)
	}
	for _, f := range families {
		if f.GetName() == "radial_store_up" && f.GetMetric()[0].GetGauge().GetValue() != 0 {
			t.Error("radial_store_up is not 0 for a closed store")
		}
		if f.GetName() == "radial_operations_live" {
			t.Error("radial_operations_live is reported for a closed store")
		}
	}
}

// noopStore does no work, so that the benchmark measures only the instrumentation.
type noopStore struct{ store.Store }

func (noopStore) Accept(context.Context, store.Write) (core.Resource, error) {
	return core.Resource{}, nil
}

func BenchmarkAccept(b *testing.B) {
	w := store.Write{
		Resource:  core.Resource{ID: core.MustParseID("/planes/radius/local/providers/A.B/things/x")},
		Operation: &core.Operation{Verb: core.VerbPut},
	}
	for name, s := range map[string]store.Store{"bare": noopStore{}, "measured": observe.NewStore(noopStore{}, telemetry.NewMetrics(), "a")} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := s.Accept(b.Context(), w); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
