package plan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// deletes reports whether an object is deleted or replaced.
func deletes(o arm.ObjectForecast) bool { return change.Action(o.Action).Destroys() }

func isUnknown(o arm.ObjectForecast) bool { return o.Action == string(change.Unknown) }

func isBudget(o arm.ObjectForecast) bool {
	id, _ := core.ParseID(o.ID) // An object without an id is not in Kubernetes.
	return change.IsDisruptionBudget(id)
}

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

// destructionOf says what a forecast destroys or may destroy, or returns "".
func (r row) destructionOf(f arm.ResourceForecast) string {
	for _, o := range f.Objects {
		switch {
		case r.isConnectionSecret(o.ID), releasesRole(o), deletes(o) && isBudget(o):
		case deletes(o) && !f.DataLoss && taskKind(o) != "": // It has finished.
		case deletes(o):
			return fmt.Sprintf("%ss %s of %s", strings.ToLower(o.Action), objectName(o), nameOf(r.ID))
		case abandonsData(o):
			return fmt.Sprintf("stops using %s of %s", objectName(o), nameOf(r.ID))
		case isUnknown(o) && r.Before != nil:
			return fmt.Sprintf("may delete or replace %s of %s", objectName(o), nameOf(r.ID))
		}
	}
	if len(f.Abandons) > 0 {
		return r.describeAbandonment(f.Abandons)
	}
	if len(f.Withdrawn) > 0 {
		return r.describeWithdrawal(f.Withdrawn)
	}
	if isIncomplete(f) && r.Before != nil && !r.Stateless {
		return r.describeUnknown(f)
	}
	return ""
}

func (r row) describeUnknown(f arm.ResourceForecast) string {
	if f.Conflict {
		return fmt.Sprintf("conflicts with another client's change to the objects of %s, so it cannot be previewed, and fails without "+
			"--force-conflicts or the annotation %s=true", nameOf(r.ID), radapp.AnnotationForceConflicts)
	}
	return "may delete or replace objects of " + nameOf(r.ID)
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

// describeAbandonment names the first of some moves to empty volumes, or returns "".
func (r row) describeAbandonment(moves []string) string {
	if len(moves) == 0 {
		return ""
	}
	return fmt.Sprintf("abandons data: %s %s", nameOf(r.ID), moves[0])
}

func (r row) describeWithdrawal(names []string) string {
	return fmt.Sprintf("withdraws %s of %s from workloads", core.Truncate(strings.Join(names, ", "), 200), nameOf(r.ID))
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

// destruction names the first destructive change of a plan, or returns "". What cannot be predicted counts.
func (c *content) destruction(mayName func(core.ID) bool) string {
	var found []difference
	for _, e := range c.Changes {
		switch action := e.action(); {
		case action == change.Delete && !e.Spent:
			found = append(found, difference{e.Resource, "deletes " + e.name()})
		case action == change.Unknown:
			found = append(found, difference{e.Resource, "may delete or replace " + e.name()})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.Rows)) {
		r := c.Rows[key]
		if destruction := cmp.Or(r.Destruction, r.Abandonment, r.destructionOf(c.Forecasts[key])); destruction != "" {
			found = append(found, difference{r.ID, destruction})
		}
	}
	if i := slices.IndexFunc(found, func(d difference) bool { return d.about.IsZero() || mayName(d.about) }); i >= 0 {
		return found[i].text
	}
	if len(found) > 0 {
		return "deletes, replaces or moves something in another resource group, or may do so"
	}
	return c.Destruction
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
	destruction, changes := r.content.destruction(r.mayName), r.content.changesAnything()
	r.State, r.Destructive, r.Summary = arm.PlanReady, destruction != "", r.content.count()
	for _, p := range policies.of(r.content.concerned...) {
		if !p.demands(changes, destruction != "") {
			continue
		}
		r.State, r.Environments = arm.PlanWaiting, append(r.Environments, p.environment.String())
		if destruction != "" {
			r.Reason = "it " + destruction
		} else {
			r.Reason = "environment " + p.environment.Name() + " requires approval of every change"
		}
	}
}

// explain gives a waiting plan the reason that the caller may see, which can name more than the stored one.
func (r *record) explain(ctx context.Context) {
	visible := r.viewer(ctx)
	destruction := r.content.destruction(func(id core.ID) bool { return r.mayName(id) || visible(id) })
	if destruction != "" && r.State == arm.PlanWaiting {
		r.Reason = "it " + destruction
	}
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
