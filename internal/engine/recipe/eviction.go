package recipe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/product"
)

// RecordedSet is a StatefulSet whose PVCs exist, as it was when it last used them. It may have been deleted since.
type RecordedSet struct {
	ID       core.ID
	UID      string
	Eviction dataloss.Eviction
}

// evictionCheck finds the keys that a run puts at risk.
type evictionCheck struct {
	// settings is the run's parameter of that name.
	settings any
	// eviction names the settings in it that evict keys, and declared is the product that the recipe declares.
	eviction product.Eviction
	declared string
	// sets lists the StatefulSets that may have keys. It is empty if the settings evict none.
	sets     []core.ID
	recorded []RecordedSet
}

func newEvictionCheck(ctx context.Context, run Run) (check evictionCheck, err error) {
	check.declared = run.Definition.Product
	for name, value := range run.Parameters {
		if !strings.EqualFold(name, product.ParameterSettings) { // Templates ignore the case of a parameter's name.
			continue
		}
		for _, eviction := range product.Evictions() {
			if dataloss.ScopeOfPolicy(eviction, core.StringAt(value, eviction.Policy)) != dataloss.NoKeys {
				check.settings, check.eviction = value, eviction
			}
		}
	}
	if check.settings == nil {
		return check, nil
	}

	for _, o := range run.Previous {
		if dataloss.KindOf(o.ID, "") == dataloss.StatefulSet {
			check.sets = append(check.sets, o.ID)
		}
	}
	if read := run.DataRule().RecordedSets; read != nil {
		check.recorded, err = read(ctx)
	}
	for _, set := range check.recorded {
		if !slices.ContainsFunc(check.sets, set.ID.Equal) {
			check.sets = append(check.sets, set.ID)
		}
	}
	return check, err
}

func (check evictionCheck) losses(changes []change.Change) (losses []Loss) {
	for _, id := range check.sets {
		if instance := check.instance(id, changes); instance != "" {
			losses = append(losses, Loss{Object: id.Name(), Instance: instance, Action: change.Update})
		}
	}
	return losses
}

// instance returns the [Loss].Instance for a StatefulSet, or "" if it evicts no more than before. If the preview does not show that, the
// consent is one for the settings.
func (check evictionCheck) instance(id core.ID, changes []change.Change) string {
	c := changeOf(id, changes)
	eviction := c.Eviction
	switch c.Action {
	case change.Update, change.Replace, change.Unknown:
	case change.Create:
		i := slices.IndexFunc(check.recorded, func(set RecordedSet) bool { return set.ID.Equal(id) })
		if i < 0 {
			return ""
		}
		eviction.From, eviction.Instance = check.recorded[i].Eviction, check.recorded[i].UID
	default:
		return ""
	}

	switch {
	case eviction.To.Exceeds(eviction.From):
		return fmt.Sprintf("%s %d %d", eviction.Instance, eviction.To.Scope, eviction.To.Limit)
	case eviction.To.Scope == dataloss.NoKeys && (check.isServer(id, changes) || c.Action == change.Unknown):
		limit, _, _ := core.LookupPointer(check.settings, "/"+check.eviction.Limit)
		return fmt.Sprintf("%s %s %v", eviction.Instance, core.StringAt(check.settings, check.eviction.Policy), limit)
	}
	return ""
}

// isServer reports whether a StatefulSet is sure to repeat the settings. Other recipes may have a parameter of the same name.
func (check evictionCheck) isServer(id core.ID, changes []change.Change) bool {
	var objects []string
	for _, c := range changes {
		if !c.ID.IsZero() {
			objects = append(objects, c.ID.Name())
		}
	}
	return product.IsServerName(id.Name(), check.declared) || product.GuessIsServer(id.Name(), objects)
}

// changeOf returns the change of an object. Without one, it returns an unknown change that may be the object's, or zero.
func changeOf(id core.ID, changes []change.Change) (unknown change.Change) {
	for _, c := range changes {
		if c.ID.Equal(id) {
			return c
		}
		if c.ID.IsZero() && c.Action == change.Unknown && c.Address != OutputsAddress {
			unknown = c
		}
	}
	return unknown
}

// checkEviction refuses a run that may let a server evict more of its keys, unless it has the consent that the rule for data requires.
// Only a run with such a setting is previewed for this.
func (e *Engine) checkEviction(ctx context.Context, driver Driver, run Run) error {
	rule := run.DataRule()
	if !rule.NeedsConsent {
		return nil
	}
	check, err := newEvictionCheck(ctx, run)
	if err != nil || len(check.sets) == 0 {
		return err
	}

	preview, err := e.previewQuietly(ctx, driver, run)
	if errors.Is(err, ErrNoPreview) {
		preview.Changes = []change.Change{{Action: change.Unknown}}
	} else if err != nil {
		return err
	}
	_, err = rule.Check(check.losses(preview.Changes))
	return err
}

// noteEvictions says in the changes of a preview that a server may evict keys, and which consent the run lacks.
func noteEvictions(ctx context.Context, run Run, changes []change.Change) error {
	check, err := newEvictionCheck(ctx, run)
	if err != nil || len(check.sets) == 0 {
		return err
	}

	for i, c := range changes {
		if !slices.ContainsFunc(check.sets, c.ID.Equal) || check.instance(c.ID, changes) == "" {
			continue
		}
		changes[i].Detail = "its pods restart, and may evict keys that they have kept so far"
		if step := run.DataRule().MissingConsent(check.losses(changes)); step != "" {
			changes[i].Detail += ": the run is refused until you " + step
		}
	}
	return nil
}
