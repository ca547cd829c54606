package azure

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// This file completes a request with what a PUT would otherwise take away from a live resource.

// merged says how a request differs from its declaration.
type merged struct {
	// inline holds the paths of the owner's inline children after the write, and undeclared those that stay in a list that lacks them.
	inline, undeclared []string
	// drops reports that the write deletes an inline child.
	drops bool
	// ignored holds the pointers of the fields that keep the value of another client.
	ignored []string
	// etag is set if the request has the children of a live resource, and would delete one that was added since.
	etag string
}

// merge builds the request from the declaration and the live resource, which is nil before its creation.
func (w *write) merge(live map[string]any) error {
	w.body, w.merged = w.declared, merged{}
	if live != nil {
		w.keepValues(live)
	}
	for _, list := range w.facts().inline {
		if err := w.keepChildren(list, live); err != nil {
			return err
		}
		w.etag = core.StringAt(live, "etag")
	}
	// A write that fails may have created some of the children, and deleted none.
	w.state.Ref.Inline = slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.r.Recorded.Inline, w.inline))))
	switch {
	case w.isSameDeclaration():
	case len(w.ignored) > 0:
		w.state.Note = "it keeps the ignored values that another client has set: " + enumerate(w.ignored)
	case len(w.undeclared) > 0 && w.r.Recorded.Applied != "" && w.r.Recorded.Fields == "":
		w.state.Note = "it keeps its " + enumerate(w.undeclared) + ", because an earlier version did not record who made them: " +
			"delete in Azure those that have left the template"
	}
	return nil
}

// keepValues copies into the request the live values that others have set and that the drift policy lets them keep.
func (w *write) keepValues(live map[string]any) {
	c := w.r.Conflicts
	if c.Ignored == nil && !c.KeepAdded {
		return
	}
	ignores := func(p pair) bool { return c.Ignored != nil && c.Ignored(w.r.ID, p.pointer) }
	f, same := w.fingerprints(), w.isSameDeclaration()
	var visit func(p pair) any
	visit = func(p pair) any {
		switch {
		case p.declared != nil || p.isItem:
			// A field that is new in the template gets its declared value, and a list item that the template no longer has is removed.
			if ignores(p) && f.hasChanged(p) && (same || p.declared != nil && f.knows(p)) {
				w.ignored = append(w.ignored, p.pointer)
				return p.live
			}
			return p.declared
		case strings.HasPrefix(p.pointer, "/tags/") && c.KeepAdded, ignores(p) && strings.Count(p.pointer, "/") > 1:
			return p.live
		case p.pointer == "/tags": // A request without tags keeps them all.
			return nil
		}
		p.declared = map[string]any{} // An ignored value may be deeper in an object that is not declared.
		if _, isObject := p.live.(map[string]any); isObject && p.pointer != "/systemData" {
			if found := p.walk(visit).(map[string]any); len(found) > 0 {
				return found
			}
		}
		return nil
	}
	w.body = w.fields(live).walk(visit).(map[string]any)
}

// withTags returns a copy of a resource with other tags.
func withTags(resource, tags map[string]any) map[string]any {
	resource = maps.Clone(resource)
	resource["tags"] = tags
	return resource
}

// patchTags sets the declared tags of a resource. Unlike a PUT, that changes nothing else, and needs none of its secrets.
func (w *write) patchTags(ctx context.Context) error {
	var live map[string]any
	err := w.retry(ctx, w.address, w.r.Hooks, func() (err error) {
		if live, err = w.read(ctx, w.address); err != nil || live == nil {
			return cmp.Or(err, extension.ErrChanged)
		}
		if err := w.claim(ctx, live); err != nil {
			return err
		}
		tags := map[string]any{}
		maps.Copy(tags, tagsOf(live))
		for name, v := range tagsOf(w.declared) {
			name, _ = field(tags, name)
			tags[name] = v
		}
		first, err := w.send(ctx, request{method: http.MethodPatch, path: w.id, version: w.version, body: map[string]any{"tags": tags}})
		if err == nil {
			_, err = w.await(ctx, first, w.r.Hooks)
		}
		if err == nil {
			live, _, err = w.awaitResult(ctx, first.object(), live, first.isAsync())
		}
		return err
	})
	switch {
	case errors.Is(err, extension.ErrChanged):
		return err
	case err == nil && !shows("tags", live["tags"], w.declared["tags"]):
		return core.Errorf(core.CodeConflict, "Azure has not kept the tags of %s: deploy it again", w.address).WithTarget(w.id)
	}
	return w.explain(ctx, "set the tags of", w.address, err)
}
