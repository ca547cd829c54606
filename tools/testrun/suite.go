package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sync/errgroup"
)

// suite is one part of a tier.
type suite struct {
	dir             string // empty means the working directory
	packages, flags []string
	env             []string
	tags, onlyTag   string
	except          []string // the packages to leave out, as ./DIR
	skip            []string // the tests to leave out of every package
	long            longTests
	onlyLong        bool   // run the long tests instead of leaving them out
	changedSince    string // with onlyLong, run only the tests that belong to what has changed since this commit
	covers          []coverage
	jobs            int               // the number of packages that run at once
	flaky           map[string]string // the cause of each test that may be retried, by its name
	out             io.Writer
}

func (s *suite) command(ctx context.Context, verb string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{verb, "-tags=" + s.tags}, args)...)
	cmd.Dir, cmd.Env, cmd.Stderr = s.dir, append(os.Environ(), s.env...), os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	return cmd
}

// compile compiles the tests before the first one runs, so that no test competes with the compiler for its time.
func (s *suite) compile(ctx context.Context, selected selection) error {
	flags := []string{"-test", "-export"}
	if slices.Contains(s.flags, "-race") {
		flags = append(flags, "-race")
	}
	if err := s.command(ctx, "list", append(flags, selected.packages()...)...).Run(); err != nil {
		return fmt.Errorf("compile the tests: %w", err)
	}
	return nil
}

// run runs the tests, and retries the failed ones that are listed as flaky.
func (s *suite) run(ctx context.Context, selected selection) ([]result, error) {
	results, err := s.runFresh(ctx, selected.fresh)
	if err != nil {
		return nil, err
	}

	if len(selected.cacheable) > 0 {
		flags := []string{fmt.Sprint("-p=", s.jobs), "-skip=" + pattern(s.skip)}
		more, err := s.goTest(ctx, slices.Concat(selected.cacheable, flags, s.flags))
		if err != nil {
			return nil, err
		}
		results = append(results, more...)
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

// runFresh runs packages without Go's cache of results. They start in their order.
func (s *suite) runFresh(ctx context.Context, packages []packageRun) ([]result, error) {
	results := make([][]result, len(packages))
	var running errgroup.Group
	running.SetLimit(s.jobs)
	for i, p := range packages {
		running.Go(func() (err error) {
			args := []string{p.importPath, "-count=1", "-run=" + pattern(p.run), "-skip=" + pattern(slices.Concat(p.skip, s.skip))}
			results[i], err = s.goTest(ctx, append(args, s.flags...))
			return err
		})
	}

	err := running.Wait()
	return slices.Concat(results...), err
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
			[]string{"-count=1", "-run=" + pattern([]string{test.Test})}))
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
