package clustertest

import (
	"os"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

// RealNode starts a cluster that runs containers, and removes it when the test finishes. A machine can run only one.
// The test is skipped unless RADIAL_REAL_NODE=1, because the node needs root and changes the machine while it runs.
func RealNode(tb testing.TB, flags ...string) *Cluster {
	tb.Helper()
	RequireRealNode(tb)
	c, err := start(noTemplate, append([]string{"--node", "real"}, flags...)...)
	if err != nil {
		tb.Fatalf("start devcluster with a real node: %v", err)
	}
	tb.Cleanup(func() {
		c.process.Terminate() // An orderly shutdown restores the machine.
		if err := c.remove(); err != nil {
			tb.Error(err)
		}
	})
	return c
}

// RequireRealNode skips the test unless it may start a real node.
func RequireRealNode(tb testing.TB) {
	tb.Helper()
	tier.RequireSlow(tb, "the real node")
	if os.Getenv("RADIAL_REAL_NODE") != "1" {
		tb.Skip("the real node needs root and changes the machine's network: run `make test-realnode` as root")
	}
	proctest.Program(tb, "realnode")
}
