package arm

import (
	"slices"
	"strings"
	"time"
)

// FindingsPath is the path of a [FindingList], as far as the caller may read its subjects. The query parameter id limits it to a resource,
// a stack, or the members of an application or an environment, and source to the findings of one source. Both may be repeated.
const FindingsPath = "/planes/radius/local/providers/System.Resources/findings"

// MaxFindingSubjects is how often one request for [FindingsPath] may have the query parameter id.
const MaxFindingSubjects = 50

// FindingList is the response of [FindingsPath]. Nothing needs attention only if both lists are empty.
type FindingList struct {
	// Value is ordered by subject, and then by severity.
	Value      []Finding    `json:"value"`
	Unanswered []Unanswered `json:"unanswered,omitempty"`
}

// Unanswered is a source whose findings are missing from a [FindingList], wholly or in part.
type Unanswered struct {
	Source string `json:"source"`
	// Cluster is set if only the findings in that cluster are missing.
	Cluster string `json:"cluster,omitempty"`
	Message string `json:"message"`
}

// Finding is something that needs a person's attention, also if its subject is ready. It never contains a secret.
type Finding struct {
	Subject Subject `json:"subject"`
	// Source names the feature that reports it, and Reason identifies the kind of problem for scripts.
	Source   string `json:"source"`
	Reason   string `json:"reason"`
	Severity string `json:"severity"`
	// Summary says what has happened, and NextStep what to do about it. Command is the command of that step, if it has one.
	Summary  string `json:"summary"`
	NextStep string `json:"nextStep,omitempty"`
	Command  string `json:"command,omitempty"`
	// Time is when the problem began, if that is known.
	Time time.Time `json:"time,omitzero"`

	// Plan names the [Plan] that decides the matter, and Entry the [DeletedResource] whose undeletion mends it.
	Plan  string `json:"plan,omitempty"`
	Entry string `json:"entry,omitempty"`
	// Token is set if an acknowledgement with that name ends the finding.
	Token string `json:"token,omitempty"`
}

// Subject is the resource or the stack that a [Finding] is about. It is zero for one about the whole installation.
type Subject struct {
	ID          string `json:"id,omitempty"`
	Application string `json:"application,omitempty"`
	Environment string `json:"environment,omitempty"`
	Owner       Owner  `json:"owner,omitzero"`
	// Retained means that the owner no longer requests the resource.
	Retained bool `json:"retained,omitempty"`
	// Namespace is that of the owner. Without one, it may be that of the resource's objects.
	Namespace string `json:"namespace,omitempty"`
}

// IsWithin reports whether one of some ids is that of the subject, of its application or of its environment. The whole installation counts
// as within everything.
func (s Subject) IsWithin(ids ...string) bool {
	return s.ID == "" || slices.ContainsFunc(ids, func(id string) bool {
		return strings.EqualFold(s.ID, id) || strings.EqualFold(s.Application, id) || strings.EqualFold(s.Environment, id)
	})
}

// These are the values of [Finding].Severity. An error means that something does not work, and a warning that it may not work as intended.
// A note is worth knowing, but may be what its user wants.
const (
	SeverityError   = "error"
	SeverityWarning = "warning"
	SeverityNote    = "note"
)

// These are the values of [Finding].Source by which Radial's own programs filter.
const (
	SourceBackups          = "backups"
	SourceMissingData      = "missingData"
	SourcePendingDeletions = "pendingDeletions"
	SourceTerminatingPVCs  = "terminatingPVCs"
)

// These are the reasons of [SourceMissingData].
const (
	ReasonServerDeleted = "ServerDeleted"
	ReasonPVCDeleted    = "PVCDeleted"
)
