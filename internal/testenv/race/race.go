// Package race lets tests take account of the race detector.
package race

import (
	"runtime/debug"
	"slices"
	"testing"
)

// SkipMemoryTest skips a test that measures memory if the race detector is on. The detector has shadow memory, and makes
// pools drop their items.
func SkipMemoryTest(tb testing.TB) {
	tb.Helper()
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		tb.Skip("the race detector distorts the use of memory")
	}
}
