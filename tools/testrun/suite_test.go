//go:build integration

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const sample = `package sample

import ("os"; "testing"; "time")

func TestPasses(t *testing.T) { t.Log("quiet") }
func TestSkips(t *testing.T)  { t.Log("earlier"); t.Skip("set CHECKOUT") }
func TestFails(t *testing.T)  { t.Run("part", func(t *testing.T) { t.Error("got 1, want 2") }) }
func TestPanicsOnce(t *testing.T) { if first(t) { panic("broken") } }
func TestExitsOnce(t *testing.T)  { if first(t) { os.Exit(3) } }
func TestHangs(t *testing.T)      { t.Parallel(); time.Sleep(time.Hour) }
func TestFailsOnce(t *testing.T)  { if first(t) { t.Error("too early") } }
func TestUnlisted(t *testing.T)   { if first(t) { t.Error("too early") } }
func TestPartIsFlaky(t *testing.T) { once := first(t); t.Run("part", func(t *testing.T) { if once { t.Error("too early") } }) }

func first(t *testing.T) bool { return os.Mkdir(t.Name(), 0o700) == nil }
`

const slowSample = `//go:build slow

package sample

import "testing"

func TestSlow(t *testing.T) { t.Skip("from the slow file") }
func TestLong(t *testing.T) { t.Skip("from the list") }
`

func TestSummaryAndExitStatusFollowGoTest(t *testing.T) {
	listed := map[string]string{}
	for _, name := range []string{"Fails", "FailsOnce", "PartIsFlaky", "PanicsOnce", "ExitsOnce", "Hangs"} {
		listed["sample Test"+name] = "a known cause"
	}

	for name, c := range map[string]struct {
		suite         suite
		fails         bool
		want, wantNot string
	}{
		"a skip is listed with its reason": {
			suite: suite{flags: []string{"-run=Passes|Skips"}}, wantNot: "quiet",
			want: "NOT TESTED: set CHECKOUT\n  sample TestSkips\n\n1 passed, 0 failed, 1 skipped\n",
		},
		"a failure is not retried by default": {
			suite: suite{flags: []string{"-run=FailsOnce"}}, fails: true, want: "FAILED: sample TestFailsOnce\n", wantNot: "again",
		},
		"an unlisted test that fails once fails the run, also beside a listed one": {
			suite: suite{flags: []string{"-run=FailsOnce|Unlisted"}, flaky: listed}, fails: true,
			want: "FAILED: sample TestUnlisted\nFAILED: sample\n", wantNot: "TestUnlisted again",
		},
		"a test that passes alone is named as flaky": {
			suite: suite{flags: []string{"-run=FailsOnce"}, flaky: listed}, want: "FLAKY: sample TestFailsOnce ", wantNot: "FAILED",
		},
		"a test whose part passes alone is named as flaky": {
			suite: suite{flags: []string{"-run=PartIsFlaky"}, flaky: listed}, want: "FLAKY: sample TestPartIsFlaky ", wantNot: "FAILED",
		},
		"a test that fails twice fails the run": {
			suite: suite{flags: []string{"-run=TestFails"}, flaky: listed}, fails: true,
			want: "got 1, want 2", wantNot: "FLAKY: sample TestFails ",
		},
		"a panic is not retried, because later tests did not run": {
			suite: suite{flags: []string{"-run=PanicsOnce"}, flaky: listed}, fails: true, want: "panic: broken", wantNot: "FLAKY",
		},
		"an early exit names the running test": {
			suite: suite{flags: []string{"-run=ExitsOnce"}, flaky: listed}, fails: true, want: "FAILED: sample TestExitsOnce\n", wantNot: "FLAKY",
		},
		"a timeout shows where the test hangs": {
			suite: suite{flags: []string{"-run=Hangs|Passes", "-timeout=1s"}, flaky: listed}, fails: true, want: "time.Sleep", wantNot: "again",
		},
		"only the tests of one tag run": {
			suite: suite{tags: "other,slow", onlyTag: "slow"}, want: "sample TestSlow\n\n0 passed, 0 failed, 2 skipped\n", wantNot: "CHECKOUT",
		},
		"the listed tests are left out": {
			suite: suite{tags: "slow", onlyTag: "slow", selection: "long.txt", invert: true},
			want:  "sample TestSlow\n", wantNot: "TestLong",
		},
		"the listed tests run by themselves": {
			suite: suite{tags: "slow", onlyTag: "slow", selection: "long.txt"}, want: "sample TestLong\n", wantNot: "TestSlow",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var out strings.Builder
			o := options{suite: c.suite, results: t.TempDir(), part: "main"}
			o.dir, o.packages, o.out = t.TempDir(), []string{"./..."}, &out
			o.flags = append(o.flags, "-vet=off", "-count=1")
			for file, text := range map[string]string{
				"go.mod": "module sample\ngo 1.26\n", "a_test.go": sample, "slow_test.go": slowSample, "long.txt": "# Why\n. TestLong\n",
			} {
				if err := os.WriteFile(filepath.Join(o.dir, file), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			runErr := run(o)
			o.report = true
			if reportErr := run(o); (runErr != nil) != c.fails || (reportErr != nil) != c.fails {
				t.Errorf("the run returned %v and the report %v, want a failure: %v", runErr, reportErr, c.fails)
			}
			if got := out.String(); !strings.Contains(got, c.want) || strings.Contains(got, c.wantNot) {
				t.Errorf("want %q and not %q in the output:\n%s", c.want, c.wantNot, got)
			}
		})
	}
}

func TestSelectionCannotGoStale(t *testing.T) {
	list := filepath.Join(t.TempDir(), "long.txt")
	if err := os.WriteFile(list, []byte("a\nb TestRenamed\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := filterByList([]test{{dir: "a", name: "TestA"}, {dir: "b", name: "TestB"}}, list, true)
	if err == nil || !strings.Contains(err.Error(), `"b TestRenamed"`) {
		t.Errorf("got %v, want an error that names the line", err)
	}
}

func TestUnexpectedSkipFailsTheSummary(t *testing.T) {
	var out strings.Builder
	o := options{skipList: "../../test/skips.txt", suite: suite{out: &out}}

	err := o.summarize([]result{{Package: "p", Test: "TestA", Outcome: skip}})
	if err == nil || !strings.Contains(out.String(), "FAILED: p TestA was skipped") {
		t.Errorf("got %v and the summary:\n%s", err, &out)
	}
}

func TestTestThatRanInAnotherPartIsNotListedAsSkipped(t *testing.T) {
	var out strings.Builder
	err := report(&out, []result{
		{Part: "main", Package: "p", Test: "TestWebhook", Outcome: skip, Reason: "needs the webhook"},
		{Part: "older", Package: "p", Test: "TestWebhook", Outcome: pass},
	})
	if err != nil || !strings.HasSuffix(out.String(), "\n1 passed, 0 failed, 0 skipped\n") {
		t.Errorf("got %v and the summary:\n%s", err, &out)
	}
}
