package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/testenv/realbicep"
)

const (
	// stressFile is the largest file among the samples in Bicep's repository, and stressLines is its length.
	stressFile  = "baselines/LargeTemplate_Stress_LF/main.bicep"
	stressLines = 17_029
	// samplesVariable makes the program compile the samples in the given directory instead of running benchmarks.
	samplesVariable = "RADIAL_BENCH_BICEP_SAMPLES"
)

// bicep measures the Bicep compiler. It takes the inputs of `make conformance`, and skips what lacks them.
func (b *bench) bicep() error {
	if err := b.bicepGrowth("mixed declarations", mixedDeclarations); err != nil {
		return err
	}
	if checkout := os.Getenv("BICEP_CHECKOUT"); checkout == "" {
		fmt.Fprintln(os.Stderr, "  skipped Bicep's samples: BICEP_CHECKOUT is not set")
	} else if err := b.bicepSamples(filepath.Join(checkout, "src/Bicep.Core.Samples/Files")); err != nil {
		return err
	}
	compiler, err := realbicep.Find()
	if err == nil && os.Getenv("RADIUS_CHECKOUT") == "" {
		err = errors.New("RADIUS_CHECKOUT is not set")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "  skipped the comparison with the real compiler:", err)
		return nil
	}
	staged, err := compiler.StageRadius()
	if err != nil {
		return err
	}
	files, err := b.bicepInProcess(compiler, staged)
	if err := errors.Join(err, compiler.Close()); err != nil {
		return err
	}
	return b.bicepWholeProcess(compiler, staged.Root, files)
}

// timesFaster sets the goal of a result as a factor by which it must beat its baseline, and evaluates it.
func (f result) timesFaster(factor float64) result {
	f.Goal, f.Met = fmt.Sprintf("≥ %.0f times faster (is %.1f)", factor, f.Baseline/f.Value), f.Value*factor <= f.Baseline
	return f
}

// bicepInProcess compiles the files of Radius with both compilers loaded, and returns those that the real one accepts.
// The goal applies to a loaded compiler that builds each file as its command does. In a second round, it also keeps
// the resource types that it has read, as Radial's always does.
func (b *bench) bicepInProcess(compiler *realbicep.Compiler, staged *realbicep.Staged) (files []string, _ error) {
	for _, compiler.KeepCaches = range []bool{false, true} {
		var measured, baseline []float64
		files = nil
		for _, name := range staged.Sources {
			path := filepath.Join(staged.Root, name)
			answer, err := compiler.Build(path)
			if err != nil {
				return nil, err
			}
			if answer.Template != nil {
				files, baseline = append(files, path), append(baseline, milliseconds(answer.Elapsed))
			}
		}
		if len(files) == 0 {
			return nil, errors.New("the real compiler accepts none of the files of Radius")
		}
		for _, path := range files {
			start := time.Now()
			if _, err := (workspace.Options{Root: staged.Root}).Template(b.ctx, path); err != nil {
				return nil, err
			}
			measured = append(measured, milliseconds(time.Since(start)))
		}
		f := result{
			Name: fmt.Sprintf("compile a Bicep file in process, p50 of %d files", len(files)), Value: quantile(measured, .5), Unit: "ms",
			Baseline: quantile(baseline, .5), BaselineName: "Bicep " + compiler.Version + " kept loaded",
		}
		if compiler.KeepCaches {
			f.Name, f.BaselineName = f.Name+", again", f.BaselineName+" with its caches"
		} else {
			f = f.timesFaster(20)
		}
		b.add(f)
	}
	return files, nil
}

// bicepWholeProcess alternates between the two programs on files that are spread evenly over the list.
func (b *bench) bicepWholeProcess(compiler *realbicep.Compiler, root string, files []string) error {
	const rounds = 9
	var times [2][]float64
	for round := range rounds {
		args := []string{"bicep", "build", files[round*len(files)/rounds], "--stdout", "--no-restore"}
		radial := exec.CommandContext(b.ctx, filepath.Join(b.bin, "radial"), args...)
		radial.Env = append(os.Environ(), "RADIAL_DIR="+b.stateDir(), "RADIAL_BICEP_ROOT="+root)
		for i, cmd := range []*exec.Cmd{radial, compiler.Command(args[1:]...)} {
			start := time.Now()
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("%s: %w\n%s", cmd, err, out)
			}
			times[i] = append(times[i], milliseconds(time.Since(start)))
		}
	}
	b.add(result{
		Name: fmt.Sprintf("radial bicep build, whole process, p50 of %d files", rounds), Value: quantile(times[0], .5), Unit: "ms",
		Baseline: quantile(times[1], .5), BaselineName: "bicep build " + compiler.Version,
	}.timesFaster(50))
	return nil
}

// bicepSamples compiles the stress file and the users' examples in a new process that is limited to one core.
func (b *bench) bicepSamples(root string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(b.ctx, self)
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOMAXPROCS=1", samplesVariable+"="+root), os.Stderr
	start := time.Now()
	out, err := cmd.Output()
	took := time.Since(start)
	var compiled, total int
	var peak float64
	if _, scanErr := fmt.Sscan(string(out), &compiled, &total, &peak); err != nil || scanErr != nil {
		return fmt.Errorf("cannot compile Bicep's samples: %w", cmp.Or(err, scanErr))
	}
	name := fmt.Sprintf("Bicep's stress file and examples (%d of %d compile), ", compiled, total)
	b.add(result{Name: name + "one core", Value: milliseconds(took), Unit: "ms"})
	b.add(result{Name: name + "peak memory", Value: peak, Unit: "MB"}.atMost(150))

	stress, err := os.ReadFile(filepath.Join(root, stressFile))
	if err != nil {
		return err
	}
	// The file is one variable, whose items are repeated.
	head, rest, _ := strings.Cut(string(stress), "[")
	items := strings.TrimSuffix(strings.TrimSpace(rest), "]")
	return b.bicepGrowth("the stress file", func(scale int) string { return head + "[\n" + strings.Repeat(items, scale) + "]\n" })
}

// compileSamples is the process that bicepSamples starts. It prints how many of how many files compiled, and its peak
// memory. Only a file that needs a registry may fail.
func compileSamples(ctx context.Context, root string) error {
	files, err := realbicep.FindFiles(root, "user_submitted", ".bicep")
	if err != nil {
		return err
	}
	files = append(files, stressFile)
	compiled := 0
	for _, path := range files {
		switch result, err := workspace.Compile(ctx, filepath.Join(root, path), workspace.Options{Root: root}); {
		case err != nil:
			return err
		case result.Template != nil:
			compiled++
		case !result.Incomplete:
			return fmt.Errorf("%s does not compile: %v", path, result.Findings.Errors())
		}
	}
	peak, err := megabytes("/proc/self/status", "VmHWM")
	fmt.Println(compiled, len(files), peak)
	return err
}

// bicepGrowth compares the time for each line of a file as long as the stress file with that of longer ones.
func (b *bench) bicepGrowth(name string, source func(scale int) string) error {
	var first float64
	for _, scale := range []int{1, 3, 10} {
		text := source(scale)
		host := &bicep.MemoryHost{Files: map[string]string{"main.bicep": text}}
		var times []float64
		for range 5 {
			runtime.GC()
			start := time.Now()
			if compiled := bicep.Compile(host, "main.bicep"); compiled.Template == nil {
				return fmt.Errorf("cannot compile %s at scale %d: %v", name, scale, compiled.Diagnostics[0])
			}
			times = append(times, milliseconds(time.Since(start)))
		}
		f := result{Name: fmt.Sprintf("compile %d lines of %s, p50", strings.Count(text, "\n"), name), Value: quantile(times, .5), Unit: "ms"}
		if scale == 1 {
			first = f.Value
		} else {
			f.Baseline, f.BaselineName = first*float64(scale), "linear growth"
			f = f.ratioAtMost(1.5)
		}
		b.add(f)
	}
	return nil
}

// mixedDeclarations returns a file with the usual kinds of declaration that is scale times as long as the stress file.
func mixedDeclarations(scale int) string {
	// A template of this size exceeds the numbers of declarations that the linter allows.
	return "#disable-diagnostics max-params max-variables max-resources max-outputs\n" + mixedLines(scale*stressLines)
}

// mixedLines returns the usual kinds of declaration in at least the given number of lines.
func mixedLines(lines int) string {
	const block = `@description('The name of a shelf.')
param name# string = 'shelf#'
var tags# = union({owner: toLower(name#)}, {number: '#'})
resource shelf# 'Example.Library/shelves@2024-01-01' = if (!empty(name#)) {
  name: '${name#}-${uniqueString(resourceGroup().id)}'
  tags: tags#
  properties: {
    slots: [for i in range(0, 3): {position: i * 2}]
  }
}
var width# = shelf#!.properties.width
resource books# 'Example.Library/shelves/books@2024-01-01' = [for title in ['a', 'b']: {
  parent: shelf#
  name: title
  properties: {
    width: width# ?? 1
  }
}]
output first# string = books#[0].id

`
	var text strings.Builder
	for i := range (lines-1)/strings.Count(block, "\n") + 1 {
		text.WriteString(strings.ReplaceAll(block, "#", fmt.Sprint(i)))
	}
	return text.String()
}
