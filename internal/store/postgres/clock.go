package postgres

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// clockSyncInterval is how often the database's clock is read.
const clockSyncInterval = 5 * time.Second

// databaseClock follows the clock of the database server. Between readings it
// advances by the monotonic clock, so setting this machine's time does not move it.
type databaseClock struct {
	started time.Time
	// origin is the database's time at started, in nanoseconds since 1970.
	origin atomic.Int64
	// synced is the time of the last reading.
	synced time.Time
}

func newDatabaseClock() *databaseClock {
	c := &databaseClock{started: time.Now()}
	c.origin.Store(c.started.UnixNano())
	return c
}

func (c *databaseClock) now() time.Time {
	return time.Unix(0, c.origin.Load()).Add(time.Since(c.started))
}

// sync reads the database's clock if a reading is due. It corrects only the offset that the round trip cannot
// explain, so a slow response does no harm. Calls must not overlap.
func (c *databaseClock) sync(ctx context.Context, pool *pgxpool.Pool) error {
	if time.Since(c.synced) < clockSyncInterval {
		return nil
	}
	var read time.Time
	before := c.now()
	if err := pool.QueryRow(ctx, `SELECT clock_timestamp()`).Scan(&read); err != nil {
		return err
	}
	c.origin.Add(int64(min(read.Sub(before), 0) + max(read.Sub(c.now()), 0)))
	c.synced = time.Now()
	return nil
}

// Now returns the database's current time without a round trip.
func (s *Store) Now() time.Time { return s.clock() }
