package rules

import (
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/store"
)

const (
	// spareTenants is how many tenants are listed beyond those that a lease can
	// serve, in case other processes take their work first.
	spareTenants = 8
	// maxCursors bounds the tenants whose last served group is remembered.
	maxCursors = 4096
)

// Portion is what one round of a lease takes from one tenant.
type Portion struct {
	store.Quota
	Tenant string
	// After is the tenant's group that was served last.
	After string
	// More is set by [Backlog.Take] if the tenant may have more to lease.
	More bool
}

// Backlog is the operations of a store that can be leased.
type Backlog interface {
	// Tenants lists up to limit tenants that have such operations, by name: first
	// those after the given one, then the others.
	Tenants(after string, limit int) ([]string, error)
	// Take leases the portions in order, each from its tenant's groups in turn.
	Take(portions []Portion) ([]store.Leased, error)
}

// Turns serves tenants, and the groups of each, round robin over all leases of a
// process. The zero value is ready for concurrent use.
type Turns struct {
	mu     sync.Mutex
	tenant string
	groups map[string]string
}

// Lease takes from b what l asks for. With an error it also returns what earlier
// rounds have leased.
func (t *Turns) Lease(l store.Lease, b Backlog) ([]store.Leased, error) {
	t.mu.Lock()
	after := t.tenant
	t.mu.Unlock()
	tenants, err := b.Tenants(after, l.Max+len(l.Quotas)+spareTenants)
	if err != nil {
		return nil, err
	}
	var out []store.Leased
	taken := map[string]int{}
	for {
		tenants = slices.DeleteFunc(tenants, func(name string) bool { return taken[name] >= l.QuotaOf(name).Max })
		left := l.Max - len(out)
		if left <= 0 || len(tenants) == 0 {
			return out, nil
		}
		portions := t.divide(l, tenants[:min(left, len(tenants))], left, taken)
		leased, err := b.Take(portions)
		if err != nil {
			return out, err
		}
		out = append(out, leased...)
		t.advance(leased, taken)
		tenants = tenants[len(portions):]
		for _, p := range portions {
			if p.More {
				tenants = append(tenants, p.Tenant)
			}
		}
	}
}

// divide splits n operations evenly among tenants, within their quotas.
func (t *Turns) divide(l store.Lease, tenants []string, n int, taken map[string]int) []Portion {
	t.mu.Lock()
	defer t.mu.Unlock()
	portions := make([]Portion, len(tenants))
	for i, name := range tenants {
		quota := l.QuotaOf(name)
		quota.Max = min(quota.Max-taken[name], (n-i-1)/len(tenants)+1)
		portions[i] = Portion{Quota: quota, Tenant: name, After: t.groups[name]}
	}
	return portions
}

// advance moves the cursors past the leased operations and counts them in taken.
func (t *Turns) advance(leased []store.Leased, taken map[string]int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.groups == nil || len(t.groups) > maxCursors {
		t.groups = map[string]string{}
	}
	for i := range leased {
		op := &leased[i].Operation
		t.tenant, t.groups[op.Tenant] = op.Tenant, op.Group
		taken[op.Tenant]++
	}
}
