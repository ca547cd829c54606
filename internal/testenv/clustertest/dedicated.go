package clustertest

import (
	"errors"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/testenv/tier"
)

// Dedicated starts n unrelated clusters for one test, and removes them when it finishes. The second runs the same
// Kubernetes release as [Older].
func Dedicated(tb testing.TB, n int) []*Cluster {
	tb.Helper()
	tier.RequireSlow(tb, "several clusters")
	clusters, errs := make([]*Cluster, n), make([]error, n)
	var starting sync.WaitGroup
	for i := range n {
		starting.Go(func() {
			var flags []string
			template := noTemplate // Copies of a template have the same UIDs, so only one cluster may use each.
			switch i {
			case 0:
				template = firstTemplate
			case 1:
				flags = olderFlags()
			case 2:
				template = secondTemplate
			}
			if clusters[i], errs[i] = start(template, flags...); errs[i] == nil {
				tb.Cleanup(func() { _ = clusters[i].remove() })
			}
		})
	}
	starting.Wait()
	if err := errors.Join(errs...); err != nil {
		tb.Fatalf("start devcluster: %v", err)
	}
	return clusters
}
