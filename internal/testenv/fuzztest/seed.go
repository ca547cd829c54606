package fuzztest

import (
	"flag"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

// defaultSeed is fixed, so that the same code gives the same verdict. The nightly workflow sets other seeds.
const defaultSeed = 1

// seed returns RADIAL_SEED or the default, and logs it if the test fails.
func seed(tb testing.TB) uint64 {
	tb.Helper()
	n := uint64(defaultSeed)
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
	return n
}

// Rand returns a generator that gives the same numbers in every run, unless RADIAL_SEED selects others.
func Rand(tb testing.TB) *rand.Rand {
	tb.Helper()
	return rand.New(rand.NewPCG(seed(tb), 0))
}

var seedRapid sync.Once

// Check is [rapid.Check] with the seed of [Rand]. The flag -rapid.seed overrides that.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	n := seed(t) + 1 // For the seed 0, rapid would choose a random one.
	seedRapid.Do(func() {
		if f := flag.Lookup("rapid.seed"); f.Value.String() == "0" {
			_ = f.Value.Set(strconv.FormatUint(n, 10)) // It accepts every number.
		}
	})
	rapid.Check(t, property)
}
