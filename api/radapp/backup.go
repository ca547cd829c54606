package radapp

// These annotations record what a command has done, in the format of RFC 3339. The CronJobs have the times of scheduled runs.
const (
	// AnnotationLastBackup holds the time at which the last backup began that a command has written.
	//
	//radial:annotation on the backup settings of a bundled server; by `radial backup`
	AnnotationLastBackup = "radapp.io/last-backup"
	// AnnotationLastProof holds the time at which a command last verified a backup.
	//
	//radial:annotation on the backup settings of a bundled server; by `radial backup`
	AnnotationLastProof = "radapp.io/last-proof"
	// AnnotationFailedProof holds the time at which a command last failed to verify a backup.
	//
	//radial:annotation on the backup settings of a bundled server; by `radial backup`
	AnnotationFailedProof = "radapp.io/failed-proof"
	// AnnotationRestoreBegun holds the time at which a command last began to restore a backup into the server.
	//
	//radial:annotation on the backup settings of a bundled server; by `radial backup`
	AnnotationRestoreBegun = "radapp.io/restore-begun"
	// AnnotationRestoreFinished holds the time at which such a restore last succeeded, and then the identity of the data.
	//
	//radial:annotation on the backup settings of a bundled server, or the Secret of an archive; by `radial backup`
	AnnotationRestoreFinished = "radapp.io/restore-finished"
)

// ConditionBackedUp is present if the database of a Recipe has backups, or has or had a schedule for them. Its message has the times of
// the last good backup and the last proof. It does not affect Ready.
const ConditionBackedUp = "BackedUp"

// That condition is true with the first of these reasons, and unknown with the others.
const (
	ReasonBackupCurrent      = "BackupCurrent"
	ReasonBackupPending      = "BackupPending"
	ReasonBackupNotScheduled = "BackupNotScheduled"
)

// It is false with these reasons.
const (
	ReasonBackupFailed     = "BackupFailed"
	ReasonBackupOverdue    = "BackupOverdue"
	ReasonBackupStopped    = "BackupStopped"
	ReasonBackupUnreadable = "BackupUnreadable"
	ReasonArchivingFailed  = "ArchivingFailed"
	ReasonNoBaseBackup     = "NoBaseBackup"
	ReasonProofFailed      = "ProofFailed"
	ReasonProofOverdue     = "ProofOverdue"
	ReasonProofStopped     = "ProofStopped"
	// ReasonBackupScheduleRemoved raises no alert, because the removal may be intended.
	ReasonBackupScheduleRemoved = "BackupScheduleRemoved"
)
