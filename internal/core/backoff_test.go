package core

import (
	"math"
	"testing"
	"time"
)

func TestBackoffDoublesUpToItsMaximum(t *testing.T) {
	b := Backoff{Initial: time.Second, Max: 5 * time.Second}
	for retry, seconds := range map[int]time.Duration{-1: 1, 0: 1, 1: 2, 2: 4, 3: 5, 40: 5, 64: 5, math.MaxInt: 5} {
		if got, want := b.Delay(retry), seconds*time.Second; got != want {
			t.Errorf("Delay(%d) = %s, want %s", retry, got, want)
		}
	}
}
