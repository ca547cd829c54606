// Package memory returns the unused memory of an idle process to the system, and limits the growth of the heap.
//
// The Go runtime retains room for the heap to grow, and collects garbage only every two minutes when nothing is
// allocated. A busy process needs that room, but an idle one does not.
package memory

import (
	"context"
	"runtime/debug"
	"time"
)

const (
	// interval is the period over which a process must be idle.
	interval = 5 * time.Second
	// idleBytes is the most that an idle process allocates in one interval, for probes, leases and heartbeats.
	idleBytes = 512 << 10
	// garbageBytes is the least that must have been allocated since the last release to justify another.
	garbageBytes = 1 << 20
)

// ReleaseWhenIdle releases the memory that the start of the process has left, and then the memory of each period of
// work once it has ended. It returns when ctx is done.
func ReleaseWhenIdle(ctx context.Context) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	release()
	var t tracker
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if t.due(allocated()) {
			release()
		}
	}
}

func release() {
	debug.FreeOSMemory()
	debug.FreeOSMemory() // A sync.Pool keeps its buffers through one collection.
}

// allocated returns the bytes that the process has allocated since it started.
func allocated() uint64 { return readMetric("/gc/heap/allocs:bytes") }

// tracker holds the allocated bytes at the end of the previous interval and at the last release.
type tracker struct{ previous, released uint64 }

// due takes the allocated bytes at the end of an interval and reports whether to release memory.
func (t *tracker) due(total uint64) bool {
	idle := total-t.previous <= idleBytes
	t.previous = total
	if !idle || total-t.released < garbageBytes {
		return false
	}
	t.released = total
	return true
}
