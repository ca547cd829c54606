package postgres

import (
	"testing"
	"time"
)

func TestFeedIsStalledWhenOneCommitHasWaitedLong(t *testing.T) {
	// The reads of a case are two thirds of stallTimeout apart. Each has the horizon and the newest commit.
	for name, c := range map[string]struct {
		reads            [][2]int64
		waiting, stalled bool
	}{
		"nothing waits":                      {[][2]int64{{10, 9}, {10, 9}, {10, 9}}, false, false},
		"the first read that finds a commit": {[][2]int64{{10, 9}, {12, 20}}, true, false},
		"one open transaction":               {[][2]int64{{10, 20}, {10, 20}, {10, 21}}, true, true},
		"overlapping long transactions":      {[][2]int64{{10, 20}, {11, 21}, {12, 22}}, true, true},
		"short transactions under load":      {[][2]int64{{10, 20}, {21, 30}, {31, 40}}, true, false},
		"the transaction has ended":          {[][2]int64{{10, 20}, {10, 20}, {10, 20}, {21, 20}}, false, false},
	} {
		var s stall
		now, stalled := time.Now(), false
		for _, read := range c.reads {
			now = now.Add(stallTimeout * 2 / 3)
			stalled = s.observe(read[0], read[1], now)
		}
		if waiting := !s.since.IsZero(); waiting != c.waiting || stalled != c.stalled {
			t.Errorf("%s: got waiting %t and stalled %t, want %t and %t", name, waiting, stalled, c.waiting, c.stalled)
		}
	}
}
