package deploy

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/azureid"
	"github.com/radial-project/radial/internal/engine/extension"
)

// This file finds the resources that a template no longer writes under their recorded ID, and that it still needs.

// nameSet holds resources under each of their names. One resource has several, because scopes, type aliases and API
// groups lead to it in several ways.
type nameSet map[string]bool

func (s nameSet) add(names []string) {
	for _, name := range names {
		s[name] = true
	}
}

func (s nameSet) has(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return s[name] })
}

// namesOf returns the names of the resource that a reference identifies.
func (r *run) namesOf(ref extension.Ref) (names []string) {
	if ref.ID.IsZero() {
		return nil
	}
	if r.api != nil {
		ref.ID = r.api.Canonical(ref.ID)
	}
	names = append(names, ref.ID.Key())
	if !strings.EqualFold(ref.ID.Plane.Type, providerKubernetes) || ref.ConfigID == "" {
		return names
	}
	if ref.UID != "" {
		names = append(names, ref.ConfigID+"#"+ref.UID)
	}
	ref.ID.Plane.Name = ref.ConfigID // The name of a cluster depends on the scope.
	return append(names, ref.ID.Key())
}

// namesOfAffected is [run.namesOf] for a deletedResources entry, whose reference may lack the ID.
func (r *run) namesOfAffected(a Affected, ref extension.Ref) []string {
	if id, err := core.ParseID(a.Output); err == nil {
		ref.ID = id
	}
	return append(r.namesOf(ref), a.Key())
}

// stale returns the entries of [Request].Previous that the owner manages and that no resource of the run has claimed.
func (r *run) stale() []core.Output {
	return slices.DeleteFunc(slices.Clone(r.req.Previous), func(o core.Output) bool { return !o.Managed || r.claimed[o.ID.Key()] != nil })
}

// findExisting identifies the existing resources that the run or its owner might otherwise delete. They are identified on
// demand, so it binds those that have the kind of a stale output or of a deletedResources entry.
func (r *run) findExisting(ctx context.Context) error {
	kinds := map[string]bool{}
	for _, o := range r.stale() {
		if h, err := readHandle(o); err == nil {
			kinds[kindName(h.Ref.Type)] = true
		}
	}
	for _, f := range r.root.frames() {
		for _, d := range f.expansion.Deleted {
			kinds[kindName(d.Type)] = true
		}
	}
	var nodes []*node
	r.root.walk(func(n *node) {
		if x := n.res.Extension; len(kinds) > 0 && n.res.Existing && !n.res.Deployment && !n.res.Uncertain &&
			(x == nil || extension.ImportsControlPlane(x.Provider) || kinds[kindName(n.res.Type)]) {
			nodes = append(nodes, n)
		}
	})
	return r.forEach(ctx, len(nodes), func(i int) error {
		names, err := nodes[i].existingNames(ctx)
		if err != nil && !r.partial && kinds[kindName(nodes[i].res.Type)] {
			return wrapNodeError(nodes[i], core.Errorf(core.CodeOf(err), "cannot tell whether it is among the resources to delete: %w", err))
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.existing.add(names)
		return nil
	})
}

// kindName returns the last part of a type, which does not depend on how the type is spelled.
func kindName(resourceType string) string {
	resourceType, _, _ = strings.Cut(strings.ToLower(resourceType), "@")
	return resourceType[strings.LastIndexByte(resourceType, '/')+1:]
}

// existingNames returns the names of an existing resource.
func (n *node) existingNames(ctx context.Context) ([]string, error) {
	r := n.f.r
	if n.res.Extension == nil {
		return append(r.namesOf(extension.Ref{ID: n.res.ID}), strings.ToLower(n.publicID)), nil
	}
	if r.partial && !n.bound {
		return nil, nil // The preview has bound those whose names it knows.
	}
	err := n.bind(ctx)
	if errors.Is(err, extension.ErrNotServed) || core.IsCode(err, extension.CodeScopeGone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	names := append(r.namesOf(n.ref), n.describePlanned().Key())
	if provider := n.res.Extension.Provider; strings.EqualFold(provider, providerKubernetes) || extension.ImportsControlPlane(provider) {
		return names, nil
	}
	live, err := n.dest.target.Get(ctx, n.ref) // Only the extension knows which properties identify the resource.
	if core.IsCode(err, core.CodeNotFound) {
		return names, nil
	}
	return append(names, r.namesOf(live.Ref)...), err
}

// noteRead records that an expression has read a resource by its ID, which is how a template without
// symbolic names reads an existing one. A later attempt of the run may not evaluate that expression again, so the note is
// stored in the resource's journal entry.
func (r *run) noteRead(id core.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.existing.add(r.namesOf(extension.Ref{ID: id}))
	o, ok := r.previous[id.Key()]
	h, err := readHandle(o)
	if !ok || !o.Managed || err != nil || !h.inControlPlane() && !azureid.IsScope(h.Scope) || r.rec == nil ||
		r.claimed[id.Key()] != nil || h.ReadBy == r.req.Run {
		return
	}
	h.ReadBy = r.req.Run
	o.Handle = mustJSON(h)
	r.rec.put(o)
}

// kept returns the value of [Result].Kept.
func (r *run) kept() map[string]deletion.Keep {
	stale := r.stale()
	if len(stale) == 0 {
		return nil
	}
	declared, used := nameSet{}, nameSet{}
	for _, it := range r.items() {
		if it.entry != nil {
			declared.add(r.namesOf(it.entry.handle.Ref))
		}
	}
	r.root.walk(func(n *node) {
		for _, id := range n.lineage() {
			used[id.Key()] = true
		}
	})
	kept := map[string]deletion.Keep{}
	for i, a := range JournalAffected(stale) {
		h, _ := readHandle(stale[i]) // An unreadable entry has no names.
		switch names := append(r.namesOf(h.Ref), a.Key()); {
		case declared.has(names) || r.inline[stale[i].ID.Key()]:
			kept[stale[i].ID.Key()] = deletion.Declared
		case r.existing.has(names) || used.has(names) || h.ReadBy != "" && h.ReadBy == r.req.Run:
			kept[stale[i].ID.Key()] = deletion.Existing
		case r.detached.has(names) || slices.ContainsFunc(azureid.Parents(a.ID), func(id core.ID) bool { return r.detached[id.Key()] }):
			kept[stale[i].ID.Key()] = deletion.Detached
		}
	}
	return kept
}

// lineage returns the resource of Azure that the node declares, reads or names as its scope, with all that contains it.
func (n *node) lineage() []core.ID {
	switch {
	case n.res.Deployment && !n.res.Existing: // The engine runs it, wherever its scope is.
		return nil
	case n.res.Extension != nil && n.dest != nil:
		scope, _ := n.dest.snapshot()
		return azureid.Lineage(scope.ID)
	}
	return azureid.Lineage(n.publicID)
}

func wrapNodeError(n *node, err error) error {
	e := core.AsError(err)
	return core.Errorf(e.Code, "resource %s: %w", n.title(), err).WithTarget(n.name()).WithDetails(e.Details...)
}
