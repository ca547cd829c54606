package switchreport

import (
	"context"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
)

// IsKeptForReport reports whether an open switch keeps some volumes of a record, which may be nil, from expiring.
func (s *Service) IsKeptForReport(
	ctx context.Context, r *record.Record, in recoverywindow.Settings, volumes ...record.Volume,
) (bool, error) {
	if r == nil || !(in.KeepData || r.KeepData) {
		return false, nil
	}

	damaged, err := s.hasDamagedStatus(ctx)
	if err != nil {
		return false, err
	}
	if damaged {
		return true, nil
	}

	members := r.MembersOf(volumes)
	for _, c := range r.Claims { // The entry stays whole, also with volumes that no switch names, such as that of the backups.
		members = append(members, c.Members()...)
	}
	reported, err := s.IsReported(ctx, r, members)
	return reported && !s.isThrowaway(ctx, r, volumes), err
}

// KeepsOutside is [Service.IsKeptForReport] for data outside the cluster.
func (s *Service) KeepsOutside(ctx context.Context, entry *record.Record, in recoverywindow.Settings) (bool, error) {
	if !in.KeepData && !entry.KeepData {
		return false, nil
	}

	damaged, err := s.hasDamagedStatus(ctx)
	if err != nil {
		return false, err
	}
	if damaged {
		return true, nil
	}

	reported, err := s.IsReported(ctx, entry, entry.Deferred.Members())
	return reported && !s.isThrowaway(ctx, entry, nil), err
}

// hasDamagedStatus reports whether the status of any resource cannot be read. Its switches may lead away from any data, also from that of
// another environment. The list of findings names such a resource.
func (s *Service) hasDamagedStatus(ctx context.Context) (bool, error) {
	all, err := s.Statuses.Get(ctx)
	for _, r := range all {
		if r.unreadable != nil {
			return true, nil
		}
	}
	return false, err
}

// isThrowaway reports whether some data is known to have been short-lived, and to have lost its namespace or its release. It is not known
// while a cluster does not answer.
func (s *Service) isThrowaway(ctx context.Context, r *record.Record, volumes []record.Volume) bool {
	livedLonger := func(v record.Volume) bool {
		return v.Marks.Lost.IsZero() || v.Marks.Lost.Sub(v.Created) >= abandonment.ShortLife
	}
	if r.ShortLived == nil || slices.ContainsFunc(volumes, livedLonger) {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, cluster.RequestTimeout/10)
	defer cancel()

	clusters, namespaces := cluster.NewConnections(s.Resolver), r.RequestingNamespaces()
	mayRemain := func(at record.RecordedNamespace) bool {
		deleted, _ := clusters.IsDeleted(ctx, at, r.Written)
		return !deleted
	}
	if len(namespaces) > 0 && !slices.ContainsFunc(namespaces, mayRemain) {
		return true
	}

	if r.ShortLived.Release.UID == "" {
		return false
	}
	uninstalled, _ := clusters.IsUninstalled(ctx, r.ShortLived.Release)
	return uninstalled
}

// Announcement is how long before an expiry an alert announces it.
const Announcement = 24 * time.Hour

// KeptForReport is the reason for which an entry with an open switch does not expire. It is worded to follow "because".
const KeptForReport = "a switch away from it is still reported: see `radial recovery abandoned`"

// ReviewTime returns when an open report extends a deadline. That is early enough that no acknowledgement destroys data unannounced.
func ReviewTime(deadline time.Time, window time.Duration) time.Time {
	return deadline.Add(-LeadTime(window))
}

// LeadTime returns how long an expiry is announced at least.
func LeadTime(window time.Duration) time.Duration { return min(Announcement, window/2) }

// Postponed returns the next deadline of data that must wait at its last one. That leaves the time of an announcement.
func Postponed(now time.Time, window time.Duration) time.Time {
	return now.UTC().Add(max(LeadTime(window), time.Second)).Truncate(time.Second)
}
