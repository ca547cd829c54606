package cli

import (
	"io"
	"testing"
	"time"
)

func TestWaitHasALimitUnlessTurnedOff(t *testing.T) {
	for flag, want := range map[string]time.Duration{"--output=table": waitLimit, "--timeout=1h": time.Hour, "--timeout=0": 0} {
		s := &session{Surroundings: Surroundings{Args: []string{"radial"}, Err: io.Discard}, cancel: func() {}}
		root := s.root()
		root.SetArgs([]string{"wait", flag, "nothing"})
		c, _ := root.ExecuteContextC(t.Context())
		if _, limited := c.Context().Deadline(); s.timeout != want || limited != (want > 0) {
			t.Errorf("%s: the limit is %s (in force: %t), want %s", flag, s.timeout, limited, want)
		}
		s.cancel()
	}
}
