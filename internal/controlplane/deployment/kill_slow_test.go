//go:build integration && slow

package deployment_test

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// killPoint selects a write, and whether the server is killed before or after the cluster applies it.
type killPoint struct {
	n      int
	before bool
}

// killPoints returns a random sample of the kill points of a scenario, seeded by RADIAL_SEED or by a logged
// seed. With RADIAL_FAULT=all it returns all of them.
func killPoints(t *testing.T, writes, sample int) []killPoint {
	t.Helper()
	var all []killPoint
	for n := 1; n <= writes; n++ {
		all = append(all, killPoint{n, true}, killPoint{n, false})
	}
	if os.Getenv("RADIAL_FAULT") == "all" {
		return all
	}
	seed, err := strconv.ParseUint(os.Getenv("RADIAL_SEED"), 10, 64)
	if err != nil {
		seed = uint64(time.Now().UnixNano())
	}
	t.Logf("RADIAL_SEED=%d; RADIAL_FAULT=all kills at all %d points", seed, len(all))
	rand.New(rand.NewPCG(seed, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(sample, len(all))]
}
