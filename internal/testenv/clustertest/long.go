package clustertest

import (
	"flag"
	"os"
	"testing"
)

// Long skips a slow test in a plain `go test ./...`, which should take only a few minutes. An example is a test
// that waits for the garbage collector, which discovers new kinds every 30 seconds. The test still runs under
// `make test` (RADIAL_REQUIRE_TOOLS=1) and whenever -run is set.
func Long(tb testing.TB) {
	tb.Helper()
	if !LongTestsEnabled() {
		tb.Skip("skipping a long test; run it with make test, -run or RADIAL_REQUIRE_TOOLS=1")
	}
}

// LongTestsEnabled reports whether this run includes the tests that call [Long].
func LongTestsEnabled() bool {
	if os.Getenv("RADIAL_REQUIRE_TOOLS") == "1" {
		return true
	}
	if !flag.Parsed() { // TestMain may call this before m.Run parses the flags.
		flag.Parse()
	}
	run := flag.Lookup("test.run")
	return run != nil && run.Value.String() != ""
}
