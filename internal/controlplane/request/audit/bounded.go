package audit

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// DefaultMaxBytes is the default size of the audit log in the store.
const DefaultMaxBytes = 1 << 30

const (
	// trimPage is how many records one statement reads or deletes.
	trimPage = 1000
	// firstTrimDelay is the time from startup to the first trim, which enforces the limit even if no process
	// appends enough to trigger one.
	firstTrimDelay = time.Minute
	// rowOverhead estimates the bytes of a record's numbers and index entries.
	rowOverhead = 100
)

// BoundedStore is an audit store that keeps its size near a limit. It trims in
// the background whenever a tenth of the limit has been appended. AppendAudit is
// for one [Log]: it must not be called concurrently.
type BoundedStore struct {
	store.Audit
	limit    int64
	appended int64
	trim     chan struct{}
	stop     context.CancelFunc
	stopped  chan struct{}
}

// NewBoundedStore limits the records in s to about limit bytes until Close is called.
func NewBoundedStore(s store.Audit, limit int64, log *slog.Logger) *BoundedStore {
	ctx, stop := context.WithCancel(context.Background())
	b := &BoundedStore{Audit: s, limit: limit, trim: make(chan struct{}), stop: stop, stopped: make(chan struct{})}
	task.Essential(func() { b.run(ctx, log) })
	return b
}

// AppendAudit implements [store.Audit]. It waits if the next trim is due before
// the previous one has ended, so that appending cannot outrun trimming.
func (b *BoundedStore) AppendAudit(ctx context.Context, records []store.AuditRecord) error {
	if b.appended >= b.limit/10 {
		select {
		case b.trim <- struct{}{}:
			b.appended = 0
		case <-b.stopped:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err := b.Audit.AppendAudit(ctx, records); err != nil {
		return err
	}
	for _, r := range records {
		b.appended += storedBytes(r)
	}
	return nil
}

// Close stops trimming. Records can still be appended.
func (b *BoundedStore) Close() {
	b.stop()
	<-b.stopped
}

func (b *BoundedStore) run(ctx context.Context, log *slog.Logger) {
	defer close(b.stopped)
	first := time.After(firstTrimDelay)
	for {
		select {
		case <-ctx.Done():
			return
		case <-first:
		case <-b.trim:
		}
		deleted, err := trim(ctx, b.Audit, b.limit-b.limit/10)
		if deleted > 0 {
			log.Warn("the audit log reached --audit-max-size: deleted the oldest records of the busiest callers", "records", deleted)
		}
		if err != nil && ctx.Err() == nil {
			log.Error("cannot trim the audit log to --audit-max-size", "error", err.Error())
		}
	}
}

// partition is a set of records that evict only each other. A caller's denials, reads and changes are separate,
// so that a flood of reads does not erase the record of its changes. All unauthenticated requests are one
// partition.
type partition struct {
	caller           string
	allowed, changes bool
}

func partitionOf(r store.AuditRecord) partition {
	verb, _, _ := strings.Cut(r.Action, " ")
	if verb == verbLost {
		return partition{caller: verbLost}
	}
	return partition{callerKey(r.Principal), r.Allowed, r.Allowed && verb != verbRead && verb != verbDiscover && verb != verbSuppressed}
}

// storedBytes estimates the size of a record. The store holds its principal and
// its target twice.
func storedBytes(r store.AuditRecord) int64 {
	return int64(rowOverhead + 2*len(r.Principal) + 2*len(r.Target) + len(r.Action) + len(r.Reason) + len(r.Source) + len(r.Request))
}

// trim deletes the oldest records of the largest partitions until the rest fits into limit bytes. It counts the
// retained bytes rather than the deleted ones, so replicas that trim at the same time do not delete more than
// one would.
func trim(ctx context.Context, s store.Audit, limit int64) (deleted int, err error) {
	pages := store.AuditPages(ctx, s, store.AuditQuery{Limit: trimPage})
	sizes := map[partition]int64{}
	for page, err := range pages {
		if err != nil {
			return 0, err
		}
		for _, r := range page.Records {
			sizes[partitionOf(r)] += storedBytes(r)
		}
	}

	ceiling, exceeded := fairCeiling(slices.Sorted(maps.Values(sizes)), limit)
	if !exceeded {
		return 0, nil
	}

	clear(sizes)
	for page, err := range pages {
		if err != nil {
			return deleted, err
		}

		var excess []int64
		for _, r := range page.Records {
			p := partitionOf(r)
			sizes[p] += storedBytes(r)
			if sizes[p] > ceiling {
				excess = append(excess, r.Seq)
			}
		}
		if err := s.DeleteAudit(ctx, excess); err != nil {
			return deleted, err
		}
		deleted += len(excess)
	}
	return deleted, nil
}

// fairCeiling returns the greatest size to which the ascending sizes can be
// capped so that their sum fits into limit, and false if it fits already.
func fairCeiling(sizes []int64, limit int64) (int64, bool) {
	for i, size := range sizes {
		if equal := limit / int64(len(sizes)-i); size > equal {
			return equal, true
		}
		limit -= size
	}
	return 0, false
}
