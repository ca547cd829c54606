package rules

import (
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/store"
)

const (
	// spareTenants is the number of extra tenants to list, in case other processes lease the operations of the
	// first ones.
	spareTenants = 8
	// maxCursors limits the number of tenants whose last served group is remembered.
	maxCursors = 4096
)

// Share is the number and kind of operations to lease from one tenant in one round.
type Share struct {
	store.Quota
	Tenant string
	// After is the tenant's group that was served last.
	After string
	// More is set by [Backlog.Take] if the tenant may have more operations to lease.
	More bool
}

// Backlog gives access to the operations of a store that can be leased.
type Backlog interface {
	// Tenants lists up to limit tenants that have leasable operations, ordered by name. It starts after the
	// given tenant and wraps around.
	Tenants(after string, limit int) ([]string, error)
	// Take leases the shares in order, each round robin from the groups of its tenant.
	Take(shares []Share) ([]store.Leased, error)
}

// Scheduler serves tenants, and the groups of each tenant, round robin across all Lease calls of a process. The
// zero value is ready for concurrent use.
type Scheduler struct {
	mu     sync.Mutex
	tenant string
	groups map[string]string
}

// Lease leases operations from b within the limits of l. On error, it also returns the operations that earlier
// rounds leased.
func (s *Scheduler) Lease(l store.Lease, b Backlog) ([]store.Leased, error) {
	s.mu.Lock()
	after := s.tenant
	s.mu.Unlock()
	tenants, err := candidates(l, b, after)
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
		shares := s.divide(l, tenants[:min(left, len(tenants))], left, taken)
		leased, err := b.Take(shares)
		if err != nil {
			return out, err
		}
		out = append(out, leased...)
		s.advance(leased, taken)
		tenants = tenants[len(shares):]
		for _, share := range shares {
			if share.More {
				tenants = append(tenants, share.Tenant)
			}
		}
	}
}

// candidates lists the tenants whose turn is next. It skips the namespaces of full member clusters, which may be so many
// that they would hide all other tenants.
func candidates(l store.Lease, b Backlog, after string) ([]string, error) {
	limit := l.Max + len(l.Quotas) + spareTenants
	page, err := b.Tenants(after, limit)
	tenants := page
	add := func(name string) {
		if l.QuotaOf(name).Max > 0 && !slices.Contains(tenants, name) {
			tenants = append(tenants, name)
		}
	}
	for range l.FullMembers {
		if err != nil || len(page) < limit {
			break
		}
		if after = page[len(page)-1]; l.InFullMember(after) {
			cluster, _, _ := strings.Cut(after, "/")
			after = cluster + "0" // This character follows the slash.
			for name := range l.Quotas {
				if strings.HasPrefix(name, cluster+"/") {
					add(name)
				}
			}
		}
		page, err = b.Tenants(after, limit)
		for _, name := range page {
			add(name)
		}
	}
	return tenants, err
}

// divide splits n operations evenly among tenants, within their quotas.
func (s *Scheduler) divide(l store.Lease, tenants []string, n int, taken map[string]int) []Share {
	s.mu.Lock()
	defer s.mu.Unlock()
	shares := make([]Share, len(tenants))
	for i, name := range tenants {
		quota := l.QuotaOf(name)
		quota.Max = min(quota.Max-taken[name], (n-i-1)/len(tenants)+1)
		shares[i] = Share{Quota: quota, Tenant: name, After: s.groups[name]}
	}
	return shares
}

// advance moves the cursors past the leased operations and counts them in taken.
func (s *Scheduler) advance(leased []store.Leased, taken map[string]int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.groups == nil || len(s.groups) > maxCursors {
		s.groups = map[string]string{}
	}
	for i := range leased {
		op := &leased[i].Operation
		s.tenant, s.groups[op.Tenant] = op.Tenant, op.Group
		taken[op.Tenant]++
	}
}
