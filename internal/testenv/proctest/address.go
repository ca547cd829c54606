package proctest

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/platform/process"
)

// FreePort returns a loopback port for a server that cannot choose one itself. See [process.FreePort].
func FreePort(tb testing.TB) int {
	tb.Helper()
	port, err := process.FreePort()
	if err != nil {
		tb.Fatal(err)
	}
	return port
}

// FreeAddress returns the address of a [FreePort].
func FreeAddress(tb testing.TB) string {
	tb.Helper()
	return fmt.Sprint("127.0.0.1:", FreePort(tb))
}
