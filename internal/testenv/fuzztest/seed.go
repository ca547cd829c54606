package fuzztest

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// Rand returns a generator seeded from RADIAL_SEED or the clock. It logs the seed if the test fails.
func Rand(tb testing.TB) *rand.Rand {
	tb.Helper()
	n := uint64(time.Now().UnixNano())
	if text := os.Getenv("RADIAL_SEED"); text != "" {
		var err error
		if n, err = strconv.ParseUint(text, 10, 64); err != nil {
			tb.Fatalf("RADIAL_SEED: %v", err)
		}
	}
	tb.Cleanup(func() {
		if tb.Failed() {
			tb.Logf("RADIAL_SEED=%d", n)
		}
	})
	return rand.New(rand.NewPCG(n, 0))
}
