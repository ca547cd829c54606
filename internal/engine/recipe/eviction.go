package recipe

import (
	"context"
	"errors"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// checkEviction refuses a run that lets an existing Redis evict more keys, unless it has the consent that the rule for data asks for.
// Only a run with that setting is previewed for this.
func (e *Engine) checkEviction(ctx context.Context, driver Driver, run Run) error {
	rule := run.DataRule()
	if !rule.NeedsConsent || len(run.Previous) == 0 || !setsEviction(run.Parameters) {
		return nil
	}

	preview, err := e.previewQuietly(ctx, driver, run)
	if err != nil && !errors.Is(err, ErrNoPreview) {
		return err
	}
	_, err = rule.Check(evictions(preview.Changes))
	return err
}

// setsEviction ignores the case of the parameter's name, as templates do.
func setsEviction(parameters map[string]any) bool {
	for name, value := range parameters {
		if strings.EqualFold(name, "settings") && core.StringAt(value, change.EvictionSetting) != "" {
			return true
		}
	}
	return false
}

func evictions(changes []change.Change) (losses []Loss) {
	for _, c := range changes {
		if c.Eviction != "" {
			losses = append(losses, Loss{Object: c.ID.Name(), Instance: c.Eviction, Action: change.Update})
		}
	}
	return losses
}

// noteEvictions says in the changes of a preview that a server may evict keys, and which consent the run lacks.
func noteEvictions(changes []change.Change, rule DataRule) {
	for i, c := range changes {
		if c.Eviction == "" {
			continue
		}
		changes[i].Detail = "its pods restart, and may evict keys that they have kept so far"
		if step := rule.MissingConsent(evictions(changes)); step != "" {
			changes[i].Detail += ": the run is refused until you " + step
		}
	}
}
