package server

import (
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
)

// newFindings lists the features that say what needs attention.
func (s *Server) newFindings() *finding.Service {
	statuses := finding.NewStatuses(s.o.Store, s.o.Feed, s.o.Types)
	return &finding.Service{Canonical: s.o.Types.CanonicalID, Elsewhere: s.topology.Elsewhere, Log: s.o.Log, Sources: []finding.Source{
		{Name: "pause", Timeout: finding.ClustersTimeout, List: s.pause.Findings},
		{Name: arm.SourceMissingData, Timeout: finding.ClustersTimeout, List: s.recovery.Missing.Findings},
		{Name: arm.SourceTerminatingPVCs, Timeout: finding.ClustersTimeout, List: s.recovery.Terminating.Findings},
		{Name: "abandonedData", Timeout: finding.StoreTimeout, List: s.recovery.Reports.Findings},
		{Name: arm.SourcePendingDeletions, Timeout: finding.ClustersTimeout, List: s.plans.PendingDeletions},
		{Name: arm.SourceBackups, Timeout: finding.StoreTimeout, List: s.backups.Findings},
		{Name: "drift", Timeout: finding.StoreTimeout, List: s.driftAPI().Findings},
		{Name: "runs", Timeout: finding.StoreTimeout, List: statuses.Findings},
	}}
}
