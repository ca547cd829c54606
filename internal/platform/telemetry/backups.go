package telemetry

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
)

var (
	lastBackupDesc = prometheus.NewDesc("radial_backup_last_success_timestamp_seconds",
		"Time of the last good backup of a database; 0 if none is known.", []string{"environment", "resource"}, nil)
	lastProofDesc = prometheus.NewDesc("radial_backup_last_proof_timestamp_seconds",
		"Time at which a backup of a database was last verified; 0 if none was.", []string{"environment", "resource"}, nil)
	backupProblemDesc = prometheus.NewDesc("radial_backup_problem",
		"1 while the backups of a database or their verifications fail or are overdue, and otherwise 0 without a reason.",
		[]string{"environment", "resource", "reason"}, nil)
)

// ListBackups sets the function that each scrape asks for the state of backups.
func (m *Metrics) ListBackups(list func() []arm.ResourceBackups) {
	if m != nil {
		m.backups.list.Store(&list)
	}
}

type backupCollector struct {
	list atomic.Pointer[func() []arm.ResourceBackups]
}

// Describe implements [prometheus.Collector].
func (c *backupCollector) Describe(out chan<- *prometheus.Desc) {
	out <- lastBackupDesc
	out <- lastProofDesc
	out <- backupProblemDesc
}

// Collect implements [prometheus.Collector].
func (c *backupCollector) Collect(out chan<- prometheus.Metric) {
	list := c.list.Load()
	if list == nil {
		return
	}

	for _, b := range (*list)() {
		timestamp := func(desc *prometheus.Desc, t time.Time) {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(max(t.Unix(), 0)), b.Environment, b.ResourceID)
		}
		timestamp(lastBackupDesc, b.Status.LastBackup)
		timestamp(lastProofDesc, b.Status.LastProof)

		problem, reason := 1.0, b.Status.Problem.Reason
		if reason == "" || reason == radapp.ReasonBackupScheduleRemoved { // The alerts fire for any other reason.
			problem, reason = 0, ""
		}
		out <- prometheus.MustNewConstMetric(backupProblemDesc, prometheus.GaugeValue, problem, b.Environment, b.ResourceID, reason)
	}
}
