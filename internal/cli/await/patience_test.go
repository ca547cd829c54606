package await

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAStateThatLastsIsActedOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p patience
		acted := make(chan string, 4)
		for _, state := range []string{"outdated", "provisioning", "refused", "refused"} {
			p.observe(state, 3*time.Second, func() { acted <- state })
			time.Sleep(2 * time.Second) // The clock of the bubble is simulated.
		}
		p.observe("", 0, nil)
		time.Sleep(time.Minute)
		var got []string
		for len(acted) > 0 {
			got = append(got, <-acted)
		}
		if !slices.Equal(got, []string{"refused"}) {
			t.Errorf("got %q, want only the state that was observed twice", got)
		}
	})
}
