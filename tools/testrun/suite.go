package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// suite is one invocation of go test.
type suite struct {
	dir             string // empty means the working directory
	packages, flags []string
	env             []string
	tags, onlyTag   string
	selection       string            // the file that lists the tests to run; empty means all
	invert          bool              // run the unlisted tests instead
	flaky           map[string]string // the cause of each test that may be retried, by its name
	out             io.Writer
}

func (s *suite) command(ctx context.Context, verb string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{verb, "-tags=" + s.tags}, args)...)
	cmd.Dir, cmd.Env, cmd.Stderr = s.dir, append(os.Environ(), s.env...), os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	return cmd
}

// prepare selects the tests and compiles them, so that no test competes with the compiler for its time.
func (s *suite) prepare(ctx context.Context) error {
	if s.onlyTag != "" {
		if err := s.selectTests(ctx); err != nil {
			return err
		}
	}
	flags := []string{"-test", "-export"}
	if slices.Contains(s.flags, "-race") {
		flags = append(flags, "-race")
	}
	if err := s.command(ctx, "list", append(flags, s.packages...)...).Run(); err != nil {
		return fmt.Errorf("compile the tests: %w", err)
	}
	return nil
}

// run runs the tests, and retries the failed ones that are listed as flaky.
func (s *suite) run(ctx context.Context) ([]result, error) {
	results, err := s.goTest(ctx, slices.Concat(s.packages, s.flags))
	if err != nil {
		return results, err
	}
	for i := range results {
		if pkg := &results[i]; pkg.Test == "" && pkg.failed() && pkg.Complete {
			if err := s.retryPackage(ctx, pkg, results); err != nil {
				return nil, err
			}
		}
	}
	return results, nil
}

// retryPackage runs each failed and listed test of a package once more. The package passes if all its failed tests then pass.
func (s *suite) retryPackage(ctx context.Context, pkg *result, results []result) error {
	failed, passed := 0, 0
	for i := range results {
		test := &results[i]
		if test.Package != pkg.Package || !test.isTopLevel() || !test.failed() {
			continue
		}

		failed++
		cause, listed := s.flaky[test.name()]
		if !listed {
			continue
		}

		fmt.Fprintf(s.out, "running %s again, alone\n", test.name())
		again, err := s.goTest(ctx, slices.Concat([]string{test.Package}, s.flags,
			[]string{"-count=1", "-run=^" + regexp.QuoteMeta(test.Test) + "$"}))
		if err != nil {
			return err
		}
		ran := slices.ContainsFunc(again, func(r result) bool { return r.Test == test.Test && r.Outcome == pass })
		if ran && !slices.ContainsFunc(again, result.failed) {
			markFlaky(*test, cause, results)
			passed++
		}
	}
	if failed > 0 && passed == failed {
		pkg.Outcome = pass
	}
	return nil
}

// markFlaky marks a failed test as flaky, together with its failed subtests.
func markFlaky(test result, cause string, results []result) {
	for i, r := range results {
		if topLevel, _, _ := strings.Cut(r.Test, "/"); r.Package == test.Package && topLevel == test.Test && r.failed() {
			results[i].Outcome = flaky
			results[i].Reason = cause
		}
	}
}

// goTest runs go test once. It returns an error only if the results do not explain why go test failed.
func (s *suite) goTest(ctx context.Context, args []string) ([]result, error) {
	cmd := s.command(ctx, "test", append([]string{"-json"}, args...)...)
	events, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	results, readErr := collect(events, s.out)
	_, _ = io.Copy(io.Discard, events)
	err = cmd.Wait()
	if slices.ContainsFunc(results, result.failed) {
		err = nil
	}
	if err = errors.Join(err, readErr, ctx.Err()); err != nil {
		return nil, fmt.Errorf("go test: %w", err)
	}
	return results, nil
}
