//go:build integration

package promises

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
)

// lanes is the number of histories that run at once.
const lanes = 4

// inLanes calls a function with 0, 1, 2 and so on, several at once, for as long as a condition holds.
func inLanes(more func(i int) bool, f func(i int)) {
	var next atomic.Int64
	var running sync.WaitGroup
	for range lanes {
		running.Go(func() {
			for i := int(next.Add(1)) - 1; more(i); i = int(next.Add(1)) - 1 {
				f(i)
			}
		})
	}
	running.Wait()
}

// The sample leaves out Terraform, which the gate does not install, and the steps whose outcome depends on a race.
var (
	sample      = Profile{Steps: 5, Without: []string{"terraform", "kill", "cascade", "mode", "broken", "move"}}
	sampleSeeds = []uint64{1, 2, 3, 4}
)

func TestSampleOfHistoriesKeepsThePromises(t *testing.T) {
	s := Start(t, Options{})
	inLanes(func(i int) bool { return i < len(sampleSeeds) }, func(i int) {
		s.Check(t, fmt.Sprint("the sample's seed ", sampleSeeds[i]), Generate(sampleSeeds[i], sample), false)
	})
	s.LogCounts(t)
	if s.Counts()["approvals of a plan of the kind Stack"] == 0 {
		t.Error("no history has approved the plan of a stack: choose other seeds")
	}
}
