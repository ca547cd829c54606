package quota

import (
	"context"
	"log/slog"
	"maps"
	"math"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

const (
	// unlimited is the value that disables a limit.
	unlimited = 0
	// clusterFactor times the quota of a tenant is that of all namespaces of a member cluster.
	clusterFactor = 4
	// pageSize is the number of rows that one statement measures.
	pageSize = 500
	// cooldownFactor times the duration of a measurement is the minimum delay before the next, so that rejected
	// writes cannot keep the store busy.
	cooldownFactor = 9
	// A write starts a measurement if the last is older than maxAge and than
	// ageFactor times its duration.
	maxAge    = time.Minute
	ageFactor = 200
	// maxRefreshWait is how long a write waits for a measurement before it is
	// decided by the estimate.
	maxRefreshWait = 3 * time.Second
	// historyGrace is the minimum time for which a finished operation is retained, so that its client can read
	// the result.
	historyGrace = time.Minute
)

// meter estimates the bytes of each tenant: the last measurement of the store,
// plus every write of this process since then, as if none had replaced anything.
// It measures only after writes, so an idle server does nothing.
type meter struct {
	store store.Usage
	limit int64
	log   *slog.Logger
	now   func() time.Time
	wake  chan struct{}
	stop  func()
	// maxWait limits how long refresh waits.
	maxWait time.Duration

	mu sync.Mutex
	// reserved counts the writes in progress, which move to written when they finish.
	measured, written, reserved map[string]int64
	expires                     time.Time
	// next is closed at the end of the measurement that starts next.
	next chan struct{}
}

// startMeter returns a meter after waiting briefly for its first measurement.
func startMeter(ctx context.Context, s store.Usage, limit int64, log *slog.Logger, now func() time.Time) *meter {
	background, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running task.Group
	m := &meter{
		store: s, limit: limit, log: log, now: now, wake: make(chan struct{}, 1), stop: func() { cancel(); running.Wait() },
		written: map[string]int64{}, reserved: map[string]int64{}, next: make(chan struct{}), maxWait: maxRefreshWait,
	}
	if limit != unlimited {
		running.Supervise(background, m.run)
		m.refresh(ctx)
	}
	return m
}

// clusterAccount returns the key under which the bytes of all namespaces of a tenant's member cluster are counted too, or ""
// if it has none.
func clusterAccount(name string) string {
	if cluster := share.MemberOf(name); cluster != "" {
		return "cluster " + cluster
	}
	return ""
}

// count changes the bytes of a tenant and of its member cluster.
func count(sizes map[string]int64, name string, size int64) {
	for _, account := range [...]string{name, clusterAccount(name)} {
		if account == "" {
			return
		}
		if sizes[account] += size; sizes[account] == 0 {
			delete(sizes, account)
		}
	}
}

// fullest returns the account that limits a tenant, which is its own or that of its cluster, with its bytes and its quota.
func (m *meter) fullest(name string) (account string, used, quota int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.fullestLocked(name)
}

func (m *meter) fullestLocked(name string) (account string, used, quota int64) {
	used = m.measured[name] + m.written[name] + m.reserved[name]
	if cluster := clusterAccount(name); cluster != "" {
		if all := m.measured[cluster] + m.written[cluster] + m.reserved[cluster]; clusterFactor*m.limit-all < m.limit-used {
			return cluster, all, clusterFactor * m.limit
		}
	}
	return name, used, m.limit
}

// reserve counts a write that is about to start, unless the tenant would then exceed limit, or its cluster would exceed its
// own quota by more than limit exceeds that of a tenant. Call commit after a reserved write, even if it failed.
func (m *meter) reserve(name string, size, limit int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, used, quota := m.fullestLocked(name); limit != unlimited && used+size-quota > limit-m.limit {
		return false
	}
	count(m.reserved, name, size)
	return true
}

// commit turns a reservation into written bytes.
func (m *meter) commit(name string, size int64) {
	m.add(name, size)
	m.mu.Lock()
	defer m.mu.Unlock()
	count(m.reserved, name, -size)
}

// add counts a finished write.
func (m *meter) add(name string, size int64) {
	if m.limit == unlimited || size == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if count(m.written, name, size); max(m.written[name], m.written[clusterAccount(name)]) > m.limit/8 || m.now().After(m.expires) {
		m.requestMeasurement()
	}
}

// requestMeasurement triggers a measurement without waiting for it.
func (m *meter) requestMeasurement() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// refresh waits, for at most maxWait, for a measurement that starts after
// the call and therefore sees every deletion made before it.
func (m *meter) refresh(ctx context.Context) {
	m.mu.Lock()
	done := m.next
	m.mu.Unlock()
	m.requestMeasurement()
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(m.maxWait):
	}
}

func (m *meter) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
		}
		started := time.Now()
		err := m.update(ctx)
		cooldown := cooldownFactor * time.Since(started)
		if err != nil && ctx.Err() == nil {
			m.log.Warn("cannot measure the storage of tenants; quotas use the last measurement", "error", err.Error())
			cooldown = maxRefreshWait
		}
		_ = core.Sleep(ctx, cooldown)
	}
}

// update replaces the estimate with a measurement. Writes that finish in the meantime stay counted, because the
// measurement may have missed them.
func (m *meter) update(ctx context.Context) error {
	started := m.now()
	m.mu.Lock()
	seen, done := maps.Clone(m.written), m.next
	m.next, m.expires = make(chan struct{}), started.Add(maxAge)
	m.mu.Unlock()
	defer close(done)

	sizes, err := m.trimHistory(ctx)
	if err != nil {
		return err
	}
	if err := m.addResources(ctx, sizes); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.measured, m.expires = sizes, started.Add(max(maxAge, ageFactor*m.now().Sub(started)))
	for name, size := range seen {
		if m.written[name] -= size; m.written[name] == 0 {
			delete(m.written, name)
		}
	}
	return nil
}

// trimHistory deletes each tenant's oldest operations beyond a quarter of the
// quota and returns the bytes of the rest. Tenants cannot delete their history
// themselves, so without this it would lock them out.
func (m *meter) trimHistory(ctx context.Context) (map[string]int64, error) {
	sizes := map[string]int64{}
	recent := m.now().Add(-historyGrace)
	for before := int64(math.MaxInt64); ; {
		operations, err := m.store.OperationSizes(ctx, before, pageSize)
		if err != nil {
			return nil, err
		}
		var excess []string
		for _, op := range operations {
			before = op.Seq
			if op.Tenant == "" || op.Tenant == tenant.Anonymous {
				continue
			}
			needed := op.Ended.IsZero() || op.Ended.After(recent) || op.ParentLive
			if needed || sizes[op.Tenant]+op.Bytes <= m.limit/4 && sizes[clusterAccount(op.Tenant)]+op.Bytes <= clusterFactor*m.limit/4 {
				count(sizes, op.Tenant, op.Bytes)
			} else {
				excess = append(excess, op.ID)
			}
		}
		if err := m.store.DeleteOperations(ctx, excess); err != nil || len(operations) < pageSize {
			return sizes, err
		}
	}
}

// addResources adds the bytes of all resources to the sizes of their tenants.
func (m *meter) addResources(ctx context.Context, sizes map[string]int64) error {
	for after := ""; ; {
		resources, err := m.store.ResourceSizes(ctx, after, pageSize)
		for _, r := range resources {
			after = r.Key
			count(sizes, r.Tenant, r.Bytes)
		}
		if err != nil || len(resources) < pageSize {
			return err
		}
	}
}
