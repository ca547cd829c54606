package applier

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/jsonvalue"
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

// NamesOf returns the names of the resource that a reference identifies.
func (r *Run) NamesOf(ref extension.Ref) (names []string) {
	if ref.ID.IsZero() {
		return nil
	}

	if r.api != nil {
		ref.ID = r.api.Canonical(ref.ID)
	}
	names = append(names, ref.ID.Key())
	if !strings.EqualFold(ref.ID.Plane.Type, ProviderKubernetes) || ref.ConfigID == "" {
		return names
	}

	if ref.UID != "" {
		names = append(names, ref.ConfigID+"#"+ref.UID)
	}
	ref.ID.Plane.Name = ref.ConfigID // The name of a cluster depends on the scope.
	return append(names, ref.ID.Key())
}

// namesOfAffected is [Run.NamesOf] for a deletedResources entry, whose reference may lack the ID.
func (r *Run) namesOfAffected(a Affected, ref extension.Ref) []string {
	if id, err := core.ParseID(a.Output); err == nil {
		ref.ID = id
	}
	return append(r.NamesOf(ref), a.Key())
}

// Stale returns the entries of [Settings].Previous that the owner manages and that no resource of the run has claimed.
func (r *Run) Stale() []core.Output {
	return slices.DeleteFunc(slices.Clone(r.req.Previous), func(o core.Output) bool { return !o.Managed || r.claimed[o.ID.Key()] != nil })
}

// KindName returns the last part of a type, which does not depend on how the type is spelled.
func KindName(resourceType string) string {
	resourceType, _, _ = strings.Cut(strings.ToLower(resourceType), "@")
	return resourceType[strings.LastIndexByte(resourceType, '/')+1:]
}

// NoteExisting records the names of a resource that the source only reads, so that neither the run nor its owner deletes it.
func (r *Run) NoteExisting(names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.existing.add(names)
}

// NoteRead records that an expression has read a resource by its ID, which is how a template without
// symbolic names reads an existing one. A later attempt of the run may not evaluate that expression again, so the note is
// stored in the resource's journal entry.
func (r *Run) NoteRead(id core.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.existing.add(r.NamesOf(extension.Ref{ID: id}))
	o, ok := r.previous[id.Key()]
	h, err := ReadHandle(o)
	managed := ok && o.Managed && err == nil
	namedByID := h.InControlPlane() || r.cloud.IsScope(h.Scope)
	noted := r.claimed[id.Key()] != nil || h.ReadBy == r.req.Run
	if !managed || !namedByID || noted || r.rec == nil {
		return
	}

	h.ReadBy = r.req.Run
	o.Handle = jsonvalue.MustEncode(h)
	r.rec.put(o)
}

// kept returns the value of [Result].Kept.
func (r *Run) kept() map[string]deletion.Keep {
	stale := r.Stale()
	if len(stale) == 0 {
		return nil
	}

	declared, used := nameSet{}, nameSet{}
	for _, it := range r.source.Items() {
		if it.entry != nil {
			declared.add(r.NamesOf(it.entry.handle.Ref))
		}
	}

	for _, id := range r.source.used() {
		used[id.Key()] = true
	}
	kept := map[string]deletion.Keep{}
	for i, a := range JournalAffected(r.cloud, stale) {
		h, _ := ReadHandle(stale[i]) // An unreadable entry has no names.
		names := append(r.NamesOf(h.Ref), a.Key())
		readInThisRun := h.ReadBy != "" && h.ReadBy == r.req.Run
		parentDetached := slices.ContainsFunc(r.cloud.Parents(a.ID), func(id core.ID) bool { return r.detached[id.Key()] })

		switch {
		case declared.has(names) || r.inline[stale[i].ID.Key()]:
			kept[stale[i].ID.Key()] = deletion.Declared
		case r.existing.has(names) || used.has(names) || readInThisRun:
			kept[stale[i].ID.Key()] = deletion.Existing
		case r.detached.has(names) || parentDetached:
			kept[stale[i].ID.Key()] = deletion.Detached
		}
	}
	return kept
}
