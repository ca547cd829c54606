// Package fuzztest provides the checks that all fuzz targets share, and the seed of random tests.
package fuzztest

import (
	"runtime"
	"testing"
)

// A call may allocate a fixed amount, for caches and tables that are built once, plus an amount per input byte.
// A parser that allocates without limit for a small input would allow a denial of service.
const (
	baseAllowance    = 32 << 20
	allowancePerByte = 16 << 10
)

// LimitAllocations runs f, which processes an input of the given size, and fails the test if it allocates too much for
// that size. A fuzz worker runs one input at a time, so all allocations during the call are attributed to f.
func LimitAllocations(tb testing.TB, bytes int, f func()) {
	tb.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	if allocated, limit := after.TotalAlloc-before.TotalAlloc, uint64(baseAllowance+bytes*allowancePerByte); allocated > limit {
		tb.Errorf("an input of %d bytes allocated %d bytes, want at most %d", bytes, allocated, limit)
	}
}
