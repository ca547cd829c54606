package arm

import (
	"encoding/json"
	"time"
)

// BackupStatusPath is the path of a [BackupStatusList], as far as the caller may read its resources.
const BackupStatusPath = "/planes/radius/local/providers/System.Resources/backupStatuses"

// BackupStatusList is the response of [BackupStatusPath], ordered by id. It omits the resources whose status is zero.
type BackupStatusList struct {
	Value []ResourceBackups `json:"value"`
}

// ResourceBackups names a resource with the status of its backups.
type ResourceBackups struct {
	// ResourceID, Application and Environment are ids.
	ResourceID  string       `json:"resourceId"`
	Application string       `json:"application,omitempty"`
	Environment string       `json:"environment,omitempty"`
	Owner       *Owner       `json:"owner,omitempty"`
	Status      BackupStatus `json:"status"`
}

// BackupStatus says how the backups of a resource are doing. It is also in properties.status.backups of that resource.
type BackupStatus struct {
	Scheduled bool `json:"scheduled,omitempty"`
	// ScheduleRemoved is when the resource lost its schedule. A new schedule or a later backup resets it.
	ScheduleRemoved time.Time `json:"scheduleRemoved,omitzero"`
	// LastBackup is when the last good backup of the present data began, and LastProof when such a backup was last restored on trial.
	LastBackup time.Time `json:"lastBackup,omitzero"`
	LastProof  time.Time `json:"lastProof,omitzero"`
	// HasEarlier means that the resource has been backed up, although no backup is known to have its present data.
	HasEarlier bool `json:"hasEarlier,omitempty"`
	// Location is [BackupsInBucket] or [BackupsInCluster]. It is empty if the recipe names no place, and before 0.7.0.
	Location string `json:"location,omitempty"`
	// Problem is the worst one. It is zero if nothing needs attention.
	Problem BackupProblem `json:"problem,omitzero"`
}

// These are the locations of backups.
const (
	BackupsInBucket  = "Bucket"
	BackupsInCluster = "Cluster"
)

// BackupProblem is why backups or their proofs need attention.
type BackupProblem struct {
	// Reason identifies the kind of problem for scripts, and Message describes it.
	Reason   string `json:"reason"`
	Message  string `json:"message"`
	NextStep string `json:"nextStep"`
	// Command is the command of the next step, if it has one.
	Command string `json:"command,omitempty"`
}

// HasProblem reports whether the backups need attention.
func (s BackupStatus) HasProblem() bool { return s.Problem.Reason != "" }

// HasBackups reports whether the resource has been backed up, with its present data or with earlier data.
func (s BackupStatus) HasBackups() bool { return s.HasEarlier || !s.LastBackup.IsZero() }

// Summary describes the problem, the last backup and the last proof in one line.
func (s BackupStatus) Summary() string {
	text := "no good backup is known"
	if !s.LastBackup.IsZero() {
		text = "the last good backup is from " + s.LastBackup.Format(time.RFC3339)
	} else if s.HasEarlier {
		text = "it has earlier backups, but no good one of its present data"
	}
	if !s.LastProof.IsZero() {
		text += ", and the last verification is from " + s.LastProof.Format(time.RFC3339)
	}

	switch {
	case s.HasProblem():
		return s.Problem.Message + "; " + text
	case !s.Scheduled:
		return text + "; no backup is scheduled"
	case s.HasEarlier:
		return text + "; the next one is scheduled"
	case s.LastBackup.IsZero():
		return text + "; the first one is scheduled"
	}
	return text
}

// BackupStatusOf returns the status in the properties of a resource, which may be zero.
func BackupStatusOf(r *Resource) (s BackupStatus) {
	if status, _ := r.Properties["status"].(map[string]any); status["backups"] != nil {
		raw, _ := json.Marshal(status["backups"]) // It was decoded from JSON, which the server wrote from this type.
		_ = json.Unmarshal(raw, &s)
	}
	return s
}
