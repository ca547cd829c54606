package topology

import (
	"testing"
	"time"
)

func TestPacerSkipsOnlyTheFirstPausesAfterAQuietTime(t *testing.T) {
	var p pacer
	now := time.Unix(1000, 0)
	for range 2 {
		for round := range 20 {
			delay, want := max(p.delay(now, maxReadPause), 0), maxReadPause
			if round < int(maxCredit/maxReadPause) {
				want = 0
			}
			if now = now.Add(delay); delay != want {
				t.Fatalf("the pause after round %d is %s, want %s", round, delay, want)
			}
		}
		now = now.Add(time.Hour)
	}
}
