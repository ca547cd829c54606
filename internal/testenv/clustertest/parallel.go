package clustertest

import (
	"flag"
	"strconv"
)

// Parallel sets the default of -parallel to n, for packages whose tests spend most of their time waiting for
// the cluster, grace periods or processes. Call it from TestMain before [Main].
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
		panic("clustertest: " + err.Error()) // Only test binaries have the flag.
	}
}
