package show

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/backupstate"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

func (s *summary) addBackups(ctx context.Context, api *client.Client, r *arm.Resource) error {
	if core.IsApplication(r.Type) || core.IsEnvironment(r.Type) {
		all, err := api.BackupStatuses(ctx)
		s.MemberBackups = diagnose.BackupsWithin(r.ID, all)
		return err
	}

	// A database without any backups has no status, which is worth saying too.
	status, parts := arm.BackupStatusOf(r), backupstate.Find(backupstate.OutputsOf(r))
	if status != (arm.BackupStatus{}) || (len(parts.IDs()) > 0 && !parts.IsScheduled()) {
		s.Backups = &status
	}
	return nil
}

// backupTimes returns the values of the fields for the last backup and the last proof. They are empty where they do not apply.
func (s summary) backupTimes() (backup, proof string) {
	if s.Backups == nil {
		return "", ""
	}

	backup = "none is known"
	if s.Backups.HasEarlier {
		backup = "none of the present data; radial backup list shows earlier ones"
	}
	if !s.Backups.LastBackup.IsZero() {
		backup, proof = ui.FormatTime(s.Backups.LastBackup), "none"
	}
	if !s.Backups.LastProof.IsZero() {
		proof = ui.FormatTime(s.Backups.LastProof)
	}
	if !s.Backups.Scheduled {
		backup += " (no schedule)"
	}
	return backup, proof
}
