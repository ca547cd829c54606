//go:build integration

package promises

import (
	"slices"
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

// The sample has one short history for each way in. It leaves out Terraform, which the gate does not install, and the steps
// whose course depends on a race. In the history of a stack, every change needs approval.
func TestSampleOfHistoriesKeepsThePromises(t *testing.T) {
	s := Start(t, Options{})
	inLanes(func(i int) bool { return i < len(ways) }, func(i int) {
		others := slices.Delete(wayNames(), i, i+1)
		profile := Profile{Steps: 3, Calm: true, Without: append(others, "terraform", "kill", "cascade", "mode", "broken", "move", "undelete")}
		if ways[i].name == "stack" {
			profile.First = History{{Verb: "approval", Site: "a", Arg: "All"}}
		}
		s.Check(t, "the history of the way "+ways[i].name, Generate(uint64(i), profile), false)
	})
	s.LogCounts(t)
	if s.Counts()["requests by stack that were approved"] == 0 {
		t.Error("no stack was applied after an approval")
	}
}
