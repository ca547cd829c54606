package memory

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// A heap with more than largeHeapBytes of live objects may grow by largeHeapPercent before the next collection. A smaller
// one is collected often enough already, and has the runtime's default.
const (
	largeHeapBytes   = 20 << 20
	largeHeapPercent = 33
	defaultPercent   = 100
)

// LimitGrowth makes the runtime collect garbage sooner whenever the live heap is large, for the rest of the process. It
// does nothing if GOGC is set.
func LimitGrowth() {
	if os.Getenv("GOGC") == "" {
		adjustGrowth(defaultPercent)
	}
}

// adjustGrowth replaces the current percentage if it does not fit the live heap, and runs again after the next collection.
func adjustGrowth(current int) {
	percent := defaultPercent
	if readMetric("/gc/heap/live:bytes") > largeHeapBytes {
		percent = largeHeapPercent
	}
	if percent != current { // The call stops all goroutines for a moment.
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), adjustGrowth, percent) // The new object is unreachable at once.
}

func readMetric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
