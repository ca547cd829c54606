package applier

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Handle is the applier's data in an inventory entry: how to find and delete the resource, and the progress of
// the run that deployed it. It contains no secrets.
type Handle struct {
	// Kind is the kind of the recipe that created the resource, if any.
	Kind string `json:"kind,omitempty"`
	// Scope and Ref locate the resource. For a control plane resource, Scope is zero and Ref holds the ID, type
	// and API version.
	Scope extension.Scope `json:"scope,omitzero"`
	Ref   extension.Ref   `json:"ref"`
	// ID is the [template.ExtensionID] of an extension resource.
	ID string `json:"extensionId,omitempty"`
	// Run identifies the run that wrote the handle. Done reports that this run deployed the resource, and Error
	// why it failed to.
	Run   string      `json:"run,omitempty"`
	Done  bool        `json:"done,omitempty"`
	Error *core.Error `json:"error,omitempty"`
	// Warning is the one that a control plane resource showed after this run had deployed it.
	Warning string `json:"warning,omitempty"`
	// BodyWarning is about the body that this run has sent, which its later attempts do not evaluate again.
	BodyWarning string `json:"bodyWarning,omitempty"`
	// Operation is the control plane operation that this run started.
	Operation string `json:"operation,omitempty"`
	// ReadBy identifies the last run that read the resource without declaring it.
	ReadBy string `json:"readBy,omitempty"`
	// Mark is the [extension.State].Mark of the last write, for a run with [Settings].Applied.
	Mark string `json:"mark,omitempty"`
	// WasOrdinary marks a hook whose object existed before it became one. It has the protection of an ordinary object until it is deleted.
	WasOrdinary bool `json:"wasOrdinary,omitempty"`
	// Superseded holds the keyed hashes of the declarations that a later one of the same run has written over.
	Superseded []string `json:"superseded,omitempty"`
	// CreatedBy identifies the run that created the resource, if that run may delete it to start again.
	CreatedBy string `json:"createdBy,omitempty"`
}

// key returns the resource's [Affected.Key].
func (h Handle) key(cloud extension.Cloud) string {
	if cloud.IsScope(h.Scope) {
		return Affected{ID: cloud.PublicID(h.Ref.ID)}.Key()
	}
	return Affected{ID: h.ID, Scope: toResultScope(h.Scope)}.Key()
}

// isControlPlane reports whether the handle describes a control plane resource.
func (h Handle) isControlPlane() bool { return h.Scope.Extension == "" }

// InControlPlane reports whether the handle describes a control plane resource, also one of the import Radius.
func (h Handle) InControlPlane() bool { return h.isControlPlane() || extension.IsControlPlane(h.Scope) }

// ReadHandle returns the handle of an inventory entry that the applier has recorded.
func ReadHandle(o core.Output) (Handle, error) {
	var h Handle
	if err := json.Unmarshal(o.Handle, &h); err != nil {
		return h, core.Errorf(core.CodeInternal, "cannot read the inventory entry of %s: %w", o.ID, err)
	}
	return h, nil
}

// journalEntry is the in-memory form of one entry of the journal.
type journalEntry struct {
	out    core.Output
	handle Handle
	// stored is the entry of an earlier deployment of the resource, as long as this run has neither written the resource
	// nor replaced the entry. A run that succeeds leaves it in place, so that it stores only what it changes.
	stored *journalEntry
	sharing
}

// isStored reports whether the stored entry says everything that w does, apart from the progress of the run.
func (w *journalEntry) isStored() bool {
	if w.stored == nil {
		return false
	}
	a, b := w, w.stored
	return a.out.LocalID == b.out.LocalID && a.out.Managed == b.out.Managed &&
		slices.EqualFunc(a.out.DependsOn, b.out.DependsOn, core.ID.Equal) &&
		a.handle.Kind == b.handle.Kind && a.handle.Scope == b.handle.Scope && a.handle.ID == b.handle.ID && a.handle.Ref.Equal(b.handle.Ref) &&
		a.handle.Mark == b.handle.Mark && a.handle.WasOrdinary == b.handle.WasOrdinary && slices.Equal(a.handle.Superseded, b.handle.Superseded)
}

// output returns the entry in its stored form, for a caller that writes it.
func (w *journalEntry) output() core.Output {
	w.out.Handle, w.stored = jsonvalue.MustEncode(w.handle), nil
	return w.out
}

// current returns the entry as the journal has it or should have it.
func (w *journalEntry) current() core.Output {
	if w.isStored() {
		return w.stored.out
	}
	return w.output()
}

// planEntry builds the journal entry of a resource that is about to be deployed. It carries over the UID of a
// previous entry, and also its progress if the same run wrote it.
func (r *Run) planEntry(id core.ID, localID string, h Handle, relations extension.Relations) *journalEntry {
	h.Kind, h.Run = r.req.Kind, r.req.Run
	w := &journalEntry{out: core.Output{ID: id, LocalID: localID, State: core.OutputPlanned, Managed: !r.req.Owner.IsZero()}, handle: h}
	before, ok := r.previous[id.Key()]
	if !ok && len(r.previous) > 0 && !h.isControlPlane() {
		// If the target only assigns the ID on creation, the planned ID differs from the recorded one.
		if before, ok = r.findPrevious(h.key(r.cloud)); ok {
			w.out.ID = before.ID
		}
	}

	if !ok {
		return w
	}
	old, err := ReadHandle(before)
	if err != nil {
		return w // An unreadable entry is replaced.
	}

	if was, is := old.Ref.ConfigID, h.Ref.ConfigID; was != "" && is != "" && was != is &&
		strings.EqualFold(h.Scope.Extension, ProviderKubernetes) {
		return w // The entry is about an object of the same name in another cluster.
	}

	sameRun := r.req.Run != "" && old.Run == r.req.Run
	doneInThisRun := sameRun && old.Done
	mayBeFound := relations.MayBeFound && !r.req.Owner.IsZero()
	if doneInThisRun || mayBeFound { // A resource that was found stays so.
		w.out.Managed = before.Managed
	}

	if before.Managed == w.out.Managed { // Otherwise the resource was only found or patched.
		w.out.State = before.State
	}
	if before.State == core.OutputCreated && old.Done && !h.isControlPlane() {
		w.stored = &journalEntry{out: before, handle: old}
	}

	w.handle.Ref.UID, w.handle.Ref.Created = cmp.Or(w.handle.Ref.UID, old.Ref.UID), old.Ref.Created
	w.handle.Ref.Requested = old.Ref.Requested
	w.handle.Ref.Applied = old.Ref.Applied
	w.handle.Mark = old.Mark
	w.handle.Ref.Fields = old.Ref.Fields
	w.handle.Ref.Inline = old.Ref.Inline
	w.handle.Ref.Claims = old.Ref.Claims
	w.handle.Superseded = old.Superseded
	if sameRun {
		w.handle.Done = old.Done
		w.handle.Error = old.Error
		w.handle.Operation = old.Operation
		w.handle.BodyWarning = old.BodyWarning
		w.handle.Warning, w.resumedAt = old.Warning, before.LocalID
		if relations.Repeatable { // Another declaration of the resource may have been the last.
			w.handle.Ref.APIVersion = old.Ref.APIVersion
		}
		if old.Ref.ConfigID != "" {
			w.handle.Ref, w.handle.Scope = old.Ref, old.Scope
		}
	}
	return w
}

// recordPlanned plans bound items that are about to be deployed, and stores their entries in one commit. It omits those that are
// stored already, except for the first of the run, by which a later attempt knows that it resumes.
func (r *Run) recordPlanned(items []*Item) error {
	for _, it := range items {
		if err := it.plan(); err != nil {
			return err
		}
	}

	if r.mode.Partial() { // Nobody reads its journal.
		return nil
	}
	var outs []core.Output
	r.mu.Lock()
	for _, it := range items {
		if r.claimed[it.entry.out.ID.Key()] != it { // The first declaration has planned it.
			continue
		}
		// The dependencies are complete only when all entries exist.
		it.entry.out.DependsOn = outputIDs(it.dependencies())
		if !r.planRecorded || !it.entry.isStored() {
			outs, r.planRecorded = append(outs, it.entry.output()), true
		}
	}
	r.mu.Unlock()

	if len(outs) == 0 {
		return nil
	}
	return r.rec.commit(outs)
}

// recordProgress stores the progress of the resources whose earlier entries a run has left in place. It is for a run that
// waits or fails, because its next attempt and its stack need to know how far it got.
func (r *Run) recordProgress() {
	var outs []core.Output
	for _, it := range r.source.Items() {
		if it.entry != nil && it.entry.stored != nil {
			outs = append(outs, it.entry.output())
		}
	}
	if len(outs) > 0 {
		r.rec.put(outs...)
	}
}

// findPrevious looks up the previous entry of an extension resource by key. The caller must hold r.mu.
func (r *Run) findPrevious(key string) (core.Output, bool) {
	if r.previousByKey == nil {
		r.previousByKey = map[string]core.Output{}
		for _, o := range r.req.Previous {
			if h, err := ReadHandle(o); err == nil && !h.isControlPlane() {
				r.previousByKey[h.key(r.cloud)] = o
			}
		}
	}
	o, ok := r.previousByKey[key]
	return o, ok
}

// completedIn reports whether an earlier attempt of r has deployed the resource. A run without a seed generates
// different GUIDs in each attempt and must reapply its extension resources, so only control plane resources
// count as completed there.
func (w *journalEntry) completedIn(r *Run) bool {
	return r.req.Run != "" && w.handle.Done && (len(r.req.Seed) > 0 || w.handle.isControlPlane())
}

// plan builds the item's journal entry and claims its ID.
func (it *Item) plan() error {
	r := it.r
	h, id := Handle{Ref: it.Ref}, it.Ref.ID
	h.Scope, _ = it.Dest.Snapshot()
	if it.Provider != "" {
		h.ID = it.ID.String()
	}

	if id.IsZero() { // The target only assigns the ID on creation.
		id = extension.ResourceID(h.Scope.Extension, toResultScope(h.Scope).Key(), it.Declared.Type,
			jsonvalue.MustEncode(map[string]string{"id": h.ID, "at": it.Name()}))
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if first := r.claimed[id.Key()]; first != nil && it.relations.Repeatable {
		it.entry = first.entry
		return r.Claim(id, it)
	}

	it.entry = r.planEntry(id, it.Name(), h, it.relations)
	if it.relations.Repeatable { // The progress of an earlier attempt is that of one declaration.
		it.entry.out.LocalID = cmp.Or(it.entry.resumedAt, it.Name())
	}

	if it.Declared.Patch && it.entry.out.State != core.OutputCreated {
		it.entry.out.Managed = false // A patch changes a resource that somebody else has made.
	}
	if before, ok := r.previous[it.entry.out.ID.Key()]; ok && it.hook {
		old, err := ReadHandle(before)
		it.entry.handle.WasOrdinary = err != nil || !wasAlwaysHook(before, old, r.req.Kind)
	} else if it.hook {
		it.entry.handle.WasOrdinary = it.Ref.UID != "" // It takes over an object that its owner has given up before.
	}

	if it.Provider == "" {
		r.byID[strings.ToLower(it.PublicID)] = it
	}
	return r.Claim(it.entry.out.ID, it)
}

// planLate records a resource as planned just before its creation, if its ID was not known in advance.
func (it *Item) planLate(ctx context.Context) error {
	if it.entry != nil {
		return nil
	}
	if err := it.producer.Bind(ctx); err != nil {
		return err
	}
	return it.r.recordPlanned([]*Item{it})
}

func outputIDs(items []*Item) []core.ID {
	var ids []core.ID
	for _, it := range items {
		if it.entry != nil {
			ids = append(ids, it.entry.out.ID)
		}
	}
	return ids
}

// stored returns the item's journal entry for a caller that writes it.
func (it *Item) stored() core.Output {
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	return it.entry.output()
}

// Record queues the item's journal entry for writing.
func (it *Item) Record() {
	if !it.r.mode.Partial() {
		it.r.rec.put(it.stored())
	}
}

// recordDeployed queues the journal entry of an item that has been written. That of a recipe's Kubernetes object can wait: the planned
// entry has its name, the object names its owner, and applying it again changes nothing. A hook would run a second time.
func (it *Item) recordDeployed() {
	isOfRecipe := it.r.mode == Write && it.r.req.Kind != "" && !it.r.req.Owner.IsZero()
	if isOfRecipe && it.IsKubernetes() && !it.hook {
		it.r.rec.putLazily(it.stored())
		return
	}
	it.Record()
}

// commitRef is the value of [extension.Resource].Record.
func (it *Item) commitRef(ref extension.Ref) error {
	it.noteRef(extension.State{Ref: ref}, ref.UID != "")
	return it.r.rec.commit([]core.Output{it.stored()})
}

// SetOperation notes the operation that the next write awaits. With "", that write starts anew.
func (it *Item) SetOperation(operation string) {
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.entry.handle.Operation = operation
}

// noteRef puts what the target knows of the resource into the item's journal entry.
func (it *Item) noteRef(s extension.State, exists bool) {
	r := it.r
	r.mu.Lock()
	defer r.mu.Unlock()
	h, out := &it.entry.handle, &it.entry.out
	h.Scope, _ = it.Dest.Snapshot()
	h.Ref = s.Ref
	h.Ref.ConfigID = cmp.Or(h.Ref.ConfigID, it.Dest.ConfigID)
	if h.Ref.Owner.IsZero() {
		h.Ref.Owner = r.req.Owner
	}

	requested := !h.Ref.Requested.IsZero()
	switch {
	case s.Found:
		out.Managed = false
	case exists || requested:
		out.Managed = out.Managed || (!it.Declared.Patch && !r.req.Owner.IsZero())
	}

	it.created = exists
	if exists {
		out.State = core.OutputCreated
	} else if requested {
		out.State = core.OutputPlanned
	}
}

// markFound notes that a resource with onlyIfNotExists exists. It is the owner's only if the journal has recorded its
// creation or it has the owner's mark.
func (it *Item) markFound(s extension.State) {
	r := it.r
	r.Warn("%s already exists and was left unchanged", it.Title())
	mark := cmp.Or(core.StringAt(s.Properties, "metadata", "annotations", radapp.AnnotationOwner),
		core.StringAt(s.Properties, "tags", radapp.AnnotationOwner))
	r.mu.Lock()
	out, recorded := &it.entry.out, it.entry.handle.Ref
	s.Ref.Created = recorded.Created
	// A resource that is declared by its ID may have no UID.
	identified := recorded.UID != "" || (it.Provider == "" && (out.Managed || r.req.Owner.IsZero()))
	created := out.State == core.OutputCreated && recorded.UID == s.Ref.UID && identified
	marked := !r.req.Owner.IsZero() && strings.EqualFold(mark, r.req.Owner.String())
	made := created || marked || !recorded.Requested.IsZero()
	out.Managed = out.Managed && made
	r.mu.Unlock()

	if made {
		it.noteRef(s, true)
	}
}
