package cli

import (
	"io"
	"testing"
	"time"
)

func TestWaitHasALimitUnlessTurnedOff(t *testing.T) {
	for flag, want := range map[string]time.Duration{"--output=table": defaultWaitTimeout, "--timeout=1h": time.Hour, "--timeout=0": 0} {
		f, o := newFactory(IOStreams{Err: io.Discard}, nil), &rootOptions{args: []string{"radial"}}
		root := rootCommand(f, o)
		root.SetArgs([]string{"wait", flag, "nothing"})
		c, _ := root.ExecuteContextC(t.Context())
		if _, limited := c.Context().Deadline(); o.timeout != want || limited != (want > 0) {
			t.Errorf("%s: timeout = %s (deadline set: %t), want %s", flag, o.timeout, limited, want)
		}
		f.close()
	}
}
