package architecture

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// unseeded matches the calls that choose other inputs in every run.
var unseeded = regexp.MustCompile(`\b(rapid\.Check|rand\.(N|IntN|Intn|Int64N|Uint64N?|Float64|Perm|Shuffle))\(|rand\.New\w+\(.*time\.Now`)

func TestRandomTestsHaveASeed(t *testing.T) {
	for _, name := range goFiles(t) {
		isTest := strings.HasSuffix(name, "_test.go") || within(path.Dir(name), "internal/testenv")
		if !isTest || within(path.Dir(name), "internal/testenv/fuzztest") {
			continue
		}

		if call := unseeded.FindString(readFile(t, name)); call != "" {
			t.Errorf("%s has %q: use fuzztest.Rand or fuzztest.Check, so that the same code gives the same verdict", name, call)
		}
	}
}
