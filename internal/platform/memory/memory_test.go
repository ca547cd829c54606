package memory

import (
	"context"
	"runtime"
	"slices"
	"testing"
)

func TestMemoryIsReleasedOnceAfterWork(t *testing.T) {
	const busy, probe = 10 << 20, 300 << 10
	for name, tc := range map[string]struct {
		allocations []uint64
		want        []int // the intervals that end with a release
	}{
		"never under load":        {[]uint64{busy, busy, idleBytes + 1, busy}, nil},
		"once after each burst":   {[]uint64{busy, 0, 0, busy, busy, probe, 0}, []int{1, 5}},
		"when probes have summed": {[]uint64{probe, probe, probe, probe, probe}, []int{3}},
	} {
		var tr tracker
		var total uint64
		var got []int
		for i, bytes := range tc.allocations {
			if total += bytes; tr.due(total) {
				got = append(got, i)
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: released after the intervals %v, want %v", name, got, tc.want)
		}
	}
}

func TestGarbageOfTheStartIsReleased(t *testing.T) {
	const size = 32 << 20
	before := allocated()
	runtime.KeepAlive(slices.Repeat([]byte{1}, size))
	if got := allocated() - before; got < size {
		t.Errorf("counted %d allocated bytes, want at least %d", got, size)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	ReleaseWhenIdle(ctx)
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	if retained := stats.HeapSys - stats.HeapReleased; retained > size/2 {
		t.Errorf("the heap retains %d bytes, want the %d bytes of garbage returned", retained, size)
	}
}
