package recovery

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/radial-project/radial/internal/platform/telemetry"
)

// scrapePatience is how long a scrape waits for the counts.
const scrapePatience = 500 * time.Millisecond

// dataCounter returns the function that each scrape calls. While the store is slow or down, it returns the last counts, so that the
// alerts stay and the other metrics arrive.
func (s *Service) dataCounter() func() telemetry.DataCounts {
	var reading singleflight.Group
	var last atomic.Pointer[telemetry.DataCounts]
	last.Store(&telemetry.DataCounts{})
	read := func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		counts, err := s.countData(ctx)
		if err == nil {
			last.Store(&counts)
		}
		return nil, err
	}

	return func() telemetry.DataCounts {
		select {
		case <-reading.DoChan("", read):
		case <-time.After(scrapePatience):
		}
		return *last.Load()
	}
}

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
