package chart

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/VictoriaMetrics/metricsql"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	_ "sigs.k8s.io/controller-runtime/pkg/controller" // its metrics are the controller's
	controllermetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/radial-project/radial/internal/controlplane/audit"
	"github.com/radial-project/radial/internal/controlplane/observe"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

var update = flag.Bool("update", false, "write the table of metrics into docs/operate/monitoring.md")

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

func controllerMetrics(t *testing.T) map[string]metric {
	all, ok := controllermetrics.Registry.(prometheus.Collector)
	if !ok {
		t.Fatal("controller-runtime's registry does not describe its metrics")
	}
	return describeMetrics(t, all)
}

// checkExpression parses a PromQL expression and verifies that its metrics exist and have the labels that it
// selects by.
func checkExpression(t *testing.T, where, expression string, known map[string]metric) {
	t.Helper()
	expression = strings.NewReplacer("$__rate_interval", "5m", "${datasource}", "x").Replace(expression)
	e, err := metricsql.Parse(expression)
	if err != nil {
		t.Errorf("%s: %v in %s", where, err, expression)
		return
	}
	names := 0
	metricsql.VisitAll(e, func(e metricsql.Expr) {
		switch e := e.(type) {
		case *metricsql.MetricExpr:
			for _, filters := range e.LabelFilterss {
				var m metric
				for _, f := range filters {
					if f.Label == "__name__" {
						names++
						m = known[f.Value]
						for _, suffix := range []string{"_bucket", "_sum", "_count"} {
							if base, ok := strings.CutSuffix(f.Value, suffix); ok && m.name == "" {
								m = known[base]
							}
						}
						if m.name == "" {
							t.Errorf("%s uses the unknown metric %s", where, f.Value)
						}
					}
				}
				for _, f := range filters {
					if f.Label != "__name__" && m.name != "" && !strings.Contains(","+m.labels+",", ","+f.Label+",") {
						t.Errorf("%s: %s has no label %q, only %q", where, m.name, f.Label, m.labels)
					}
				}
			}
		case *metricsql.FuncExpr:
			// The parser accepts functions that Prometheus does not have.
			if !slices.Contains([]string{"rate", "increase", "histogram_quantile", "absent", "time"}, e.Name) {
				t.Errorf("%s uses %s, which is not among the known Prometheus functions", where, e.Name)
			}
		}
	})
	if names == 0 {
		t.Errorf("%s uses no metric: %s", where, expression)
	}
}

func allMetrics(t *testing.T) map[string]metric {
	all := serverMetrics(t)
	for name, m := range controllerMetrics(t) {
		all[name] = m
	}
	return all
}

func TestAlertsUseExistingMetricsAndAreDocumented(t *testing.T) {
	t.Parallel()
	rule := find(t, render(t, "radial-system", `monitoring: {rules: {enabled: true, labels: {release: p}}}`), "PrometheusRule", "radial")
	if rule.GetLabels()["release"] != "p" {
		t.Errorf("labels = %v, want release=p", rule.GetLabels())
	}
	groups, _, _ := unstructured.NestedSlice(rule.Object, "spec", "groups")
	metrics := allMetrics(t)
	seen := 0
	for _, g := range groups {
		for _, r := range g.(map[string]any)["rules"].([]any) {
			r := r.(map[string]any)
			seen++
			name, _ := r["alert"].(string)
			checkExpression(t, name, fmt.Sprint(r["expr"]), metrics)
			annotations, _ := r["annotations"].(map[string]any)
			if fmt.Sprint(annotations["summary"]) == "" || len(fmt.Sprint(annotations["description"])) < 40 {
				t.Errorf("%s needs a summary and a description of at least 40 characters", name)
			}
			if text, err := os.ReadFile("../../docs/operate/monitoring.md"); err != nil || !strings.Contains(string(text), name) {
				t.Errorf("docs/operate/monitoring.md does not mention the alert %s (%v)", name, err)
			}
		}
	}
	if seen < 5 {
		t.Errorf("got %d alerts, want at least 5", seen)
	}
}

func TestDashboardCoversServerMetrics(t *testing.T) {
	t.Parallel()
	config := find(t, render(t, "radial-system", `monitoring: {dashboard: {enabled: true}}`), "ConfigMap", "radial-dashboard")
	text, _, _ := unstructured.NestedString(config.Object, "data", "radial.json")
	var dashboard struct {
		Title  string
		Panels []struct {
			ID      int
			Title   string
			Type    string
			GridPos struct{ X, Y, W, H int }
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal([]byte(text), &dashboard); err != nil {
		t.Fatal(err)
	}
	metrics := allMetrics(t)
	ids, rows := map[int]bool{}, map[string]bool{}
	used := map[string]bool{}
	for _, p := range dashboard.Panels {
		if ids[p.ID] || p.GridPos.X+p.GridPos.W > 24 {
			t.Errorf("panel %q has a duplicate ID or exceeds the grid", p.Title)
		}
		ids[p.ID] = true
		if p.Type == "row" {
			rows[p.Title] = true
			continue
		}
		if len(p.Targets) == 0 {
			t.Errorf("panel %q has no query", p.Title)
		}
		for _, target := range p.Targets {
			checkExpression(t, "panel "+p.Title, target.Expr, metrics)
			for name := range metrics {
				if strings.Contains(target.Expr, name) {
					used[name] = true
				}
			}
		}
	}
	if !rows["Controller"] {
		t.Error("the dashboard has no Controller row")
	}
	for name := range serverMetrics(t) {
		if strings.HasPrefix(name, "radial_") && !used[name] && name != "radial_keyset_primary_created_seconds" {
			t.Errorf("no panel shows %s", name)
		}
	}
}

const (
	tableBegin = "<!-- metrics: go test ./test/chart -run TestMetricsAreDocumented -update -->"
	tableEnd   = "<!-- end of metrics -->"
)

// docs/operate/monitoring.md must list exactly the registered metrics.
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
	path := filepath.Join("..", "..", "docs", "operate", "monitoring.md")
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
