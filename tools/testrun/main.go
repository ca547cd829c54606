// Command testrun runs go test for the Makefile, and reports what a tier of tests did and did not do.
//
//	testrun [FLAGS] PACKAGE... [-- GO-TEST-FLAGS]   run one part of a tier and save its results
//	testrun -report -results DIR                     print the summary of all saved parts
//
// The summary names the slowest packages, every skipped test with its reason, and every flaky or failed test.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// errFailed reports failures that have already been printed.
var errFailed = errors.New("tests failed")

type options struct {
	results, part    string
	report, listOnly bool
	sharedClusters   []clustertest.Shared
	skipList, lacks  string
	suite
}

func main() {
	o := parseOptions(os.Args[1:])
	o.out = os.Stdout
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		os.Exit(1)
	}
}

// parseOptions reads the command line, and exits if that is invalid.
func parseOptions(args []string) (o options) {
	flags := flag.NewFlagSet("testrun", flag.ExitOnError)
	flags.StringVar(&o.results, "results", "", "the directory of the saved results; without it, the summary is printed at once")
	flags.StringVar(&o.part, "part", "main", "the name of this part of the tier")
	flags.BoolVar(&o.report, "report", false, "print the summary of the saved results instead of running tests")
	flags.BoolVar(&o.listOnly, "list", false, "print the selected tests instead of running them")
	flags.Func("shared-cluster", "start the shared cluster of this `name` (may be repeated)", func(name string) error {
		o.sharedClusters = append(o.sharedClusters, clustertest.Shared(name))
		return nil
	})
	flags.IntVar(&o.jobs, "jobs", runtime.NumCPU(), "the number of packages that run at once")
	flags.StringVar(&o.tags, "tags", "", "the build tags")
	flags.StringVar(&o.onlyTag, "only", "", "run only the tests in files that need this tag")
	flags.Func("except", "leave out these `packages`, separated by spaces", func(list string) error {
		o.except = append(o.except, strings.Fields(list)...)
		return nil
	})
	flags.Func("skip", "leave out these `tests`, separated by spaces", func(list string) error {
		o.skip = strings.Fields(list)
		return nil
	})
	flags.Func("long", "with -only, leave out the tests that this `file` lists", func(file string) (err error) {
		o.long, err = readLong(file)
		return err
	})
	flags.BoolVar(&o.onlyLong, "only-long", false, "run the tests of -long, and no others")
	flags.StringVar(&o.changedSince, "changed-since", "", "with -only-long, run only the tests of what has changed since this `commit`")
	flags.Func("covers", "with -changed-since, the `file` that names the folders that long tests cover", func(file string) (err error) {
		o.covers, err = readCoverage(file)
		return err
	})
	flags.Func("flaky", "run a failed test once more, alone, if this `file` lists it", func(file string) (err error) {
		o.flaky, err = readFlaky(file)
		return err
	})
	flags.StringVar(&o.skipList, "skips", "", "fail the summary for a skip that this file does not list")
	flags.StringVar(&o.lacks, "without", "", "what this machine lacks, as the headings of -skips name it, separated by spaces")
	_ = flags.Parse(args) // The flag set exits on an error.

	o.packages = flags.Args()
	if i := slices.Index(o.packages, "--"); i >= 0 {
		o.packages, o.flags = o.packages[:i], o.packages[i+1:]
	}
	return o
}

func run(o options) (err error) {
	if o.report {
		results, err := load(o.results)
		if err != nil {
			return err
		}
		return o.summarize(results)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	if o.jobs < 1 {
		return errors.New("-jobs must be at least 1")
	}
	if o.changedSince != "" && !o.onlyLong {
		return errors.New("-changed-since needs -only-long")
	}

	selected, err := o.selectTests(ctx)
	if err != nil {
		return err
	}
	if o.listOnly {
		selected.print(o.out)
		return nil
	}
	if o.onlyTag != "" && len(selected.fresh) == 0 {
		return fmt.Errorf("no test with the tag %s is selected", o.onlyTag)
	}

	if err := o.compile(ctx, selected); err != nil {
		return err
	}

	env, stopClusters, err := clustertest.StartShared(o.sharedClusters...)
	if err != nil {
		return err
	}
	defer stopClusters()
	o.env = env

	results, err := o.run(ctx, selected)
	if err != nil {
		return err
	}
	if o.results == "" {
		return o.summarize(results)
	}
	if err := save(o.results, o.part, results); err != nil {
		return err
	}
	if slices.ContainsFunc(results, result.failed) {
		return errFailed
	}
	return nil
}

// summarize prints the summary, and returns errFailed for a failure or an unexpected skip.
func (o options) summarize(results []result) error {
	verdict := report(o.out, results)
	if o.skipList == "" {
		return verdict
	}

	expected, err := readSkips(o.skipList, strings.Fields(o.lacks))
	if err != nil {
		return err
	}
	for _, r := range unexpectedSkips(results, expected) {
		fmt.Fprintf(o.out, "FAILED: %s was skipped, which %s does not expect: %s\n", r.label(), o.skipList, r.Reason)
		verdict = errFailed
	}
	return verdict
}
