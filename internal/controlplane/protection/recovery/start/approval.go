package start

// Left describes data in whose place a run would start empty, in an environment that requires approval and keeps data. A plan must exist
// before its operation does, so this rule is applied when the write is admitted.
type Left struct {
	// Used means that a workload may have written to it.
	Used bool
	// NamespaceGone means that its namespace has been deleted since, or its whole cluster.
	NamespaceGone bool
	// Kept means that it has volumes in the recovery window, or is outside the cluster.
	Kept bool
	// SameEnvironment means that it is in the environment of the run.
	SameEnvironment bool
	// LaterTeam means that the team of the namespace was created after the data had been left.
	LaterTeam bool
}

// NeedsApproval reports whether the empty start waits for approval. It does for used data of the same tenant that still exists.
func (l Left) NeedsApproval() bool {
	if !l.Used || l.LaterTeam {
		return false
	}
	return !l.NamespaceGone || (l.Kept && l.SameEnvironment)
}
