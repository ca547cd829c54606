package arm

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/robfig/cron/v3"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	lang "github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// CheckValues implements [recipe.Driver]. It skips values with context expressions, which differ by resource.
func (d *Driver) CheckValues(ctx context.Context, def recipe.Definition) error {
	if len(def.Parameters) == 0 {
		return nil
	}
	t, _, err := d.load(ctx, def)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(def.Parameters)) {
		value := def.Parameters[name]
		if text, _ := json.Marshal(value); value == nil || bytes.Contains(text, []byte("{{")) {
			continue
		}
		if err := t.CheckValue(name, value); err != nil {
			return core.Errorf(core.CodeRecipeInvalid, "%w", err).WithTarget("parameters." + name)
		}
	}
	return nil
}

// RoleKinds implements [recipe.Driver]. It knows of none, because the conditions of a template need a resource.
func (*Driver) RoleKinds(context.Context, recipe.Definition) ([]string, error) { return nil, nil }

// PredictRefusal implements [recipe.Driver]. It finds the calls of fail() that depend on no live object, and invalid schedules.
// Any other error of the evaluation may come from what only a run has, and is left to the run.
func (d *Driver) PredictRefusal(ctx context.Context, run recipe.Run, unknown []string) (string, error) {
	t, _, err := d.load(ctx, run.Definition)
	if err != nil {
		return "", err
	}
	params, err := parameters(t, run)
	if err != nil {
		return "", nil
	}
	for _, name := range unknown {
		if t.Declares(name) {
			params[name] = lang.Unknown
		}
	}

	expansion, err := t.Expand(lang.Options{
		Parameters: params, Deployment: "recipe", Scope: run.Owner.Scope(), Namespace: run.Scope.Namespace,
		Now: d.o.Now(), NewGUID: d.o.NewGUID, Partial: true, Hold: budget.From(ctx).Charge,
	})
	mistake := ""
	if err == nil {
		err = expansion.Predict(func(p lang.Prediction) map[string]any {
			mistake = cmp.Or(mistake, scheduleMistake(p))
			return nil
		})
	}
	if refusal, ok := errors.AsType[*lang.Refusal](err); ok {
		return refusal.Text, nil
	}
	return mistake, budget.From(ctx).Refusal()
}

// scheduleMistake says why Kubernetes would refuse the schedule of a new CronJob, or returns "".
func scheduleMistake(p lang.Prediction) string {
	schedule := core.StringAt(p.Body, "spec", "schedule")
	if !strings.EqualFold(p.Resource.Type, "batch/CronJob") || schedule == "" {
		return ""
	}

	if strings.Contains(schedule, "TZ") { // The parser panics on some of these.
		return fmt.Sprintf("The schedule %.80q names a time zone, which Kubernetes refuses there.", schedule)
	}
	if _, err := cron.ParseStandard(schedule); err != nil {
		return fmt.Sprintf(`The schedule %.80q is not a cron schedule, such as "0 3 * * *": %.200v.`, schedule, err)
	}
	return ""
}
