package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// forecastConcurrency is the number of plans that a lone tenant gets by default.
const forecastConcurrency = 3

// forecast provisions resources with a Terraform recipe, 200 by default, and measures the preview of a parameter that
// replaces their passwords. The baseline is tofu init and tofu plan of that change, in a directory with a state for each.
func (b *bench) forecast() error { return b.withTofu("forecast", tofuBench.forecast) }

func (t tofuBench) forecast() error {
	count := max(1, t.n/2)
	p, err := t.start("forecast")
	if err != nil {
		return err
	}
	defer p.Terminate()
	err = parallel(count, forecastConcurrency, func(i int) error { return t.recipe(p, fmt.Sprint("r", i), 0) })
	if err = errors.Join(err, t.plainStates(count)); err != nil {
		return err
	}
	plain, plainCPU, err := timeTree(os.Getpid(), func() error {
		return parallel(count, forecastConcurrency, func(i int) error { return t.initAnd(fmt.Sprint(i), "plan", "-var=length=24") })
	})
	if err != nil {
		return err
	}
	took, cpu, err := timeTree(p.PID(), func() error { return t.previewLength(p, count) })
	if err != nil {
		return err
	}
	const baseline = "tofu init and tofu plan for each"
	t.add(result{Name: fmt.Sprintf("forecast of a Terraform recipe over %d resources", count), Value: took, Unit: "s",
		Baseline: plain, BaselineName: baseline}.ratioAtMost(1))
	t.add(result{Name: "its CPU time, with that of all programs", Value: cpu, Unit: "s", Baseline: plainCPU, BaselineName: baseline})
	return nil
}

// plainStates applies the module once, and copies its state to count directories.
func (t tofuBench) plainStates(count int) error {
	const stateFile = "terraform.tfstate"
	if err := t.plain("applied", 0); err != nil {
		return err
	}
	state, err := os.ReadFile(filepath.Join(t.work, "applied", stateFile))
	for i := 0; i < count && err == nil; i++ {
		dir := filepath.Join(t.work, fmt.Sprint(i))
		err = errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, stateFile), state, 0o600))
	}
	return err
}

// previewLength asks for the forecast of another length, and checks that it replaces something in each of count resources.
func (t tofuBench) previewLength(p *process, count int) error {
	environment, err := core.ParseID(tofuEnvironment)
	if err != nil {
		return err
	}
	resources, err := client.New(p.Base, client.Options{}).PreviewRecipe(t.ctx, environment, setup.CoreVersion, arm.RecipeWhatIf{
		RecipeChange: arm.RecipeChange{
			RecipeRef: arm.RecipeRef{ResourceType: "Applications.Core/extenders"}, Parameters: map[string]any{"length": 24},
		},
	})
	if err != nil {
		return err
	}
	if len(resources) != count || slices.ContainsFunc(resources, func(r arm.ResourceForecast) bool { return r.Effect != arm.EffectReplace }) {
		return fmt.Errorf("the forecast does not replace the passwords of all %d resources: %.500s", count, fmt.Sprint(resources))
	}
	return nil
}

// timeTree returns the seconds that work takes, and the CPU seconds that a process and its descendants use for it.
func timeTree(pid int, work func() error) (took, cpu float64, err error) {
	before, err := treeCPU(pid)
	start := time.Now()
	if err == nil {
		err = work()
	}
	took = time.Since(start).Seconds()
	after, readErr := treeCPU(pid)
	return took, after - before, errors.Join(err, readErr)
}

// treeCPU returns the CPU seconds of a process and of its descendants that have ended.
func treeCPU(pid int) (seconds float64, _ error) {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	// The times are fields 14 to 17, in hundredths of a second. Field 2 is the name in parentheses.
	fields := strings.Fields(string(raw)[strings.LastIndexByte(string(raw), ')')+1:])
	if len(fields) < 15 {
		return 0, errors.Join(err, fmt.Errorf("cannot read the CPU time of process %d", pid))
	}
	for _, field := range fields[11:15] {
		ticks, err := strconv.ParseFloat(field, 64)
		if err != nil {
			return 0, err
		}
		seconds += ticks / 100
	}
	return seconds, nil
}
