package memory

import (
	"runtime"
	"runtime/debug"
	"testing"
)

func TestOnlyALargeHeapIsCollectedSooner(t *testing.T) {
	t.Setenv("GOGC", "")
	debug.SetGCPercent(defaultPercent)
	LimitGrowth()
	collectUntil := func(percent uint64) {
		t.Helper()
		for range 1000 {
			if runtime.GC(); readMetric("/gc/gogc:percent") == percent {
				return
			}
		}
		t.Fatalf("the heap may grow by %d percent, want %d", readMetric("/gc/gogc:percent"), percent)
	}
	large := make([]byte, 2*largeHeapBytes)
	collectUntil(largeHeapPercent)
	runtime.KeepAlive(large)
	collectUntil(defaultPercent)
}
