package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// slowestShown is the number of packages in the list of the slowest.
const slowestShown = 10

func save(dir, part string, results []result) error {
	for i := range results {
		results[i].Part = part
	}
	encoded, err := json.Marshal(results)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, part+".json"), encoded, 0o644)
}

func load(dir string) (all []result, err error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		encoded, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return nil, err
		}
		var results []result
		if err := json.Unmarshal(encoded, &results); err != nil {
			return nil, fmt.Errorf("%s: %w", file.Name(), err)
		}
		all = append(all, results...)
	}
	return all, nil
}

// report prints the summary, and returns errFailed if a package failed.
func report(out io.Writer, results []result) error {
	printSlowest(out, results)
	skipped := printSkipped(out, results)
	counts, failed := map[outcome]int{}, false
	for _, r := range results {
		if r.isTopLevel() {
			counts[r.Outcome]++
		}
		switch {
		case r.Outcome == flaky:
			fmt.Fprintf(out, "FLAKY: %s failed and then passed alone; its listed cause: %s\n", r.label(), r.Reason)
		case r.failed() && (r.Test == "" || r.isTopLevel()):
			fmt.Fprintf(out, "FAILED: %s\n", r.label())
			failed = true
		}
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", counts[pass]+counts[flaky], counts[fail], skipped)
	if failed {
		return errFailed
	}
	return nil
}

// label names a result together with its part, because a package can run in several.
func (r result) label() string {
	if r.Part == "" || r.Part == "main" {
		return r.name()
	}
	return r.name() + " (" + r.Part + ")"
}

func printSlowest(out io.Writer, results []result) {
	packages := slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Test != "" })
	slices.SortStableFunc(packages, func(a, b result) int { return cmp.Compare(b.Seconds, a.Seconds) })
	fmt.Fprintln(out, "\nSlowest packages:")
	for _, r := range packages[:min(len(packages), slowestShown)] {
		fmt.Fprintf(out, "  %6.1f s  %s\n", r.Seconds, r.label())
	}
	fmt.Fprintln(out)
}

// neverRun returns one result for each test that was skipped in all parts.
func neverRun(results []result) (skipped []result) {
	handled := map[string]bool{}
	for _, r := range results {
		handled[r.name()] = handled[r.name()] || r.Outcome != skip
	}

	for _, r := range results {
		if !handled[r.name()] {
			handled[r.name()] = true
			skipped = append(skipped, r)
		}
	}
	return skipped
}

// printSkipped lists the tests that ran in no part, grouped by reason, and returns their number.
func printSkipped(out io.Writer, results []result) (count int) {
	byReason := map[string][]string{}
	for _, r := range neverRun(results) {
		byReason[r.Reason] = append(byReason[r.Reason], r.name())
		count++
	}

	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(out, "NOT TESTED: %s\n", reason)
		for _, name := range slices.Sorted(slices.Values(byReason[reason])) {
			fmt.Fprintf(out, "  %s\n", name)
		}
		fmt.Fprintln(out)
	}
	return count
}
