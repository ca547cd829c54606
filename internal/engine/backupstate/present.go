package backupstate

import (
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
)

// A good backup is one of the data that the database has now. Failures and lateness are judged before this file's rules, on all runs.

// Data is what the control plane knows about the present data of a database.
type Data struct {
	// Since is when it has taken the place of other data, or zero.
	Since time.Time
	// IsReplacement means that the database has started empty in the place of other data, and that nobody has accepted this.
	IsReplacement bool
}

// keepPresentData removes the times of the runs that had other data.
func (d *decision) keepPresentData(o Objects, previous arm.BackupStatus) {
	s := &d.status
	hasBackups := s.HasBackups() || (previous.HasBackups() && o.Parts.HasServer)
	since := latest(o.Data.Since.Truncate(time.Second), d.recorded(o, radapp.AnnotationRestoreFinished))

	if o.Data.IsReplacement || s.LastBackup.Before(since) {
		s.LastBackup = time.Time{}
	}
	// A verification takes the newest backup, so one of the present data must have existed.
	precedesProof := func(backup time.Time) bool { return !backup.Before(since) && !backup.After(s.LastProof) }
	hadBackup := precedesProof(s.LastBackup) || precedesProof(previous.LastBackup) || precedesProof(previous.LastProof)
	if o.Data.IsReplacement || !(hadBackup || since.IsZero()) {
		s.LastProof = time.Time{}
	}
	s.HasEarlier = hasBackups && s.LastBackup.IsZero()
}

// locate says where the backups are. It leaves the status of a database without backups zero.
func (d *decision) locate(o Objects, previous arm.BackupStatus) {
	if d.status == (arm.BackupStatus{}) {
		return
	}

	var store string
	if c := o.Archive.Cluster; c != nil {
		store, _ = c.destination()
	}
	switch {
	case o.Settings == nil && o.Archive.Cluster == nil:
		d.status.Location = previous.Location
	case store != "", o.Settings != nil && o.Settings.Data["bucket"] != "":
		d.status.Location = arm.BackupsInBucket
	case o.Settings == nil, o.Settings.Data["claim"] != "":
		d.status.Location = arm.BackupsInCluster
	}
}
