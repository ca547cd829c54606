package clustertest

import (
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/testenv/tier"
)

// Dedicated starts n unrelated clusters for one test, and removes them when it finishes. The second runs the same
// Kubernetes release as [Older].
func Dedicated(tb testing.TB, n int) []*Cluster {
	tb.Helper()
	if tier.RequireIntegration(tb, "a cluster"); n > 1 {
		tier.RequireSlow(tb, "several clusters")
	}
	clusters, remove, err := startAll(n, func(i int) (*Cluster, error) {
		switch i { // Copies of a template have the same UIDs, so only one cluster may use each.
		case 0:
			return start(firstTemplate)
		case 1:
			return start(noTemplate, olderFlags()...)
		case 2:
			return start(secondTemplate)
		}
		return start(noTemplate)
	})
	if err != nil {
		tb.Fatalf("start devcluster: %v", err)
	}
	tb.Cleanup(remove)
	return clusters
}

// Unique starts a cluster whose UIDs no other has, and removes it when the test finishes or when remove is called.
func Unique(tb testing.TB) (_ *Cluster, remove func()) {
	tb.Helper()
	tier.RequireSlow(tb, "several clusters")
	clusters, remove, err := startAll(1, func(int) (*Cluster, error) { return start(noTemplate) })
	if err != nil {
		tb.Fatalf("start devcluster: %v", err)
	}
	remove = sync.OnceFunc(remove)
	tb.Cleanup(remove)
	return clusters[0], remove
}
