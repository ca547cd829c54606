package azure

import (
	"context"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// This file reads resources, also those that have no GET or that hide their values.

// fieldUnreadable marks the object that stands in for a resource that cannot be read. It is not known whether that exists.
const fieldUnreadable = "@unreadable"

func isUnreadable(live map[string]any) bool { return live[fieldUnreadable] != nil }

func propertiesOf(resource map[string]any) map[string]any {
	properties, _ := resource["properties"].(map[string]any)
	return properties
}

// identify returns an object with the fields that the ID of a resource determines.
func (a address) identify() map[string]any {
	kind, _ := azureid.Name(a.id)
	return map[string]any{"id": a.id, "name": path.Base(a.id), "type": kind, "properties": map[string]any{}}
}

func (a address) unreadable() map[string]any {
	live := a.identify()
	live[fieldUnreadable] = true
	return live
}

// ownFields removes from an answer the tags that are not those of the resource itself.
func (a address) ownFields(live map[string]any) map[string]any {
	if a.facts().has(noTags) {
		delete(live, "tags")
	}
	return live
}

// read returns the live resource, or nil if it does not exist. See [isUnreadable] for a type that cannot be read.
func (t *Target) read(ctx context.Context, a address) (map[string]any, error) {
	q, facts := request{method: http.MethodGet, path: a.id, version: a.version}, a.facts()
	switch {
	case facts.has(hasHead):
		q.method = http.MethodHead
	case facts.has(noGet):
		return t.readThroughParent(ctx, a)
	}
	answer, err := t.send(ctx, q)
	switch r := refusalOf(err); {
	case r.isMissing(), r.isUnregistered(): // A subscription has no resources of a provider that it has not registered.
		return nil, nil
	case r.isUnsupported() && !a.isTopLevel(), facts.has(hasHead) && r.status == http.StatusNotImplemented:
		return a.unreadable(), nil
	case err != nil:
		return nil, t.explain(ctx, "read", a, err)
	case facts.has(hasHead):
		return a.identify(), nil
	}
	return a.ownFields(answer.object()), nil
}

// readThroughParent reads a resource without a GET, which certainly does not exist if its parent does not. An action shows the
// list of its parent that it changes.
func (t *Target) readThroughParent(ctx context.Context, a address) (map[string]any, error) {
	parent, err := t.read(ctx, a.parent())
	list, inline := a.inlineIn()
	switch {
	case refusalOf(err).status == http.StatusForbidden: // A role may allow only the child.
	case parent == nil:
		return nil, err
	case inline && a.facts().has(isAction):
		live := a.identify()
		_, propertiesOf(live)[list.property] = field(propertiesOf(parent), list.property)
		return live, nil
	}
	return a.unreadable(), nil
}

// readBy returns the live resource as it is compared with the declaration.
func (w *write) readBy(ctx context.Context, read func(context.Context, address) (map[string]any, error)) (map[string]any, error) {
	live, err := read(ctx, w.address)
	for _, s := range w.facts().shown {
		if err == nil && live != nil && !isBusy(live) {
			live, err = w.withShown(ctx, live, s)
		}
	}
	return w.view(live), err
}

// withShown returns a live resource with the declared values that only its child shows.
func (w *write) withShown(ctx context.Context, live map[string]any, s shownByChild) (map[string]any, error) {
	declared := objectIn(w.declared, s.property)
	if len(declared) == 0 {
		return live, nil
	}
	child, err := w.read(ctx, address{w.id + "/" + s.child, w.version})
	if refusalOf(err).status == http.StatusForbidden { // A role may allow only the parent.
		w.unshown = err
		return live, nil
	}
	if err != nil {
		return nil, err
	}

	object := objectIn(live, s.property)
	for key := range declared {
		isSecret := func(h hiddenValues) bool {
			return strings.EqualFold(path.Join(h.path...), path.Join("properties", s.property, key))
		}
		if _, v := field(propertiesOf(child), key); v != nil && !slices.ContainsFunc(w.facts().hidden, isSecret) {
			spelling, _ := field(object, key)
			object[spelling] = v
		}
	}
	return withProperty(live, s.property, object), nil
}

// objectIn returns a copy of an object among the properties of a resource. The copy is never nil.
func objectIn(resource map[string]any, property string) map[string]any {
	_, v := field(propertiesOf(resource), property)
	object, _ := v.(map[string]any)
	return maps.Collect(maps.All(object))
}

// withProperty returns a copy of a resource with another value for one of its properties.
func withProperty(resource map[string]any, property string, value any) map[string]any {
	properties, changed := maps.Collect(maps.All(propertiesOf(resource))), maps.Clone(resource)
	name, _ := field(properties, property)
	properties[name], changed["properties"] = value, properties
	return changed
}

// view returns a live resource without the parts of its parent or scope that the declaration does not concern.
func (w *write) view(live map[string]any) map[string]any {
	var properties map[string]any
	switch {
	case live == nil || isUnreadable(live):
		return live
	case w.facts().has(isAction):
		properties = w.policiesInEffect(live)
	case w.isTagsOfScope():
		properties = w.setAsideKeptTags(live)
	default:
		return live
	}
	live = maps.Clone(live)
	live["properties"] = properties
	return live
}

// These values of [write].hidden say that nothing shows whether the hidden values have changed, and that a lock prevents both
// their listing and their change.
const (
	hiddenUnknown = "unknown"
	hiddenLocked  = "locked"
)

// readHidden sets [write].hidden to a text that changes with the declared values that a GET does not show, as far as the table says
// how. Listed values are secrets, and leave this function only as a keyed hash.
func (w *write) readHidden(ctx context.Context, live map[string]any) {
	w.hidden = ""
	for _, h := range w.facts().hidden {
		_, _, declared := core.LookupPointer(w.body, "/"+strings.Join(h.path, "/"))
		switch {
		case !declared || len(w.r.HashKey) == 0:
			continue
		case h.action == "":
			w.hidden += core.StringAt(live, "properties", h.version)
			continue
		}
		answer, err := w.send(ctx, request{method: http.MethodPost, path: path.Join(w.id, h.action), version: w.version})
		switch listed := propertiesOf(answer.object()); {
		case refusalOf(err).isLocked():
			w.hidden = hiddenLocked
			return
		case listed == nil:
			w.hidden = hiddenUnknown
			return
		default:
			w.hidden += digest(w.r.HashKey, listed)
		}
	}
	if w.unshown != nil {
		w.hidden = hiddenUnknown
	}
	// A setting always exists, so it may have been reset together with its parent without ever appearing as missing.
	if w.hidden == "" && (isUnreadable(live) || (w.state.Found || w.facts().has(alwaysExists)) && w.showsNothing(live)) {
		w.hidden = hiddenUnknown
	}
}

// showsNothing reports whether the declaration has properties, and a live resource has none of them.
func (w *write) showsNothing(live map[string]any) bool {
	for name := range propertiesOf(w.body) {
		if _, v := field(propertiesOf(live), name); v != nil {
			return false
		}
	}
	return !shows("properties", live["properties"], w.body["properties"])
}
