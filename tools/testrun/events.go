package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/radial-project/radial/"

type outcome string

// These are the outcomes of a test. All but flaky are also actions of go test -json.
const (
	pass  outcome = "pass"
	fail  outcome = "fail"
	skip  outcome = "skip"
	flaky outcome = "flaky"
)

// result is the outcome of a test, or of a package if Test is empty.
type result struct {
	Part, Package, Test string
	Outcome             outcome
	Seconds             float64
	Reason              string // why the test was skipped, or the listed cause of a flaky one
	Output              string // all that a skipped test printed
	Complete            bool   // the package ran all its tests, without a panic, a timeout or an early exit
}

func (r result) failed() bool     { return r.Outcome == fail }
func (r result) isTopLevel() bool { return r.Test != "" && !strings.Contains(r.Test, "/") }

func (r result) name() string {
	return strings.TrimSpace(strings.TrimPrefix(r.Package, module) + " " + r.Test)
}

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// runningPackage holds the output of a package's unfinished tests. That of the package itself has the empty name.
type runningPackage map[string]string

// collect reads the events of go test -json. It prints a line for each package, and the output of failures.
func collect(events io.Reader, out io.Writer) (results []result, err error) {
	running := map[string]runningPackage{}
	for decoder := json.NewDecoder(events); decoder.More(); {
		var e event
		if err := decoder.Decode(&e); err != nil {
			return nil, err
		}
		if running[e.Package] == nil {
			running[e.Package] = runningPackage{}
		}
		switch p := running[e.Package]; e.Action {
		case "build-output":
			fmt.Fprint(out, e.Output)
		case "run":
			p[e.Test] = ""
		case "output":
			if !strings.HasPrefix(e.Output, "=== ") {
				p[e.Test] += e.Output
			}
		case string(pass), string(fail), string(skip):
			if e.Test == "" {
				results = append(results, p.finish(e, out)...)
			} else {
				results = append(results, p.finishTest(e, out))
			}
		}
	}
	return results, nil
}

func (p runningPackage) finishTest(e event, out io.Writer) result {
	r := result{Package: e.Package, Test: e.Test, Outcome: outcome(e.Action), Seconds: e.Elapsed}
	switch r.Outcome {
	case fail:
		fmt.Fprintf(out, "=== FAIL %s\n%s", r.name(), p[e.Test])
	case skip:
		r.Reason = skipReason(p[e.Test])
		r.Output = p[e.Test]
	}
	delete(p, e.Test)
	return r
}

// finish returns the result of a package, after those of the tests that a crash or a timeout interrupted.
func (p runningPackage) finish(e event, out io.Writer) (results []result) {
	if e.Action == string(skip) { // The package has no tests.
		return nil
	}
	r := result{Package: e.Package, Outcome: outcome(e.Action), Seconds: e.Elapsed}
	lines := strings.Split(strings.TrimSpace(p[""]), "\n")
	if !r.failed() {
		fmt.Fprintln(out, lines[len(lines)-1])
		return []result{r}
	}
	for _, test := range slices.Sorted(maps.Keys(p)) {
		if test != "" {
			results = append(results, p.finishTest(event{Action: string(fail), Package: e.Package, Test: test}, out))
		}
	}
	fmt.Fprint(out, p[""])
	// The testing package prints this line after its last test.
	r.Complete = len(results) == 0 && slices.Contains(lines, "FAIL")
	return append(results, r)
}

var logPrefix = regexp.MustCompile(`(?m)^\s+[\w.-]+\.go:\d+: `)

// skipReason returns the last message in the output of a skipped test.
func skipReason(output string) string {
	output, _, _ = strings.Cut(output, "--- SKIP")
	messages := logPrefix.Split(output, -1)
	if reason := singleSpaced(messages[len(messages)-1]); reason != "" {
		return reason
	}
	return "no reason was given"
}
