package plan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// deletes reports whether an object is deleted or replaced.
func deletes(o arm.ObjectForecast) bool { return change.Action(o.Action).Destroys() }

func isUnknown(o arm.ObjectForecast) bool { return o.Action == string(change.Unknown) }

// isIncomplete reports whether a run may change objects that its forecast does not list.
func isIncomplete(f arm.ResourceForecast) bool {
	return f.Reason != "" && f.Effect != arm.EffectNone && f.Effect != arm.EffectSkip
}

// isConnectionSecret reports whether an id is that of the Secret of a stateless driver. Its name is a hash of the connection data,
// so replacing it loses nothing, and its next name cannot always be known.
func (r row) isConnectionSecret(object string) bool {
	id, err := core.ParseID(object)
	return r.Stateless && err == nil && strings.EqualFold(id.Type(), "core/Secret")
}

// conflict returns the error for a request that writes a resource whose run would fail at a field of another client, or nil.
func (c *content) conflict() error {
	for _, e := range c.Changes {
		if f := c.Forecasts[e.Resource.Key()]; f.Conflict {
			return core.Errorf(core.CodeConflict, "nothing was changed, because %s would fail even with an approval: %s",
				nameOf(e.Resource), f.Reason).WithTarget(e.Resource.String())
		}
	}
	return nil
}

// changesObjects reports whether a forecast has any change that an approval must cover.
func changesObjects(f arm.ResourceForecast) bool {
	objects := slices.ContainsFunc(f.Objects, func(o arm.ObjectForecast) bool { return !releasesRole(o) })
	return objects || len(f.Outputs) > 0 || len(f.Withdrawn) > 0 || isIncomplete(f)
}

// changes reports whether the row itself is known to change.
func (r row) changes() bool {
	return r.Deleted || r.Before == nil || r.After != nil && !maps.Equal(r.Before, r.After)
}

// changesAnything reports whether applying the plan may change something.
func (c *content) changesAnything() bool {
	for key, r := range c.Rows {
		if r.changes() || changesObjects(c.Forecasts[key]) {
			return true
		}
	}
	return slices.ContainsFunc(c.Changes, func(c entry) bool { return c.action() != change.None && c.action() != change.Ignore })
}

// maxChanged limits the ids that the summary of a plan lists as changed.
const maxChanged = 200

// changed returns the first of the applications, and then of the resources, that applying the plan may change.
func (c *content) changed() []core.ID {
	listed := map[string]bool{}
	for _, e := range c.Changes {
		listed[e.Resource.Key()] = e.action() != change.None && e.action() != change.Ignore
	}
	var applications, resources []core.ID
	for _, key := range slices.Sorted(maps.Keys(c.Rows)) {
		r := c.Rows[key]
		if r.Foreign || !listed[key] && !r.changes() && !changesObjects(c.Forecasts[key]) {
			continue
		}
		resources = append(resources, r.ID)
		if !r.application.IsZero() && len(applications) < maxChanged && !slices.ContainsFunc(applications, r.application.Equal) {
			applications = append(applications, r.application)
		}
	}
	all := append(applications, resources...)
	return all[:min(len(all), maxChanged)]
}

// deletesAnything reports whether the plan lists a deletion, even one that destroys nothing.
func (c *content) deletesAnything() bool {
	for key, f := range c.Forecasts {
		if slices.ContainsFunc(f.Objects, func(o arm.ObjectForecast) bool { return deletes(o) && !c.Rows[key].isConnectionSecret(o.ID) }) {
			return true
		}
	}
	return slices.ContainsFunc(c.Changes, func(e entry) bool { return e.action() == change.Delete })
}

// protects reports whether the plan makes an environment demand approval.
func (c *content) protects() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Rows)), func(r row) bool { return r.Protects })
}

// isIncomplete reports whether the run may write resources that the plan does not list.
func (c *content) isIncomplete() bool {
	return slices.ContainsFunc(c.Changes, func(c entry) bool { return c.action() == change.Unknown }) ||
		slices.ContainsFunc(slices.Collect(maps.Values(c.Forecasts)), isIncomplete)
}

// assess fills in what follows from the content of a new plan.
func (r *record) assess(policies Policies) {
	effects, changes := r.content.effects(r.mayName), r.content.changesAnything()
	r.State, r.Summary = arm.PlanReady, r.content.count()
	r.Destructive = slices.ContainsFunc(effects, effect.isDestructive)
	for _, p := range policies.of(r.content.concerned...) {
		if p.demands(changes, r.Destructive) {
			r.State, r.Environments = arm.PlanWaiting, append(r.Environments, p.environment.String())
			r.Reason = reasonOf(effects, p.environment.Name())
		}
	}
}

// explain gives a waiting plan the reason that the caller may see, which can name more than the stored one. It returns the effects that
// the caller may see.
func (r *record) explain(ctx context.Context) []effect {
	visible := r.viewer(ctx)
	effects := r.content.effects(func(id core.ID) bool { return r.mayName(id) || visible(id) })
	if r.State == arm.PlanWaiting && slices.ContainsFunc(effects, effect.isDestructive) {
		r.Reason = reasonOf(effects, "")
	}
	return effects
}

// count summarizes the changes of resources, and the objects that their recipes delete or replace.
func (c *content) count() string {
	counts := map[change.Action]int{}
	for _, e := range c.Changes {
		counts[e.action()]++
	}
	objects := 0
	for key, f := range c.Forecasts {
		for _, o := range f.Objects {
			if deletes(o) && !c.Rows[key].isConnectionSecret(o.ID) {
				objects++
			}
		}
	}
	var parts []string
	for _, part := range []struct {
		n    int
		text string
	}{
		{counts[change.Create], "to create"}, {counts[change.Update], "to change"}, {counts[change.Delete], "to delete"},
		{counts[change.Retain], "to detach"}, {counts[change.Unknown], "unknown"}, {objects, "to delete or replace in recipes"},
	} {
		if part.n > 0 {
			parts = append(parts, fmt.Sprint(part.n, " ", part.text))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "no changes")
}

// unknownIn describes the values of changes that are known only during the run.
func unknownIn(changes []entry) (all []string) {
	for _, e := range changes {
		if e.Reason != "" && (e.Partial || e.action() == change.Unknown) {
			all = append(all, e.name()+": "+e.Reason)
		}
		for _, f := range e.Effects {
			id, err := core.ParseID(f.ID)
			if err != nil {
				continue
			}
			if isIncomplete(f) {
				all = append(all, nameOf(id)+": "+f.Reason)
			}
			for _, o := range f.Objects {
				if isUnknown(o) {
					all = append(all, fmt.Sprintf("%s of %s: %s", objectName(o), nameOf(id), cmp.Or(o.Reason, "its change is not known")))
				}
			}
		}
	}
	return all
}
