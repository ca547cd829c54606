package chart

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	_ "sigs.k8s.io/controller-runtime/pkg/controller"

	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/controlplane/view/observe"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

var update = flag.Bool("update", false, "write the table of metrics into docs/reference/metrics.md")

// metric describes a registered metric.
type metric struct{ name, help, labels string }

var descriptor = regexp.MustCompile(
	`fqName: "([^"]*)", help: "((?:[^"\\]|\\.)*)", (?:unit: "[^"]*", )?constLabels: {[^}]*}, variableLabels: {([^}]*)}`)

func describeMetrics(t *testing.T, of ...prometheus.Collector) map[string]metric {
	t.Helper()
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		for _, c := range of {
			c.Describe(descriptions)
		}
	}()
	out := map[string]metric{}
	for d := range descriptions {
		m := descriptor.FindStringSubmatch(d.String())
		if m == nil {
			t.Fatalf("cannot parse the metric descriptor %s", d)
		}
		out[m[1]] = metric{m[1], m[2], m[3]}
	}
	return out
}

func serverMetrics(t *testing.T) map[string]metric {
	decisions := audit.New(audit.Options{})
	t.Cleanup(func() { _ = decisions.Close(context.Background()) })
	m := telemetry.NewMetrics()
	all, ok := m.Gatherer().(prometheus.Collector)
	if !ok {
		t.Fatal("the registry does not describe its metrics")
	}
	return describeMetrics(t, all, observe.NewCollector(nil), decisions)
}

const (
	tableBegin = "<!-- metrics: go test ./test/chart -run TestMetricsAreDocumented -update -->"
	tableEnd   = "<!-- end of metrics -->"
)

// docs/reference/metrics.md must list exactly the registered metrics.
func TestMetricsAreDocumented(t *testing.T) {
	t.Parallel()
	var list []metric
	for _, m := range serverMetrics(t) {
		if strings.HasPrefix(m.name, "radial_") {
			list = append(list, m)
		}
	}
	slices.SortFunc(list, func(a, b metric) int { return cmp.Compare(a.name, b.name) })
	var b strings.Builder
	b.WriteString("\n| Metric | Labels | Description |\n|---|---|---|\n")
	for _, m := range list {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", m.name, strings.ReplaceAll(m.labels, ",", ", "), m.help)
	}
	path := filepath.Join("..", "..", "docs", "reference", "metrics.md")
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(raw), tableBegin)
	table, after, ended := strings.Cut(rest, tableEnd)
	if !ok || !ended {
		t.Fatalf("%s lacks the markers of the metrics table", path)
	}
	if *update {
		if err := os.WriteFile(path, []byte(before+tableBegin+b.String()+tableEnd+after), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if table != b.String() {
		t.Errorf("the metrics table in %s is out of date: run go test ./test/chart -run TestMetricsAreDocumented -update", path)
	}
}
