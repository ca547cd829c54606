package operator

import (
	"runtime"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// yieldingRegistry lets other goroutines run between the removal of a collector and its registration.
type yieldingRegistry struct{ prometheus.Registerer }

func (r yieldingRegistry) Unregister(c prometheus.Collector) bool {
	defer runtime.Gosched()
	return r.Registerer.Unregister(c)
}

func TestManagersThatStartTogetherRegisterTheirMetrics(t *testing.T) {
	t.Parallel()
	registry := yieldingRegistry{prometheus.NewRegistry()}
	var managers sync.WaitGroup
	for range 100 {
		managers.Go(func() {
			if err := replaceCollector(registry, collector{}); err != nil {
				t.Error(err)
			}
		})
	}
	managers.Wait()
}
