package azure

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// This file handles the children that are also items of a list in their parent. Azure deletes those that a PUT of the parent lacks,
// so the request has every live one, except those that the owner has declared in the list and that have left the template.

// items returns the list in a resource, and whether the resource has it.
func (l inlineList) items(resource map[string]any) ([]any, bool) {
	_, v := field(propertiesOf(resource), l.property)
	items, ok := v.([]any)
	return items, ok
}

// with returns a copy of a resource with other items in the list.
func (l inlineList) with(resource map[string]any, items []any) map[string]any {
	return withProperty(resource, l.property, append([]any{}, items...))
}

// path returns the rest of a child's ID after that of its parent, in lower case. The key of an item without an ID takes the place
// of its name. The result is empty if the item does not say which child it is.
func (l inlineList) path(item any) string {
	id := textOf(item, "id")
	name := cmp.Or(textOf(item, "name"), id[strings.LastIndexByte(id, '/')+1:])
	if len(l.key) > 0 {
		name = textOf(item, l.key[0])
		for _, part := range l.key[1:] {
			if name != "" && textOf(item, part) != "" {
				name += "_" + textOf(item, part)
			}
		}
	}
	if name == "" {
		return ""
	}
	return strings.ToLower(l.child + "/" + name)
}

// paths returns the paths of the items in a resource that say which child they are.
func (l inlineList) paths(resource map[string]any) (paths []string) {
	items, _ := l.items(resource)
	for _, item := range items {
		if path := l.path(item); path != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// counterparts returns a live resource whose list has only the children that a body declares, in that order. A missing one is nil.
func (l inlineList) counterparts(live, declared map[string]any) map[string]any {
	wanted, _ := l.items(declared)
	items, _ := l.items(live)
	items, own := slices.Clone(items), make([]any, len(wanted))
	for i, item := range wanted {
		path := l.path(item)
		if j := slices.IndexFunc(items, func(other any) bool { return l.path(other) == path }); j >= 0 {
			own[i] = items[j]
			items = slices.Delete(items, j, j+1)
		}
	}
	return l.with(live, own)
}

// lists returns the inline lists in the body of a resource, and the ID of the parent of their items. An action that adds
// items has the list of its parent.
func (a address) lists() (lists []inlineList, parent string) {
	if list, ok := a.inlineIn(); ok && a.facts().has(isAction) && !strings.HasSuffix(strings.ToLower(a.id), "/remove") {
		return []inlineList{list}, azureid.Parent(a.id)
	}
	return a.facts().inline, a.id
}

// Inline implements [extension.Target].
func (*Target) Inline(r extension.Resource) (children []core.ID) {
	id, _ := azureid.ARMID(r.ID)
	lists, parent := address{id: id}.lists()
	for _, list := range lists {
		for _, path := range list.paths(r.Properties) {
			if child, err := azureid.Parse(parent + "/" + path); err == nil {
				children = append(children, child)
			}
		}
	}
	return children
}

// withoutOthers returns a live resource without the inline children that the template does not declare in it.
func (w *write) withoutOthers(live map[string]any) map[string]any {
	lists, _ := w.lists()
	for _, list := range lists {
		if _, declared := list.items(w.declared); declared {
			live = list.counterparts(live, w.declared)
		}
	}
	return live
}

// keepChildren puts the live children that must stay into a list of the request, and notes those that are the owner's.
func (w *write) keepChildren(list inlineList, live map[string]any) error {
	wanted, declared := list.items(w.body)
	items, _ := list.items(live)
	wanted, w.inline = slices.Clone(wanted), append(w.inline, list.paths(w.declared)...)
	// While a preview lacks the names of some items, these may be any of the owner's children.
	at := strings.ToLower("/properties/" + list.property + "/")
	vague := len(list.paths(w.declared)) < len(wanted)
	if slices.ContainsFunc(w.r.Unevaluated, func(pointer string) bool { return strings.HasPrefix(at, strings.ToLower(pointer)+"/") }) {
		return nil
	}
	var sent []any
	for _, item := range items {
		path := list.path(item)
		i := slices.IndexFunc(wanted, func(other any) bool { return list.path(other) == path })
		if i < 0 && vague && w.wasInline(path, live) {
			i = slices.IndexFunc(wanted, func(other any) bool { return list.path(other) == "" })
		}
		if i >= 0 {
			sent = append(sent, wanted[i])
			wanted = slices.Delete(wanted, i, i+1)
			continue
		}
		stays, err := w.stays(path, live)
		if err != nil {
			return err
		}
		if w.drops = w.drops || !stays; stays {
			sent = append(sent, item)
		}
		if stays && declared {
			w.undeclared = append(w.undeclared, path)
		}
	}
	if declared || len(items) > 0 {
		w.body = list.with(w.body, append(sent, wanted...))
	}
	return nil
}

// stays reports whether a write keeps a live child that its body does not declare.
func (w *write) stays(path string, live map[string]any) (bool, error) {
	if slices.Contains(w.inline, path) || !w.wasInline(path, live) {
		return true, nil
	}
	how := extension.DeclaredInline
	child, err := azureid.Parse(w.id + "/" + path)
	if err == nil && w.r.Elsewhere != nil {
		how, err = w.r.Elsewhere(child)
	}
	if how == extension.DeclaredInline {
		w.inline = append(w.inline, path)
	}
	return how != extension.Undeclared, err
}

// wasInline reports whether the last write has declared a child in its list.
func (w *write) wasInline(path string, live map[string]any) bool {
	mark := tagOf(live, OwnerTag)
	return path != "" && (slices.Contains(w.r.Recorded.Inline, path) ||
		strings.HasPrefix(mark, markNone) && strings.Contains(mark, inlineMark([]string{path})))
}

// maxMarkedChildren is the number of children whose hashes fit into the value of a tag.
const maxMarkedChildren = 34

// inlineMark returns the part of a deployment's mark that tells the next one, which may have no journal, which children it has declared.
func inlineMark(paths []string) (mark string) {
	for _, path := range slices.Sorted(slices.Values(paths))[:min(len(paths), maxMarkedChildren)] {
		mark += "." + digest(nil, path)[:6]
	}
	return mark
}

// enumerate lists the first names for a message.
func enumerate(names []string) string {
	const shown = 10
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + " and " + strconv.Itoa(len(names)-shown) + " more"
	}
	return strings.Join(names, ", ")
}
