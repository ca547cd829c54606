package deploy

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/azureid"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/engine/template"
)

// Removal is a resource that an earlier result has described, and that [Request].Remove deletes or detaches.
type Removal struct {
	Affected
	// Keep is why the resource is detached. It is deleted if Keep is empty.
	Keep deletion.Keep
	// Dependencies holds the indexes of the removals that come after this one.
	Dependencies []int
}

// reportedRemoval is a removal that a deployment reports in its events and its result.
type reportedRemoval struct {
	removal
	out Affected
	// entry is the entry of deletedResources in the deployment at path. It is nil for a [Removal].
	entry *template.Deletion
	path  string
	// names are those of the resource of an entry, once its target is known.
	names []string
}

// newRemoval returns the removal of a resource. An object without a UID is deleted only if it has the mark of owner, unless that
// is zero too.
func newRemoval(a Affected, owner core.ID) *reportedRemoval {
	m := &reportedRemoval{out: a}
	m.out.Error = nil
	m.ref = extension.Ref{Type: a.Type, APIVersion: a.APIVersion, Owner: owner}
	if a.Extension == "" {
		m.ref.ID, m.err = azureid.ParsePublicID(a.ID)
		if m.name = m.ref.ID.Name(); azureid.IsARMID(a.ID) {
			_, m.name = azureid.Name(a.ID)
		}
		return m
	}
	id, err := extensionid.Parse(a.ID)
	m.ref.Type, _, _ = strings.Cut(id.Get(extensionid.KeyType), "@")
	m.name, m.err = cmp.Or(id.Get(extensionid.KeyName), m.ref.Type), err
	if m.ref.Identifiers = a.Identifiers; len(a.Identifiers) == 0 {
		m.ref.Identifiers = identifiersOf(id)
	}
	if a.Identity != nil {
		m.ref.UID, m.ref.ConfigID = a.Identity.UID, a.Identity.ConfigID
	}
	m.ref.Unverified = m.ref.UID == "" && owner.IsZero()
	m.out.Identifiers, m.out.Unverified = m.ref.Identifiers, m.ref.Unverified
	return m
}

// removals returns the located removals of [Request].Remove, or else those of the deletedResources of all deployments in the run.
func (r *run) removals(ctx context.Context) (list []*reportedRemoval, cause deletion.Cause, _ error) {
	if len(r.req.Remove) > 0 {
		list = make([]*reportedRemoval, len(r.req.Remove))
		return list, r.req.Cause, r.forEach(ctx, len(list), func(i int) error {
			list[i] = r.recordedRemoval(ctx, r.req.Remove[i])
			return nil
		})
	}
	var entries []*template.Deletion
	index, frames := map[*template.Deletion]int{}, map[*template.Deletion]*frame{}
	for _, f := range r.root.frames() {
		for _, entry := range f.expansion.Deleted {
			index[entry], frames[entry], entries = len(entries), f, append(entries, entry)
		}
	}
	list = make([]*reportedRemoval, len(entries))
	return list, deletion.Named, r.forEach(ctx, len(list), func(i int) error {
		list[i] = frames[entries[i]].namedRemoval(ctx, entries[i])
		for _, dependency := range entries[i].DependsOn {
			list[i].dependencies = append(list[i].dependencies, index[dependency])
		}
		return nil
	})
}

// recordedRemoval returns the removal of a resource that its owner has recorded. The journal shows that the owner has created the resource
// and, for one without an import, with which identity.
func (r *run) recordedRemoval(ctx context.Context, given Removal) *reportedRemoval {
	m := newRemoval(given.Affected, r.req.Owner)
	m.keep, m.dependencies, m.planned = given.Keep, given.Dependencies, plancheck.Object{Key: given.Key(), Name: given.ID}
	stored, err := readHandle(r.previous[cmp.Or(m.ref.UID, m.ref.ID.Key())])
	switch m.ref.Created = stored.Ref.Created; {
	case m.err != nil:
	case given.Scope != nil:
		m.scopeID = given.Scope.ID
		key := string(mustJSON([]any{given.Extension, given.Version, given.Scope, given.Config}))
		m.locate(r.resolveOnce(ctx, key, func(ctx context.Context) (*destination, error) { return r.recordedDestination(ctx, given.Affected) }))
	case err == nil:
		m.ref = stored.Ref
		m.locate(r.storedDestination(ctx, stored))
	default:
		p, _, err := r.locate(ctx, r.api, given.ID)
		m.locate(p, err)
	}
	return m
}

// namedRemoval returns the removal of an entry of the deployment's deletedResources.
func (f *frame) namedRemoval(ctx context.Context, entry *template.Deletion) *reportedRemoval {
	r, x := f.r, entry.Extension
	m := newRemoval(f.describeEntry(entry))
	if m.entry, m.path = entry, f.path; entry.Detach {
		m.keep = deletion.Detached
	}
	var p *destination
	var err error
	if x == nil {
		stored, _ := readHandle(r.previous[m.ref.ID.Key()]) // The journal need not have the resource.
		m.ref.APIVersion = cmp.Or(m.ref.APIVersion, stored.Ref.APIVersion)
		p, _, err = r.locate(ctx, r.api, m.out.ID)
	} else {
		p, err = r.resolveOnce(ctx, x, func(ctx context.Context) (*destination, error) { return f.destinationOf(ctx, x) })
		if err == nil {
			m.describeIn(p)
		}
	}
	if m.names = r.namesOfAffected(m.out, m.ref); r.existing.has(m.names) {
		m.keep = cmp.Or(m.keep, deletion.Existing)
	}
	m.planned = plancheck.Object{Key: m.out.Key(), Name: m.out.ID}
	if id, err := core.ParseID(m.out.Output); err == nil && r.req.Kind != "" { // The preview of a recipe has the inventory's IDs.
		m.planned.Key = id.Key()
	}
	m.locate(p, err)
	return m
}

// describeEntry returns the resource that an entry of deletedResources names, and the owner whose mark identifies it.
func (f *frame) describeEntry(entry *template.Deletion) (a Affected, owner core.ID) {
	a = Affected{ID: entry.Text(), Type: entry.Type, APIVersion: entry.APIVersion}
	x := entry.Extension
	if x == nil {
		return a, f.r.req.Owner
	}
	a.Extension, a.Version = x.Provider, x.Version
	if p, err := readDestination(&f.r.req, x, x.Config); err == nil {
		a.Scope = p.resultScope()
	}
	if len(entry.Identifiers) > 0 {
		a.Identifiers = mustJSON(entry.Identifiers)
	}
	identity := map[string]string{}
	for name, v := range entry.Identity {
		identity[strings.ToLower(name)], _ = v.(string)
	}
	if identity["uid"] != "" || identity["configid"] != "" {
		a.Identity = &Identity{ConfigID: identity["configid"], UID: identity["uid"]}
	}
	if id, err := core.ParseID(identity["owner"]); err == nil {
		owner = id
	} else if len(identity) > 0 {
		owner = f.r.req.Owner
	}
	return a, owner
}

// describeIn adds to the description of an entry what depends on the destination of its import.
func (m *reportedRemoval) describeIn(p *destination) {
	scope, config := p.snapshot()
	if m.out.Scope = toResultScope(scope); len(config) > 0 {
		m.out.Config = config
	}
	switch {
	case strings.EqualFold(m.out.Extension, providerKubernetes):
		if text, err := translateID(m.out.ID, scope.Cluster); err == nil {
			m.out.Output = text
		}
	case !extension.IsControlPlane(scope):
		m.out.Output = extension.ResourceID(m.out.Extension, m.ref.ConfigID, m.ref.Type, m.ref.Identifiers).String()
	}
}

// deleterOf returns the deleter of reported removals.
func (r *run) deleterOf(cause deletion.Cause, list []*reportedRemoval) *deleter {
	removals := make([]*removal, len(list))
	for i, m := range list {
		removals[i] = &m.removal
	}
	return r.newDeleter(cause, removals)
}

// remove deletes or detaches the run's removals, dependents first. It is called after all resources have been deployed.
func (r *run) remove(ctx context.Context) error {
	list, cause, err := r.removals(ctx)
	if err != nil || len(list) == 0 {
		return err
	}
	if r.previewState != nil {
		return r.predictRemovals(ctx, cause, list)
	}
	created := map[string]string{}
	for _, it := range r.items() {
		if it.created {
			created[it.describeRecorded().Key()] = it.name()
		}
	}
	for _, m := range list {
		if name := created[m.out.Key()]; name != "" && m.entry != nil {
			m.err = m.entry.Errorf("%s is also deployed by %s: a resource can be deployed or deleted, not both", m.out.ID, name)
		}
	}
	d := r.deleterOf(cause, list)
	if d.each(ctx, func(ctx context.Context, i int) error { return list[i].run(ctx, d) }); ctx.Err() != nil {
		return context.Cause(ctx)
	}
	deleted := func(i int) bool { return list[i].err == nil && list[i].verdict.Action == deletion.Delete }
	for _, i := range d.deletedWithParent(deleted) {
		list[i].out.Left = false
	}
	return r.reportRemovals(list)
}

// run settles the removal and reports its progress.
func (m *reportedRemoval) run(ctx context.Context, d *deleter) error {
	r := d.r
	start := r.e.opts.Now()
	e := Event{Deployment: m.path, Type: m.ref.Type, ID: m.out.ID, Operation: "Delete", State: "Running"}
	if m.keep != "" {
		e.Operation = "Detach"
	}
	err := d.settle(ctx, &m.removal, func(v deletion.Verdict) {
		if e.Text = v.Describe(m.name); v.Action == deletion.Leave {
			e.Operation = "Detach"
		}
		r.emit(e)
	})
	switch m.out.Note = ""; {
	case errors.Is(err, errWaiting):
		return err
	case err == errPostponed: // The deployment has no later occasion to delete it.
		err = stillInUse(m.verdict.Reason)
	case err == nil:
		m.conclude(d)
	}
	err = redact.From(ctx).Error(err)
	e.State, e.Text, e.Duration = "Succeeded", m.out.Note, r.e.opts.Now().Sub(start)
	if err != nil {
		e.State, e.Error = "Failed", core.AsError(err)
		if ctx.Err() != nil {
			e.State = "Canceled"
		}
	}
	r.emit(e)
	return err
}

func stillInUse(reason string) error {
	return core.Errorf(core.CodeConflict, "%s: remove that use first, or detach the resource", reason)
}

// conclude notes the verdict that was carried out.
func (m *reportedRemoval) conclude(d *deleter) {
	v := m.verdict
	m.out.Note, m.out.Left = v.Reason, v.Action == deletion.Leave
	m.out.Unverified = m.out.Unverified && v.Action == deletion.Delete
	switch {
	case m.out.Left && m.entry != nil && !m.entry.Detach:
		d.r.warn("%s was not deleted because %s", m.out.ID, v.Reason)
	case m.out.Unverified:
		d.r.warn("%s was deleted by name only: no identity was available to distinguish it from another resource of the same name", m.out.ID)
	case v.Gone == deletion.Missing:
		m.out.Note = string(d.inquiry.Cause) // An earlier attempt of this run may have deleted it.
	case v.Action == deletion.Forget:
		m.out.Note = "already gone: " + v.Reason
	}
}

// reportRemovals records the outcome of each removal and summarizes the failures.
func (r *run) reportRemovals(list []*reportedRemoval) error {
	var failed failures
	var skipped *reportedRemoval
	waiting := false
	for _, m := range list {
		if m.out.Skipped = m.skipped; m.skipped {
			skipped, m.err = cmp.Or(skipped, m), core.Errorf(CodeDeleteFailed, "skipped because a resource that depends on it was not deleted")
		}
		switch {
		case errors.Is(m.err, errWaiting):
			waiting = true
			continue
		case m.err != nil:
			e := *core.AsError(m.err)
			e.Target = m.out.ID
			if m.out.Error = &e; !m.skipped {
				failed.add(e.Target, e.Target+" was not deleted: ", m.err)
			}
		case m.out.Left:
			r.left = append(r.left, m.out)
			r.detached.add(m.names)
			continue
		}
		r.deleted = append(r.deleted, m.out)
	}
	sortAffected(r.left)
	sortAffected(r.deleted)
	switch {
	case waiting:
		return errWaiting
	case len(failed.details) > 0:
		return failed.summary(CodeFailed, len(list), "resources were not deleted", failed.details[0].Message)
	case skipped != nil: // Only the entries of a template can have a cycle.
		return skipped.entry.Errorf("deletedResources has a dependency cycle involving %s", skipped.out.ID)
	}
	return nil
}
