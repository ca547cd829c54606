// Package tier says which tier of tests a test binary was built for, and keeps each test within its tier.
//
// A test without a build tag starts no cluster, no database and no built program. A test in a file with the tag
// integration may, and `make test-integration` runs it. A test that also has the tag slow may use everything that `make test-all`
// prepares.
package tier

import (
	"flag"
	"strconv"
	"testing"
)

// RequireIntegration fails a test that needs something, such as "a cluster", without having the tag integration.
func RequireIntegration(tb testing.TB, need string) {
	tb.Helper()
	if !Integration {
		tb.Fatalf("the test needs %s: move it to a file with //go:build integration", need)
	}
}

// RequireSlow fails a test that needs something, such as "a second cluster", without having the tag slow.
func RequireSlow(tb testing.TB, need string) {
	tb.Helper()
	if !Integration || !slow {
		tb.Fatalf("the test needs %s: move it to a file with //go:build integration && slow", need)
	}
}

// Parallel sets the default of -parallel to n, for packages whose tests spend most of their time waiting for
// the cluster, grace periods or processes. Call it from TestMain.
func Parallel(n int) {
	if !flag.Parsed() {
		flag.Parse()
	}
	isSet := false
	flag.Visit(func(f *flag.Flag) { isSet = isSet || f.Name == "test.parallel" })
	if isSet {
		return
	}
	if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
		panic("tier: " + err.Error()) // Only test binaries have the flag.
	}
}
