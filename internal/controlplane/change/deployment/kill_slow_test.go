//go:build integration && slow

package deployment_test

import (
	"os"
	"testing"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// killPoint selects a write, and whether the server is killed before or after the cluster applies it.
type killPoint struct {
	n      int
	before bool
}

// killPoints returns a random sample of the kill points of a scenario. With RADIAL_FAULT=all it returns all of them.
func killPoints(t *testing.T, writes, sample int) []killPoint {
	t.Helper()
	var all []killPoint
	for n := 1; n <= writes; n++ {
		all = append(all, killPoint{n, true}, killPoint{n, false})
	}
	if os.Getenv("RADIAL_FAULT") == "all" {
		return all
	}
	t.Logf("RADIAL_FAULT=all kills at all %d points", len(all))
	fuzztest.Rand(t).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(sample, len(all))]
}
