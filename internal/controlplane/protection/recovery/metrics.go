package recovery

import (
	"context"

	"github.com/radial-project/radial/internal/platform/telemetry"
)

func (s *Service) countData(ctx context.Context) (counts telemetry.DataCounts, _ error) {
	all, err := s.abandoned.Get(ctx)
	if err != nil {
		return counts, err
	}
	for _, r := range all {
		counts.Abandoned += min(len(r.moves), 1)
		if r.refused {
			counts.Refused++
		}
	}

	orphans, err := s.orphans.Get(ctx)
	if err != nil {
		return counts, err
	}
	counts.Abandoned += len(orphans)

	entries, err := s.deferred.Get(ctx)
	for _, entry := range entries {
		d := entry.Deferred
		if d.Forgotten || (d.Failure == "" && d.Deadline.Sub(s.o.Now()) > announcement) {
			continue
		}
		switch reason, err := s.keptBecause(ctx, entry); {
		case err != nil:
			return counts, err
		case d.Failure != "", reason == keptForRestore:
			counts.NotDestroyed++
		case reason == "":
			counts.Expiring++
		}
	}
	return counts, err
}
