package postgres

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/radial-project/radial/internal/store"
)

// stallTimeout is how long a change may wait behind a running transaction of the store's database before it is delivered early.
const stallTimeout = 2 * time.Second

// stall is the state of a feed whose changes wait above the horizon. It is zero while none wait.
type stall struct {
	// xid is the transaction of a waiting commit, and since is when that commit was first seen waiting.
	xid   int64
	since time.Time
	// snapshot is the snapshot whose commits were delivered early, or empty.
	snapshot string
	// deletions holds the deletions of scopes that were delivered early and still wait, with their own sequence numbers.
	deletions []store.Change
	// examined is when abandoned transactions were last ended.
	examined time.Time
}

// observe records the horizon and the newest commit of a read. It reports whether a commit has waited for stallTimeout, which
// can happen even though the horizon moves.
func (s *stall) observe(horizon, newest int64, now time.Time) bool {
	switch {
	case newest < horizon:
		*s = stall{}
		return false
	case s.xid < horizon:
		s.xid, s.since = newest, now
	}
	return now.Sub(s.since) > stallTimeout
}

// withDeletions returns the changes below the horizon, followed by the waiting deletions of their scopes. A reader may already know
// the roles in a later scope of the same name, and only the deletion tells it that these changes belong to an earlier one.
func (s *stall) withDeletions(changes []store.Change, horizon int64) []store.Change {
	s.deletions = slices.DeleteFunc(s.deletions, func(c store.Change) bool { return c.Seq <= seqBefore(horizon) })
	if len(s.deletions) == 0 {
		return changes
	}
	scopes := map[string]bool{}
	for _, c := range changes {
		scopes[c.ID.Scope().Key()] = true
	}
	for _, deletion := range s.deletions {
		if scopes[deletion.ID.Key()] {
			deletion.Seq = seqBefore(horizon)
			changes = append(changes, deletion)
		}
	}
	return changes
}

// emptySnapshot is a snapshot in which no commit is visible.
const emptySnapshot = "3:3:"

// selectCommitted returns the current snapshot with each commit from $1 on that is not visible in the snapshot $2. It visits no
// other commits.
const selectCommitted = `SELECT pg_current_snapshot()::text, c.xid::text::bigint, c.payload FROM (
	SELECT xid, payload FROM changes WHERE xid >= greatest($1::text::xid8, pg_snapshot_xmax($2::text::pg_snapshot))
	UNION ALL SELECT xid, payload FROM changes
		WHERE xid = ANY (ARRAY(SELECT running FROM pg_snapshot_xip($2::text::pg_snapshot) running WHERE running >= $1::text::xid8))
	) c ORDER BY c.xid`

// bypass delivers the waiting changes early, each once. They have the sequence number of the feed's position, and are delivered
// again with their own when the horizon has passed them. A reader that resumes, on any replica, therefore skips nothing.
func (f *feed) bypass(ctx context.Context) error {
	snapshot := cmp.Or(f.stall.snapshot, emptySnapshot)
	found, err := f.pool.Query(ctx, selectCommitted, strconv.FormatInt(f.next, 10), snapshot)
	if err != nil {
		return err
	}
	var changes []store.Change
	err = eachRow(found, func(sc scan) (err error) {
		var xid int64
		var payload string
		if err = sc(&snapshot, &xid, &payload); err == nil {
			changes, err = appendChanges(changes, xid, payload)
		}
		return err
	})
	if err != nil {
		return err
	}
	for i, c := range changes {
		if c.Deleted && c.ID.IsScope() {
			f.stall.deletions = append(f.stall.deletions, c)
		}
		changes[i].Seq = seqBefore(f.next)
	}
	if f.stall.snapshot = snapshot; len(changes) > 0 {
		f.listen(changes)
	}
	if time.Since(f.stall.examined) > stallTimeout {
		f.stall.examined = time.Now()
		f.endAbandoned(ctx)
	}
	return nil
}

// endAbandoned ends the transactions of other replicas that wait for their client although PostgreSQL's own limit has not ended
// them: those that were lost in the middle of a request, and those of a release that sets no limit.
func (f *feed) endAbandoned(ctx context.Context) {
	// If this fails, a later read of the stalled feed retries.
	_, _ = f.pool.Exec(ctx, `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE datname = current_database() AND usename = current_user AND application_name = 'radial' AND backend_xid IS NOT NULL
			AND wait_event_type = 'Client' AND query_start < clock_timestamp() - make_interval(secs => $1)`, abandonAfter(f.lease).Seconds())
}
