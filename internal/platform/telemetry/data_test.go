package telemetry

import (
	"sync/atomic"
	"testing"
)

func TestAScrapeCountsTheDataOnce(t *testing.T) {
	var calls atomic.Int32
	m := NewMetrics()
	m.CountData(func() DataCounts {
		calls.Add(1)
		return DataCounts{Abandoned: 1, Refused: 2, Expiring: 3, NotDestroyed: 4, Terminating: 5}
	})

	families, err := m.registry.Gather()
	if err != nil || calls.Load() != 1 {
		t.Fatalf("got %d counts and %v, want one", calls.Load(), err)
	}
	got := map[string]float64{}
	for _, family := range families {
		got[family.GetName()] = family.GetMetric()[0].GetGauge().GetValue()
	}
	names := []string{"abandoned_data", "refused_changes", "recovery_expiring_entries", "recovery_stuck_entries", "terminating_pvc_databases"}
	for i, name := range names {
		if value := got["radial_"+name]; value != float64(i+1) {
			t.Errorf("%s is %v, want %d", name, value, i+1)
		}
	}
}
