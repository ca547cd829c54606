// Package share has the one rule by which tenants divide a limited capacity, such as workers, Terraform runs or the nodes
// of the topology. test/architecture lists every pool with the test of its greedy tenant.
//
// # The rule
//
//   - A tenant holds at most [Ratio] times as many units as stay free, and may always take a first one that is free.
//     Unlike a fixed fraction, this leaves capacity when several tenants take their maximum.
//   - A member cluster is limited like one tenant, and its namespaces divide its share by the same rule.
//   - The namespaces of the server's own cluster together leave a tenth to users and member clusters.
//   - Work without a tenant may come from anyone, so only the capacity limits it.
package share

import (
	"iter"
	"maps"

	"github.com/radial-project/radial/internal/core"
)

// Ratio is how many units a tenant may hold for each unit that stays free.
const Ratio = 3

// SizeFor returns the capacity of which a lone tenant may hold n units.
func SizeFor(n int) int { return (n*(Ratio+1) + Ratio - 1) / Ratio }

// Usage counts the units of a capacity that each tenant holds. Its user synchronizes the calls.
type Usage struct {
	name              string
	size, free, ratio int
	tenants, clusters map[string]int
}

// NewUsage returns a capacity that nobody uses. Its name is a plural for messages.
func NewUsage(name string, size int) *Usage {
	return &Usage{name: name, size: size, free: size, ratio: Ratio, tenants: map[string]int{}, clusters: map[string]int{}}
}

// WithRatio replaces [Ratio] for u, and returns u.
func (u *Usage) WithRatio(ratio int) *Usage {
	u.ratio = ratio
	return u
}

// Add counts n more units for a tenant. A negative n returns units.
func (u *Usage) Add(tenant string, n int) {
	u.free -= n
	count(u.tenants, tenant, n)
	if cluster := clusterOf(tenant); cluster != "" {
		count(u.clusters, cluster, n)
	}
}

func count(held map[string]int, key string, n int) {
	if held[key] += n; held[key] == 0 {
		delete(held, key)
	}
}

// Free returns the number of units that nobody holds.
func (u *Usage) Free() int { return u.free }

// Held returns the number of units that a tenant holds.
func (u *Usage) Held(tenant string) int { return u.tenants[tenant] }

// Tenants yields the tenants that hold units.
func (u *Usage) Tenants() iter.Seq[string] { return maps.Keys(u.tenants) }

// Left returns how many more units a tenant may take.
func (u *Usage) Left(tenant string) int {
	if tenant == "" {
		return max(u.free, 0)
	}
	held, available := u.tenants[tenant], u.available(tenant)
	return max(min(available, u.of(available, held)), 0)
}

// Share is like [Usage.Left] for a capacity that may be exceeded: a tenant without units may take one even if none is free.
func (u *Usage) Share(tenant string) int { return u.of(u.available(tenant), u.tenants[tenant]) }

// FirstShare returns the [Usage.Share] of a user who holds nothing.
func (u *Usage) FirstShare() int { return u.of(u.free, 0) }

// FullMembers returns the member clusters whose namespaces together hold their whole share.
func (u *Usage) FullMembers() (full []string) {
	for cluster, held := range u.clusters {
		if cluster != core.LocalCluster && u.of(u.free, held) == 0 {
			full = append(full, cluster)
		}
	}
	return full
}

// available returns the free units that the cluster of a tenant may take.
func (u *Usage) available(tenant string) int {
	switch cluster := clusterOf(tenant); {
	case cluster == "":
		return u.free
	case cluster != core.LocalCluster:
		return min(u.free, u.of(u.free, u.clusters[cluster]))
	case u.clusters[cluster] == u.tenants[tenant]: // The share of a lone namespace already leaves more than a tenth.
		return u.free
	default:
		return min(u.free, u.size-u.size/10-u.clusters[cluster])
	}
}

// of returns how many more units the holder of some may take from the free ones.
func (u *Usage) of(free, held int) int { return max((u.ratio*free-held)/(u.ratio+1), 1-held, 0) }
