package observe_test

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// metricSum returns the sum of a metric family's counters or gauges.
func metricSum(t *testing.T, g prometheus.Gatherer, name string) (sum float64) {
	t.Helper()
	families, err := g.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == name {
			for _, m := range f.GetMetric() {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}
