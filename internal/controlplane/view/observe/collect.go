package observe

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/store"
)

// scrapeTimeout limits the store queries of a scrape, and scrapeCacheTTL is how long their results are reused.
const (
	scrapeTimeout  = 2 * time.Second
	scrapeCacheTTL = time.Second
	// rolesCacheTTL is longer, because the count reads every identity, and its alert waits for ten minutes anyway.
	rolesCacheTTL = 2 * time.Minute
)

var (
	liveOperationsDesc = prometheus.NewDesc("radial_operations_live",
		"Unfinished operations, by what they wait for: worker (queued), end (leased) or others (parked).", []string{"waiting_for"}, nil)
	oldestWaitingDesc = prometheus.NewDesc("radial_operations_oldest_waiting_seconds",
		"Age of the oldest operation that is waiting for a worker, or 0 if there is none.", nil, nil)
	keysetVersionsDesc = prometheus.NewDesc("radial_keyset_versions", "Versions of the data keyset, by state.", []string{"state"}, nil)
	primaryCreatedDesc = prometheus.NewDesc("radial_keyset_primary_created_seconds",
		"Creation time of the primary data keyset version, in seconds since the Unix epoch.", nil, nil)
	excessRolesDesc = prometheus.NewDesc("radial_roles_awaiting_withdrawal",
		"Roles that no workload holds any more, and that the recipe for identities has not yet removed.", nil, nil)
	storeUpDesc = prometheus.NewDesc("radial_store_up", "1 when Radial's database can be read and written, else 0.", nil, nil)
)

// NewCollector returns a collector of the store's queue and keyset metrics. It queries the store on scrape, at
// most once per second. If s is a [Store], it also checks that s is writable.
func NewCollector(s store.Store) prometheus.Collector {
	return &collector{s: s, now: store.ClockOf(s)}
}

type collector struct {
	s   store.Store
	now func() time.Time

	mu           sync.Mutex
	lastQuery    time.Time
	counts       store.Counts
	keys         []store.Keyset
	excessRoles  int
	rolesCounted time.Time
	err          error
	// readOnly is true if the store serves reads but rejects writes.
	readOnly bool
}

// Describe implements [prometheus.Collector].
func (c *collector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		liveOperationsDesc, oldestWaitingDesc, keysetVersionsDesc, primaryCreatedDesc, excessRolesDesc, storeUpDesc,
	} {
		ch <- d
	}
}

// Collect implements [prometheus.Collector].
func (c *collector) Collect(ch chan<- prometheus.Metric) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	if now.Sub(c.lastQuery).Abs() >= scrapeCacheTTL {
		ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
		defer cancel()
		if c.counts, c.err = c.s.Counts(ctx, now); c.err == nil {
			c.keys, c.err = c.s.Versions(ctx)
		}
		if c.err == nil && now.Sub(c.rolesCounted).Abs() >= rolesCacheTTL {
			if c.excessRoles, c.err = countExcessRoles(ctx, c.s); c.err == nil {
				c.rolesCounted = now
			}
		}
		if measured, ok := c.s.(*Store); ok && c.err == nil {
			c.readOnly = measured.Writable(ctx) != nil
		}
		c.lastQuery = now
	}
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	if c.err != nil {
		gauge(storeUpDesc, 0)
		return
	}
	if c.readOnly {
		gauge(storeUpDesc, 0)
	} else {
		gauge(storeUpDesc, 1)
	}
	gauge(liveOperationsDesc, float64(c.counts.Waiting), "worker")
	gauge(liveOperationsDesc, float64(c.counts.Leased), "end")
	gauge(liveOperationsDesc, float64(c.counts.Parked), "others")
	gauge(excessRolesDesc, float64(c.excessRoles))
	oldest := 0.0
	if !c.counts.Oldest.IsZero() {
		oldest = max(now.Sub(c.counts.Oldest), 0).Seconds()
	}
	gauge(oldestWaitingDesc, oldest)
	states := map[store.KeysetState]int{store.KeysetAdded: 0, store.KeysetPrimary: 0, store.KeysetRetired: 0, store.KeysetDisabled: 0}
	for _, k := range c.keys {
		states[k.State]++
		if k.State == store.KeysetPrimary && !k.Created.IsZero() {
			gauge(primaryCreatedDesc, float64(k.Created.Unix()))
		}
	}
	for s, n := range states {
		gauge(keysetVersionsDesc, float64(n), string(s))
	}
}

func countExcessRoles(ctx context.Context, s store.Reader) (n int, _ error) {
	page, err := s.List(ctx, store.Query{Type: identity.Type})
	for _, r := range page.Resources {
		ledger, _ := grant.LedgerOf(r) // The resource's operations report an unreadable status.
		n += len(ledger.Excess())
	}
	return n, err
}
