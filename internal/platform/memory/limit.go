package memory

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/radial-project/radial/internal/runtime/task"
)

// ExitLimit is the exit status of a process that [Limit] has ended.
const ExitLimit = 3

// limitInterval is so short that a process can fill only a few megabytes beyond its limit.
const limitInterval = 2 * time.Millisecond

// Limit ends the process when it has more than limit bytes. It is for a process that does one tenant's work. The kernel's limits
// do not fit: Go reserves far more address space than it uses, and RLIMIT_DATA lets one mapping of any size pass.
func Limit(limit int64) {
	debug.SetGCPercent(300)
	debug.SetMemoryLimit(limit * 3 / 4)
	task.Essential(func() {
		samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
		for range time.Tick(limitInterval) {
			if metrics.Read(samples); samples[0].Value.Uint64()-samples[1].Value.Uint64() > uint64(limit) {
				os.Exit(ExitLimit)
			}
		}
	})
}
