package recovery

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

func TestAdviceNamesEveryEntryWithItsLifetimeAndTheOldestFirst(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC) }
	got := advice(lifetime{"retry", day(5), day(6), time.Time{}}, lifetime{"original", day(1), day(4), day(11)})
	want := "original` (created 2026-03-01T00:00:00Z, deleted 2026-03-04T00:00:00Z, kept until 2026-03-11T00:00:00Z) or " +
		"`radial recovery undelete retry` (created 2026-03-05T00:00:00Z, deleted 2026-03-06T00:00:00Z, kept until it is purged)"
	if !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}

func TestTheLastDataIsThatOfTheSameNamespaceWhichWasWrittenOrUndeletedLast(t *testing.T) {
	shop := core.Owner{Cluster: "local", Namespace: "shop"}
	known := []*record{
		{name: "foreign", summary: summary{Owner: core.Owner{Cluster: "local", Namespace: "blog"}, Written: time.Unix(9, 0)}},
		{name: "unowned", summary: summary{Written: time.Unix(8, 0)}},
		{name: "displaced", summary: summary{Owner: shop, Written: time.Unix(2, 0)}},
		{name: "undeleted", summary: summary{Owner: shop, Written: time.Unix(1, 0), Returned: time.Unix(2, 1)}},
	}
	if got := lastUsed(known, shop).name; got != "undeleted" {
		t.Errorf("got the record %s, want the undeleted one", got)
	}
}

func TestTheDeletionOfACustomResourceCannotBeUndone(t *testing.T) {
	for name, want := range map[string]bool{
		"Cluster.postgresql.cnpg.io": true, "postgresql.acid.zalan.do": true,
		"ServiceMonitor.monitoring.coreos.com": false, "Lease.coordination.k8s.io": false, "Job.batch": false, "Secret": false,
	} {
		kind, group, _ := strings.Cut(name, ".")
		if got := undoOutside(core.KubernetesID("local", "shop", group, kind, "db"), ""); (got != nil) != want {
			t.Errorf("%s: got %+v, want a notice: %t", name, got, want)
		}
	}
}

func TestTheMetricNamesTheLargestResourcesOfEnvironmentsOverTheirLimit(t *testing.T) {
	id := func(name any) core.ID { return core.GroupID("g").Resource("A.B/c", fmt.Sprint(name)) }
	used := usage{id("over").Key(): arm.RecoveryExcess{Bytes: 2, MaxBytes: 1}, id("full").Key(): arm.RecoveryExcess{Bytes: 1, MaxBytes: 1}}
	entries := map[*record]int64{}
	for size := range int64(8) {
		for _, environment := range []string{"over", "over", "full"} {
			entries[&record{summary: summary{Environment: identity{ID: id(environment)}, Resource: identity{ID: id(size)}}}] = size
		}
	}

	metrics := telemetry.NewMetrics()
	metrics.SetRecoverable(0, 0, 1, map[telemetry.SpaceUser]int64{{Environment: "purged", Resource: "since"}: 1})
	metrics.SetRecoverable(0, 0, 1, used.largestUsers(entries))
	var got []float64
	for _, family := range must(metrics.Gatherer().Gather()) {
		for _, series := range family.Metric {
			if family.GetName() == "radial_recovery_over_limit_bytes" {
				got = append(got, series.GetGauge().GetValue())
			}
		}
	}
	if want := "[6 8 10 12 14]"; fmt.Sprint(got) != want {
		t.Errorf("got the series %v, want %s", got, want)
	}
}
