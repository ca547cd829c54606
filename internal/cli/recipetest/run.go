package recipetest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
)

// Options configure [Run].
type Options struct {
	Fetcher *oci.Fetcher
	// Terraform selects the program, the mirror and the directory for modules.
	Terraform terraform.Options
	// Env holds the environment variables of modules. Their values are treated as secrets.
	Env map[string]string
	// Cluster is where the cases run. If nil, they run offline.
	Cluster *Cluster
	// Match selects cases by name.
	Match *regexp.Regexp
	// Update writes the snapshots instead of comparing them.
	Update bool
	// Progress receives a line for each step that starts.
	Progress func(string)
}

// Status is the result of a case or a step.
type Status string

// A case has failed if one of its steps has, and is skipped if all of them are.
const (
	Passed  Status = "passed"
	Failed  Status = "failed"
	Skipped Status = "skipped"
)

// Result is the result of a case. It contains no secrets.
type Result struct {
	File         string `json:"file"`
	Name         string `json:"name"`
	Status       Status `json:"status"`
	Milliseconds int64  `json:"milliseconds"`
	Steps        []Step `json:"steps"`
}

// Step is one check of a case.
type Step struct {
	Name    string `json:"name"`
	Status  Status `json:"status"`
	Message string `json:"message,omitempty"`
}

// Report holds the results of all cases that ran.
type Report struct {
	Passed       int      `json:"passed"`
	Failed       int      `json:"failed"`
	SkippedSteps int      `json:"skippedSteps"`
	Cases        []Result `json:"cases"`
}

// Text formats the report with a line for each case and for each step that has a message.
func (r Report) Text() string {
	var b strings.Builder
	labels := map[Status]string{Passed: "PASS", Failed: "FAIL", Skipped: "SKIP"}
	for _, c := range r.Cases {
		fmt.Fprintf(&b, "%s  %s: %s (%s)\n", labels[c.Status], c.File, c.Name, time.Duration(c.Milliseconds)*time.Millisecond)
		for _, s := range c.Steps {
			if s.Message != "" {
				fmt.Fprintf(&b, "      %s %s: %s\n", s.Name, s.Status, strings.ReplaceAll(s.Message, "\n", "\n        "))
			}
		}
	}
	fmt.Fprintf(&b, "Cases passed: %d, failed: %d. Steps skipped: %d.", r.Passed, r.Failed, r.SkippedSteps)
	return b.String()
}

// Run runs the selected cases in order. If ctx ends, it cleans up after the current case and starts no other.
func Run(ctx context.Context, files []*File, o Options) (report Report) {
	for _, f := range files {
		for _, c := range f.Cases {
			if ctx.Err() != nil || !o.Match.MatchString(c.Name) {
				continue
			}
			start := time.Now()
			r := &caseRun{Options: o, file: f, test: c}
			r.run(ctx)
			report.add(Result{File: f.path, Name: c.Name, Steps: r.steps, Milliseconds: time.Since(start).Milliseconds()})
		}
	}
	return report
}

func (r *Report) add(c Result) {
	count := map[Status]int{}
	for _, s := range c.Steps {
		count[s.Status]++
	}
	switch {
	case count[Failed] > 0:
		c.Status = Failed
		r.Failed++
	case count[Passed] > 0:
		c.Status = Passed
		r.Passed++
	default:
		c.Status = Skipped
	}
	r.SkippedSteps += count[Skipped]
	r.Cases = append(r.Cases, c)
}

// caseRun is the state of one case.
type caseRun struct {
	Options
	file  *File
	test  testCase
	steps []Step
}

// step runs a check, records its result and reports whether it passed.
func (r *caseRun) step(name string, check func() error) bool {
	r.Progress(r.test.Name + ": " + name)
	s := Step{Name: name, Status: Passed}
	if err := check(); err != nil {
		s.Status, s.Message = Failed, errorText(err)
	}
	r.steps = append(r.steps, s)
	return s.Status == Passed
}

func (r *caseRun) skip(name, reason string) {
	r.steps = append(r.steps, Step{Name: name, Status: Skipped, Message: reason})
}

// errorText returns the code and message of an error, and the details that the message omits.
func errorText(err error) string {
	text := err.Error()
	var e *core.Error
	if !errors.As(err, &e) {
		return text
	}
	for _, d := range e.Details {
		if !strings.Contains(text, d.Message) {
			text += "\n" + errorText(&d)
		}
	}
	return string(e.Code) + ": " + text
}

func joinProblems(problems []string) error {
	if len(problems) == 0 {
		return nil
	}
	return errors.New(strings.Join(problems, "\n"))
}

// planOnly reports whether the recipe is a module that cannot be applied, because there is no cluster.
func (r *caseRun) planOnly() bool { return r.Cluster == nil && r.file.Kind == kindTerraform }

func (r *caseRun) run(ctx context.Context) {
	if r.test.ClusterOnly && r.Cluster == nil {
		r.skip("deploy", "the case needs --cluster")
		return
	}
	r.withInstance(ctx, (*instance).testInstall)
	switch {
	case r.test.Upgrade == nil:
	case r.planOnly():
		r.skip("upgrade", "the upgrade of a module needs --cluster")
	case ctx.Err() != nil:
		r.step("upgrade", ctx.Err)
	default:
		r.withInstance(ctx, (*instance).testUpgrade)
	}
}

// withInstance runs test in a new namespace, and cleans up even if ctx has ended.
func (r *caseRun) withInstance(ctx context.Context, test func(*instance, context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	in := &instance{caseRun: r, state: recipe.NewMemoryState(), inventory: map[string]core.Output{}, created: map[string]core.ID{}}
	if r.step("prepare", func() error { return in.prepare(ctx) }) {
		test(in, ctx)
	}
	if r.Cluster != nil && in.namespace != "" {
		r.step("delete", func() error { return in.cleanUp(context.WithoutCancel(ctx)) })
	}
}

func (in *instance) testInstall(ctx context.Context) {
	if want := in.test.Expect.Error; want != "" {
		in.step("expected error", func() error {
			if in.invalid != nil && strings.Contains(errorText(in.invalid), want) {
				return nil
			}
			if in.invalid != nil && in.file.Manifest != "" { // Without one, a case may test the recipe's own checks.
				return fmt.Errorf("the error does not contain %q: %w", want, in.invalid)
			}
			_, err := in.deploy(ctx, in.file.Recipe, in.test.Parameters)
			if err == nil {
				return fmt.Errorf("the recipe succeeded, want an error that contains %q", want)
			}
			// Every error names the recipe, so its path does not count as a match.
			if text := errorText(err); ctx.Err() != nil || !strings.Contains(strings.ReplaceAll(text, in.file.Recipe, ""), want) {
				return fmt.Errorf("the error does not contain %q: %s", want, text)
			}
			return nil
		})
		return
	}
	first, ok := in.deployStep(ctx, "deploy", in.file.Recipe, in.test.Parameters)
	if !ok {
		return
	}
	in.assert("assertions", first)
	if in.test.Snapshot && in.Cluster == nil {
		written, err := in.file.compareSnapshot(in.caseRun.test.Name, first.snapshot(), in.Update)
		if in.step("snapshot", func() error { return err }) && written {
			in.steps[len(in.steps)-1].Message = "updated"
		}
	}
	if !in.planOnly() {
		in.step("second run", func() error {
			second, err := in.deploy(ctx, in.file.Recipe, in.test.Parameters)
			if err != nil {
				return err
			}
			return joinProblems(changes("", first.declared(), second.declared()))
		})
	}
}

func (in *instance) deployStep(ctx context.Context, name, source string, parameters map[string]any) (o outcome, ok bool) {
	ok = in.step(name, func() (err error) {
		if in.invalid != nil && in.file.Manifest != "" {
			return in.invalid
		}
		o, err = in.deploy(ctx, source, parameters)
		return err
	})
	if o.warnings = slices.Concat(in.warnings, o.warnings, o.retentionWarnings()); ok && len(o.warnings) > 0 {
		in.steps[len(in.steps)-1].Message = o.registered.Text("warning: " + strings.Join(o.warnings, "\nwarning: "))
	}
	return o, ok
}

func (in *instance) assert(name string, o outcome) {
	m := matcher{masker: o.masker}
	m.expect(in.test.Expect, o)
	in.step(name, func() error { return joinProblems(m.problems) })
	if len(m.undecided) > 0 {
		in.skip(name, "known only with --cluster: "+strings.Join(slices.Compact(m.undecided), ", "))
	}
}
