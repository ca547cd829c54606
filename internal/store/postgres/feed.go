package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

// The feed delivers the commits of all processes to every process.
//
// Changes are ordered by transaction id (xid). PostgreSQL assigns the id at the first write, but transactions
// commit in any order. A reader therefore consumes only changes below the horizon, which is the id of the
// oldest running transaction of this database; no new changes can appear there. Every process sees the same
// changes in the same order with the same sequence numbers, so a client can resume at another replica. Changes
// that wait for long are also delivered early; see stall.go.
//
// A NOTIFY signals that there are new changes. It is sent outside the transactions, because it would otherwise
// serialize their commits, and it covers all commits of a few milliseconds. It has no payload, so if it is
// lost, the next poll finds the rows.

const (
	channel = "radial_changes"
	// seqsPerXID is the number of [store.Change.Seq] values reserved for each transaction. A JSON number is
	// exact up to 2^53, which allows for 2^45 transactions. Further changes share the last value, and a stream
	// that resumes there receives them again.
	seqsPerXID = 256
	// notifyDelay is how long commits are collected for one notification.
	notifyDelay = 3 * time.Millisecond
	// minReadInterval is the minimum time between two reads of the feed.
	minReadInterval = time.Millisecond
	// changeRetention is how long a replica can be disconnected without needing a reset.
	changeRetention = 15 * time.Minute
	pruneInterval   = time.Minute
)

const insertChanges = `INSERT INTO changes (payload) VALUES ($1)`

// feedRow is the stored form of a change.
type feedRow struct {
	Kind      store.ChangeKind `json:"k,omitempty"`
	ID        core.ID          `json:"i"`
	Owner     string           `json:"n,omitempty"`
	Operation string           `json:"o,omitempty"`
	State     core.State       `json:"s,omitempty"`
	Deleted   bool             `json:"d,omitempty"`
	Work      bool             `json:"w,omitempty"`
}

func feedRows(cs []store.Change) []feedRow {
	out := make([]feedRow, len(cs))
	for i, c := range cs {
		out[i] = feedRow{c.Kind, c.ID, rows.EncodeOwner(c.Owner), c.Operation, c.State, c.Deleted, c.Work}
	}
	return out
}

// appendChanges decodes and numbers the changes of one transaction.
func appendChanges(to []store.Change, xid int64, payload string) ([]store.Change, error) {
	var cs []feedRow
	err := json.Unmarshal([]byte(payload), &cs)
	for i, c := range cs {
		to = append(to, store.Change{Kind: c.Kind, Seq: xid*seqsPerXID + int64(min(i, seqsPerXID-1)),
			ID: c.ID, Owner: rows.DecodeOwner(c.Owner), Operation: c.Operation, State: c.State, Deleted: c.Deleted, Work: c.Work})
	}
	return to, err
}

// feed reads the changes of all processes and passes them to one listener.
type feed struct {
	s            *Store
	pool         *pgxpool.Pool
	listen       store.Listener
	pollInterval time.Duration
	lease        time.Duration
	log          *slog.Logger // log may be nil.

	wake   chan struct{} // wake signals that there may be changes to read.
	notify chan struct{} // notify signals that this process has committed changes.
	cancel context.CancelFunc
	done   task.Group
	// ownPIDs is the set of backend processes that send this feed's notifications.
	ownPIDs sync.Map

	// next is the lowest unread transaction id, and horizon is the oldest transaction that was running at the
	// last read. Only readLoop uses them.
	next, horizon int64
	stall         stall
	serverStart   time.Time // serverStart identifies the server of the last read by the time at which it started.
}

func startFeed(ctx context.Context, s *Store, config *pgxpool.Config, o Options) (*feed, error) {
	feedConfig := config.Copy()
	// Notifications need not be durable, because polling makes up for lost ones.
	feedConfig.ConnConfig.RuntimeParams["synchronous_commit"] = "off"
	feedConfig.MaxConns = 2
	f := &feed{s: s, listen: o.Listener, pollInterval: o.PollInterval, lease: o.Lease, log: o.Log,
		wake: make(chan struct{}, 1), notify: make(chan struct{}, 1)}
	feedConfig.AfterConnect = func(_ context.Context, conn *pgx.Conn) error {
		f.ownPIDs.Store(conn.PgConn().PID(), true)
		return nil
	}
	feedConfig.BeforeClose = func(conn *pgx.Conn) { f.ownPIDs.Delete(conn.PgConn().PID()) }
	var err error
	if f.pool, err = pgxpool.NewWithConfig(ctx, feedConfig); err != nil {
		return nil, s.translateError("opened", err)
	}
	if err = s.databaseClock.sync(ctx, f.pool); err == nil {
		err = f.seekEnd(ctx)
	}
	if err != nil {
		f.pool.Close()
		return nil, s.translateError("read", err)
	}
	running, cancel := context.WithCancel(context.Background())
	f.cancel = cancel
	f.done.Essential(func() { f.readLoop(running) })
	f.done.Essential(func() { f.notifyLoop(running) })
	f.done.Essential(func() { f.listenLoop(running, config.ConnConfig) })
	return f, nil
}

// nextXID is a transaction id above that of every visible commit on this server.
const nextXID = `pg_snapshot_xmax(pg_current_snapshot())`

// discardForeign removes the transaction ids that were restored from another server's dump. They would collide
// with those that this server is going to assign.
const discardForeign = `WITH gone AS (DELETE FROM changes WHERE xid >= ` + nextXID + `)
	UPDATE feed SET pruned = 0 WHERE pruned >= ` + nextXID + `::text::bigint`

// seekEnd positions the reader after the last change, repairing a restored feed first.
func (f *feed) seekEnd(ctx context.Context) error {
	q := `WITH h AS (` + selectHorizon(inThisDatabase) + `) ` + feedPosition + `, pg_postmaster_start_time() FROM h`
	for {
		var horizon, unused, pruned, newest int64
		if err := f.pool.QueryRow(ctx, q, "0", nil).Scan(&horizon, &unused, &pruned, &newest, &f.serverStart); err != nil {
			return err
		}
		if max(newest, pruned) < unused {
			f.next, f.horizon, f.stall = resumePosition(horizon, newest, pruned), horizon, stall{}
			return nil
		}
		if _, err := f.pool.Exec(ctx, discardForeign); err != nil {
			return err
		}
	}
}

func (f *feed) stop() {
	f.cancel()
	f.done.Wait()
	f.pool.Close()
}

// notifyCommit signals that this process has committed changes. State changes of operations are frequent, and [Options.Hint] has already
// woken their waiters, so this process reads them only when it notifies the others.
func (f *feed) notifyCommit(changes []store.Change) {
	signal(f.notify)
	if f.s.hint == nil || slices.ContainsFunc(changes, func(c store.Change) bool { return c.Kind != store.ChangeState || c.Operation == "" }) {
		signal(f.wake)
	}
}

func signal(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// notifyLoop notifies the other processes and the reader of this one, coalescing the commits within notifyDelay.
func (f *feed) notifyLoop(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.notify:
		}
		if core.Sleep(ctx, notifyDelay) != nil {
			return
		}
		select { // This notification also covers the commits during the delay.
		case <-f.notify:
		default:
		}
		signal(f.wake)
		callCtx, cancel := context.WithTimeout(ctx, callTimeout)
		_, err := f.pool.Exec(callCtx, `NOTIFY `+channel)
		cancel()
		if err != nil && core.Sleep(ctx, f.pollInterval) != nil { // The other processes find the rows by polling.
			return
		}
	}
}

// listenLoop receives notifications on a dedicated connection and reconnects when it fails.
func (f *feed) listenLoop(ctx context.Context, config *pgx.ConnConfig) {
	for {
		f.receiveNotifications(ctx, config)
		if core.Sleep(ctx, f.pollInterval) != nil {
			return
		}
	}
}

// receiveNotifications returns when its connection fails or no longer leads to the primary.
func (f *feed) receiveNotifications(ctx context.Context, config *pgx.ConnConfig) {
	ctx, stop := f.s.primary.untilLost(ctx)
	defer stop()
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if _, err := conn.Exec(ctx, `LISTEN `+channel); err != nil {
		return
	}
	signal(f.wake) // Catch up on the changes from before this connection.
	for {
		notification, err := conn.WaitForNotification(ctx)
		if err != nil {
			return
		}
		if _, own := f.ownPIDs.Load(notification.PID); !own { // Local commits have already woken the reader.
			signal(f.wake)
		}
	}
}

// readLoop reads the feed whenever it is woken or the poll interval has passed.
func (f *feed) readLoop(ctx context.Context) {
	timer := time.NewTimer(f.pollInterval)
	defer timer.Stop()
	pruned := time.Now()
	backoff, retries := core.Backoff{Initial: minReadInterval, Max: f.pollInterval / 4}, 0
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		case <-timer.C:
		}
		more, err := f.deliver(ctx)
		if f.s.primary.lost.Swap(false) {
			f.reconnect()
		}
		delay := f.pollInterval
		if err == nil && more {
			// A running transaction is blocking newer changes. Poll again soon, because it sends no
			// notification unless it changed this store.
			delay = backoff.Delay(retries)
			retries++
		} else {
			retries = 0
		}
		timer.Reset(delay)
		if err == nil && time.Since(pruned) > pruneInterval {
			pruned = time.Now()
			f.prune(ctx)
		}
		if core.Sleep(ctx, minReadInterval) != nil {
			return
		}
	}
}

// newestChange selects the highest transaction id in the feed. This form is one index lookup rather than a scan
// of all changes.
const newestChange = `coalesce((SELECT late.xid::text::bigint FROM changes late ORDER BY late.xid DESC LIMIT 1), 0)`

// selectHorizon returns a query for the id of the oldest running transaction from $1 on that meets a condition. Every transaction
// counts on a standby, whose snapshots do not list them, and on a server that has not started at $2, which may reuse ids below $1.
// A null $2 stands for any start.
func selectHorizon(condition string) string {
	return `SELECT CASE WHEN pg_is_in_recovery() OR pg_postmaster_start_time() <> $2 THEN pg_snapshot_xmin(s) ELSE coalesce((
		SELECT running FROM pg_snapshot_xip(s) running WHERE running >= $1::text::xid8 AND ` + condition + `
		ORDER BY running LIMIT 1), pg_snapshot_xmax(s)) END AS xmin FROM pg_current_snapshot() s`
}

// inThisDatabase is the condition that leaves out the transactions of the server's other databases, which share the ids. It
// copies the state of every session, so it is used only while changes wait.
const inThisDatabase = `running::xid NOT IN (
	SELECT backend_xid FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND datname <> current_database()
	UNION ALL SELECT transaction FROM pg_prepared_xacts WHERE database <> current_database())`

// feedPosition selects the horizon h, nextXID, the highest pruned id and newestChange.
const feedPosition = `SELECT h.xmin::text::bigint, ` + nextXID + `::text::bigint, (SELECT pruned FROM feed), ` + newestChange

// selectChanges returns a query for the changes from $1 up to the horizon, with at least one row. Every row starts with
// feedPosition, the start of the server and whether it is read-only.
func selectChanges(condition string) string {
	return `WITH h AS MATERIALIZED (` + selectHorizon(condition) + `) ` + feedPosition + `,
		pg_postmaster_start_time(), ` + isReadOnly + `, c.xid::text::bigint, c.payload
	FROM h LEFT JOIN changes c ON c.xid >= $1::text::xid8 AND c.xid < h.xmin ORDER BY c.xid`
}

var selectNewChanges, selectWaitingChanges = selectChanges(`true`), selectChanges(inThisDatabase)

// resumePosition returns where to continue after reading all changes below the horizon. The horizon itself is
// not safe: after a crash, PostgreSQL reuses the ids of transactions that never reached the disk, such as those
// of notifications.
func resumePosition(horizon, newest, pruned int64) int64 { return min(horizon, max(newest, pruned)+1) }

// reading is the result of one read of the feed.
type reading struct {
	horizon, unused, pruned, newest int64
	serverStart                     time.Time
	readOnly                        bool
	changes                         []store.Change
}

func (f *feed) read(ctx context.Context) (r reading, err error) {
	q := selectNewChanges
	if !f.stall.since.IsZero() {
		q = selectWaitingChanges
	}
	found, err := f.pool.Query(ctx, q, strconv.FormatInt(f.next, 10), f.serverStart)
	if err != nil {
		return r, err
	}
	err = eachRow(found, func(sc scan) error {
		var xid *int64
		var payload *string
		if err := sc(&r.horizon, &r.unused, &r.pruned, &r.newest, &r.serverStart, &r.readOnly, &xid, &payload); err != nil || xid == nil {
			return err
		}
		r.changes, err = appendChanges(r.changes, *xid, *payload)
		return err
	})
	return r, err
}

// deliver passes new changes to the listener. It reports whether more changes are waiting at or above the
// horizon.
func (f *feed) deliver(ctx context.Context) (more bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := f.s.databaseClock.sync(ctx, f.pool); err != nil {
		return false, err
	}
	r, err := f.read(ctx)
	if err != nil {
		return false, err
	}
	if r.readOnly {
		f.s.primary.lost.Store(true)
	}
	if max(r.newest, r.pruned) >= r.unused { // A dump was restored while this process ran.
		if err = f.seekEnd(ctx); err == nil {
			f.listen([]store.Change{f.reset(f.horizon)})
		}
		return false, err
	}
	switch {
	case r.horizon < f.next: // The address now points to a different server.
		r.changes = []store.Change{f.reset(r.horizon)}
	case r.pruned >= f.next: // Unread changes were pruned.
		r.changes = append([]store.Change{f.reset(r.horizon)}, r.changes...)
	case !r.serverStart.Equal(f.serverStart): // A failover may have lost the last commits, and reused their ids.
		r.changes = append([]store.Change{f.reset(f.next)}, r.changes...)
	}
	if len(r.changes) > 0 {
		if r.changes[0].Kind == store.ChangeReset {
			f.stall = stall{} // It may describe the ids of another server.
		}
		f.listen(f.stall.withDeletions(r.changes, r.horizon))
	}
	f.next, f.horizon, f.serverStart = resumePosition(r.horizon, r.newest, r.pruned), r.horizon, r.serverStart
	if f.stall.observe(r.horizon, r.newest, time.Now()) {
		err = f.bypass(ctx)
	}
	return r.newest >= r.horizon, err
}

// reconnect replaces all connections of the store, because some lead to a read-only server.
func (f *feed) reconnect() {
	f.pool.Reset()
	f.s.pool.Reset()
	f.s.primary.interrupt(f.s.outage("the store is being connected again to find the primary", errors.New("a server is read-only")))
}

// reset returns a change that signals that changes below xid may have been missed.
func (f *feed) reset(xid int64) store.Change {
	return store.Change{Kind: store.ChangeReset, Seq: seqBefore(xid)}
}

// seqBefore returns the sequence number from which a reader resumes with the changes of a transaction.
func seqBefore(xid int64) int64 { return xid*seqsPerXID - 1 }

// prune deletes the delivered changes that are older than changeRetention. It is cheap enough for all replicas to run it concurrently.
func (f *feed) prune(ctx context.Context) {
	callCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	_, err := f.pool.Exec(callCtx, `WITH gone AS (DELETE FROM changes WHERE at < now() - make_interval(secs => $1)
			AND xid < $2::text::xid8 RETURNING xid::text::bigint AS xid)
		UPDATE feed SET pruned = greatest(pruned, (SELECT max(xid) FROM gone)) WHERE EXISTS (SELECT 1 FROM gone)`,
		changeRetention.Seconds(), strconv.FormatInt(f.next, 10))
	if err != nil && ctx.Err() == nil && f.log != nil {
		f.log.Warn("cannot prune the change feed; will retry", "error", err.Error())
	}
}
