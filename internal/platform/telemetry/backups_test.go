package telemetry

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
)

func TestRemovedScheduleOfBackupsRaisesNoAlert(t *testing.T) {
	for reason, want := range map[string]float64{"": 0, radapp.ReasonBackupScheduleRemoved: 0, radapp.ReasonBackupStopped: 1} {
		collector, registry := &backupCollector{}, prometheus.NewRegistry()
		collector.list.Store(new(func() []arm.ResourceBackups {
			return []arm.ResourceBackups{{Status: arm.BackupStatus{Problem: arm.BackupProblem{Reason: reason}}}}
		}))
		registry.MustRegister(collector)

		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]float64{}
		for _, family := range families {
			got[family.GetName()] = family.GetMetric()[0].GetGauge().GetValue()
		}
		if value, found := got["radial_backup_problem"]; !found || value != want {
			t.Errorf("got %v for the reason %q, want a problem of %v", got, reason, want)
		}
	}
}
