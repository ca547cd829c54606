package helm

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// Many charts render a Secret only in an installation, or an object only while a lookup does not find it. That is no order to delete it.

// findRenderedOnce sets r.once. If the chart has stopped rendering a Secret, or an object that it looks up, it is rendered once more as an
// installation that does not find these. The objects that this brings back are still a part of the release.
func (d *Driver) findRenderedOnce(ctx context.Context, r *release, q wire.Request) error {
	var absent []*object
	for _, o := range r.recorded() {
		isLookedUp := slices.ContainsFunc(r.lookedUp, func(l wire.Lookup) bool { return o.answers(l) })
		if hasObject(r.objects, o.ref.ID) || hasObject(r.hooks, o.ref.ID) || !o.is("Secret") && (!isLookedUp || o.runsToEnd()) {
			continue
		}
		if live, err := r.lookup(ctx, o); err != nil && !core.IsCode(err, core.CodeForbidden) {
			return err
		} else if live != nil {
			absent = append(absent, o)
		}
	}
	if len(absent) == 0 {
		return nil
	}
	installation := *q.Release
	installation.Install, installation.Revision = true, 1
	q.Release = &installation
	rendered, err := d.call(ctx, q, without(absent, r.lookups()))
	if err != nil {
		return err
	}
	manifests := reader{served: r.served, namespace: r.run.Scope.Namespace}
	var first []*object
	for _, m := range slices.Concat(rendered.Objects, rendered.Hooks) {
		if o, err := manifests.decode(ctx, m); err == nil {
			first = append(first, o)
		}
	}
	// A chart that cannot be rendered in this way proves nothing, so its objects stay.
	r.once = slices.DeleteFunc(absent, func(o *object) bool { return rendered.Error == "" && !slices.ContainsFunc(first, o.sameName) })
	return nil
}

// keepUnread adds to r.once all that a rendering lacks, if Helm has not read the whole output of some templates.
func (r *release) keepUnread(templates []string) {
	if len(templates) == 0 {
		return
	}
	r.warnings = append(r.warnings, "no object is removed from the release, because Helm does not read all that "+
		core.Truncate(strings.Join(templates, ", "), 500)+` renders: put a line "---" before each object`)

	present := slices.Concat(r.objects, r.hooks, r.once)
	for _, o := range r.recorded() {
		if !hasObject(present, o.ref.ID) && !o.runsToEnd() {
			r.once = append(r.once, o)
		}
	}
}

// answers reports whether a lookup returns the object, alone or in a list.
func (o *object) answers(l wire.Lookup) bool {
	return l.Kind == o.GetKind() && (l.Name == "" || l.Name == o.GetName()) &&
		(l.Namespace == "" || o.GetNamespace() == "" || l.Namespace == o.GetNamespace())
}

// without returns a lookup that does not find some objects.
func without(hidden []*object, lookup lookupFunc) lookupFunc {
	return func(ctx context.Context, l wire.Lookup) (map[string]any, error) {
		isHidden := func(v any) bool {
			fields, _ := v.(map[string]any)
			one := l
			one.Namespace, one.Name = core.StringAt(fields, "metadata", "namespace"), core.StringAt(fields, "metadata", "name")
			return slices.ContainsFunc(hidden, func(o *object) bool { return o.answers(one) })
		}
		found, err := lookup(ctx, l)
		if items, isList := found["items"].([]any); isList && l.Name == "" {
			found = maps.Clone(found)
			found["items"] = slices.DeleteFunc(slices.Clone(items), isHidden)
		} else if found != nil && isHidden(found) {
			found = nil
		}
		return found, err
	}
}

// renderedOnce returns the hooks or the other objects of r.once.
func (r *release) renderedOnce(hooks bool) []*object {
	return slices.DeleteFunc(slices.Clone(r.once), func(o *object) bool { return o.isHook() != hooks })
}

// remaining returns the entries that stay in the inventory although the run does not apply them with the chart's objects.
func (r *release) remaining() []core.Output {
	all := r.remainingHooks(r.hooks, r.objects)
	for _, o := range r.renderedOnce(false) {
		entry, _ := r.entry(o)
		all = append(all, entry)
	}
	return all
}
