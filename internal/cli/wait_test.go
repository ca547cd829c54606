package cli

import (
	"io"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/cli/cmdutil"
)

func TestWaitHasALimitUnlessTurnedOff(t *testing.T) {
	for flag, want := range map[string]time.Duration{"--output=table": 15 * time.Minute, "--timeout=1h": time.Hour, "--timeout=0": 0} {
		f, o := cmdutil.NewFactory(IOStreams{Err: io.Discard}, nil), &rootOptions{args: []string{"radial"}}
		root := rootCommand(f, o)
		root.SetArgs([]string{"wait", flag, "pod/web"})
		c, _ := root.ExecuteContextC(t.Context())
		if _, limited := c.Context().Deadline(); o.timeout != want || limited != (want > 0) {
			t.Errorf("%s: timeout = %s (deadline set: %t), want %s", flag, o.timeout, limited, want)
		}
		f.Close()
	}
}
