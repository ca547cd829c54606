package deploy

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/binding"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// removal tracks the processing of one deletedResources entry.
type removal struct {
	f   *frame
	d   *template.Deletion
	out Affected
	// resolve finds the target of an extension resource. Entries of one import share the result, so that an
	// unresponsive cluster times out only once.
	resolve func() (*destination, error)
	inquiry extension.Inquiry
	// names are those of the resource, once its target is known.
	names []string
}

func newRemoval(f *frame, d *template.Deletion) *removal {
	m := &removal{f: f, d: d, out: Affected{ID: d.Text(), Type: d.Type, APIVersion: d.APIVersion}}
	if x := d.Extension; x != nil {
		m.out.Extension, m.out.Version = x.Provider, x.Version
		if p, err := readDestination(&f.r.req, x, x.Config); err == nil {
			m.out.Scope = p.resultScope()
		}
	}
	return m
}

// removals returns the deletedResources entries of all deployments in the run.
func (r *run) removals(ctx context.Context) (list []*removal) {
	inquiry := extension.Inquiry{Cause: cmp.Or(r.req.Cause, deletion.Named), With: map[string]bool{}}
	for _, f := range r.root.frames() {
		resolvers := map[*template.Extension]func() (*destination, error){}
		for _, d := range f.plan.Deleted {
			x := d.Extension
			if x != nil && resolvers[x] == nil {
				resolvers[x] = sync.OnceValues(func() (*destination, error) { return f.destinationOf(ctx, x) })
			}
			m := newRemoval(f, d)
			m.resolve, m.inquiry = resolvers[x], inquiry
			if list = append(list, m); !d.Detach {
				inquiry.With[r.uidOf(m.ref(), x == nil || extension.ImportsControlPlane(x.Provider))] = true
			}
		}
	}
	return list
}

// remove processes the deletedResources entries, dependents first. It is called after all resources have been deployed.
func (r *run) remove(ctx context.Context) error {
	list := r.removals(ctx)
	if len(list) == 0 {
		return nil
	}
	needs := dependentsOfEntries(list)
	created := map[string]string{}
	r.root.walk(func(n *node) {
		if n.created {
			created[n.describeRecorded().Key()] = n.name()
		}
	})
	errs, notRun := runGraph(ctx, needs, r.parallel(), func(ctx context.Context, i int) error {
		return list[i].run(ctx, created)
	})
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return r.reportRemovals(list, errs, notRun)
}

// dependentsOfEntries returns the indexes of the dependents of each entry.
func dependentsOfEntries(list []*removal) [][]int {
	index := map[*template.Deletion]int{}
	for i, m := range list {
		index[m.d] = i
	}
	needs := make([][]int, len(list))
	for i, m := range list {
		for _, d := range m.d.DependsOn {
			needs[index[d]] = append(needs[index[d]], i)
		}
	}
	return needs
}

// reportRemovals records the outcome of each removal and summarizes the failures.
func (r *run) reportRemovals(list []*removal, errs []error, notRun []int) error {
	var failed failures
	waiting := false
	for i, m := range list {
		err := errs[i]
		if m.out.Skipped = slices.Contains(notRun, i); m.out.Skipped {
			err = core.Errorf(CodeDeleteFailed, "skipped because a resource that depends on it was not deleted")
		}
		switch {
		case errors.Is(err, errWaiting):
			waiting = true
			continue
		case err != nil:
			e := *core.AsError(err)
			e.Target = m.d.Text()
			if m.out.Error = &e; !m.out.Skipped {
				failed.add(e.Target, e.Target+" was not deleted: ", err)
			}
		case m.out.Left:
			r.left = append(r.left, m.out)
			r.detached.add(m.names)
			continue
		case m.out.Unverified:
			r.warn("%s was deleted by name only: no identity was available to distinguish it from another resource of the same name", m.d.Text())
		}
		r.deleted = append(r.deleted, m.out)
	}
	sortAffected(r.left)
	sortAffected(r.deleted)
	if waiting {
		return errWaiting
	}
	if len(failed.details) == 0 && len(notRun) > 0 {
		return list[notRun[0]].d.Errorf("deletedResources has a dependency cycle involving %s", list[notRun[0]].d.Text())
	}
	if len(failed.details) == 0 {
		return nil
	}
	return failed.summary(CodeFailed, len(list), "resources were not deleted", failed.details[0].Message)
}

// run processes the entry and reports its progress. created holds the names of the deployed resources by their keys.
func (m *removal) run(ctx context.Context, created map[string]string) error {
	r := m.f.r
	start := r.e.opts.Now()
	e := Event{Deployment: m.f.path, Type: m.d.Type, ID: m.d.Text(), Operation: "Delete", State: "Running"}
	if m.d.Detach {
		e.Operation = "Detach"
	}
	v, err := m.settle(ctx, created, func(v deletion.Verdict) {
		if e.Text = v.Describe(cmp.Or(m.d.Name, m.d.Type)); v.Action == deletion.Leave {
			e.Operation = "Detach"
		}
		r.emit(e)
	})
	if errors.Is(err, errWaiting) {
		return err
	}
	if err == nil {
		err = m.conclude(v)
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

// settle deletes or leaves the entry's resource.
func (m *removal) settle(ctx context.Context, created map[string]string, announce func(deletion.Verdict)) (deletion.Verdict, error) {
	r := m.f.r
	if operation := m.previousOperation(); operation != "" { // An earlier attempt has reached the verdict.
		v := deletion.Decide(deletion.Candidate{Cause: m.inquiry.Cause, Made: true})
		announce(v)
		return v, r.awaitDelete(ctx, operation)
	}
	if err := r.acquireSlot(ctx); err != nil {
		return deletion.Verdict{}, err
	}
	releaseSlot := sync.OnceFunc(r.releaseSlot)
	defer releaseSlot()
	c, err := m.candidate(ctx)
	if err != nil {
		return deletion.Verdict{}, err
	}
	if m.d.Extension == nil && !m.inAzure() {
		return c.settle(ctx, announce, func(ctx context.Context, ref extension.Ref) error {
			operation, err := r.startDelete(ctx, ref.ID, ref.APIVersion)
			if err != nil || operation == "" {
				return err
			}
			m.recordOperation(operation)
			releaseSlot()
			return r.awaitDelete(ctx, operation)
		})
	}
	if name := created[m.out.Key()]; name != "" {
		return deletion.Verdict{}, m.d.Errorf("%s is also deployed by %s: a resource can be deployed or deleted, not both", m.d.Text(), name)
	}
	return c.settle(ctx, announce, func(ctx context.Context, ref extension.Ref) error {
		err := c.target.Delete(ctx, ref)
		if p, ok := errors.AsType[extension.Pending](err); ok {
			_, err = c.target.(extension.Awaiter).Await(ctx, ref, p, true)
		}
		return err
	})
}

// conclude notes the verdict that was carried out. A resource that is still in use is a failure, because the template
// has no later occasion to delete it.
func (m *removal) conclude(v deletion.Verdict) error {
	m.out.Note = v.Reason
	m.out.Unverified = m.out.Unverified && v.Action == deletion.Delete
	switch {
	case v.Action == deletion.Postpone:
		m.out.Note = ""
		return core.Errorf(core.CodeConflict, "%s: remove that use first, or detach the resource", v.Reason)
	case v.Action == deletion.Leave:
		if m.out.Left = true; !m.d.Detach && m.inquiry.Cause == deletion.Named {
			m.f.r.warn("%s was not deleted because %s", m.d.Text(), v.Reason)
		}
	case v.Gone == deletion.Missing:
		m.out.Note = string(m.inquiry.Cause) // An earlier attempt of this run may have deleted it.
	case v.Action == deletion.Forget:
		m.out.Note = "already gone: " + v.Reason
	}
	return nil
}

// startDelete starts deleting a control plane resource. A missing resource is not an error, nor is an unknown
// type, which cannot have stored resources. If the API version is unknown, it retries without one.
func (r *run) startDelete(ctx context.Context, id core.ID, version string) (operation string, err error) {
	operation, err = r.api.Delete(ctx, id, version)
	if core.IsCode(err, core.CodeInvalidAPIVersion) && version != "" {
		operation, err = r.api.Delete(ctx, id, "")
	}
	if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeInvalidResourceType) {
		return "", nil
	}
	return operation, err
}

// previousOperation returns the delete operation that an earlier attempt of this run started, or "". That
// operation is awaited instead of restarted, even if it failed.
func (m *removal) previousOperation() string {
	r := m.f.r
	before, ok := r.previous[m.d.Resource.Key()]
	if !ok || r.req.Run == "" || r.api == nil || m.d.Extension != nil || m.d.Detach {
		return ""
	}
	if h, err := readHandle(before); err == nil && h.Run == r.req.Run {
		return h.Operation
	}
	return ""
}

// recordOperation stores the delete operation in the journal.
func (m *removal) recordOperation(operation string) {
	r := m.f.r
	out, ok := r.previous[m.d.Resource.Key()]
	h, err := readHandle(out)
	if !ok || err != nil {
		out = core.Output{ID: m.d.Resource, State: core.OutputCreated, Managed: !r.req.Owner.IsZero()}
		h = Handle{Ref: extension.Ref{ID: m.d.Resource, Type: m.d.Type, APIVersion: m.d.APIVersion}}
	}
	h.Run, h.Operation, h.Done, h.Error = r.req.Run, operation, false, nil
	w := &journalEntry{out: out, handle: h}
	r.rec.put(w.output())
}

// awaitDelete waits for a delete operation of the control plane.
func (r *run) awaitDelete(ctx context.Context, operation string) error {
	op, err := r.api.Operation(ctx, operation)
	if err == nil && !op.State.Terminal() {
		if r.req.Park {
			return errWaiting
		}
		op, err = r.api.Await(ctx, operation)
	}
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return nil // The operation was deleted with the resource.
	case err != nil:
		return err
	}
	return op.Failure("its deletion")
}

// candidate returns the entry's resource as a candidate, and completes its description.
func (m *removal) candidate(ctx context.Context) (*candidate, error) {
	r, x := m.f.r, m.d.Extension
	c := &candidate{ref: m.ref(), inquiry: m.inquiry, survivors: &r.survivors}
	switch {
	case m.inAzure():
	case x == nil && r.api == nil:
		return nil, noControlPlaneError(m.d.Text())
	case x == nil:
		c.target = extension.ControlPlane{API: r.api}
	default:
		m.out.Identifiers, m.out.Unverified = c.ref.Identifiers, c.ref.Unverified
		if c.ref.UID != "" || c.ref.ConfigID != "" {
			m.out.Identity = &Identity{ConfigID: c.ref.ConfigID, UID: c.ref.UID}
		}
		p, err := m.resolve()
		if err := c.locate(p, err); err != nil || c.target == nil {
			return c, err
		}
		m.describeIn(p, c.ref)
	}
	if h, err := readHandle(r.previous[cmp.Or(c.ref.UID, c.ref.ID.Key())]); err == nil && m.inquiry.Cause != deletion.Named {
		c.ref.Created = h.Ref.Created
	}
	m.names, c.planned = r.namesOfAffected(m.out, c.ref), binding.Object{Key: m.out.Key(), Name: m.d.Text()}
	if id, err := core.ParseID(m.out.Output); err == nil && r.req.Kind != "" { // The preview of a recipe has the inventory's IDs.
		c.planned.Key = id.Key()
	}
	if m.d.Detach || r.req.Azure.KeepGroups && m.inquiry.Cause != deletion.Named && strings.EqualFold(m.d.Type, extension.AzureGroupType) {
		c.keep = cmp.Or(r.req.Keep, deletion.Detached)
	} else if r.existing.has(m.names) {
		c.keep = deletion.Existing
	}
	if m.inAzure() {
		return c, c.locateInAzure(ctx, r, m.azureHandle().Scope)
	}
	return c, nil
}

// describeIn adds to the entry's description what depends on its destination.
func (m *removal) describeIn(p *destination, ref extension.Ref) {
	m.out.Scope = p.resultScope()
	if _, config := p.snapshot(); len(config) > 0 {
		m.out.Config = config
	}
	provider := m.d.Extension.Provider
	switch {
	case strings.EqualFold(provider, providerKubernetes):
		if text, err := translateID(m.d.Text(), p.scope.Cluster); err == nil {
			m.out.Output = text
		}
	case !extension.IsControlPlane(p.scope) && len(ref.Identifiers) > 0:
		m.out.Output = extension.ResourceID(provider, ref.ConfigID, m.d.Type, ref.Identifiers).String()
	}
}

// ref returns the reference to the resource that the entry describes.
func (m *removal) ref() extension.Ref {
	if m.inAzure() {
		return m.azureHandle().Ref
	}
	if m.d.Extension == nil {
		return extension.Ref{ID: m.d.Resource, Type: m.d.Type, APIVersion: m.d.APIVersion}
	}
	text := func(name string) string {
		for k, v := range m.d.Identity {
			if s, ok := v.(string); ok && strings.EqualFold(k, name) {
				return s
			}
		}
		return ""
	}
	ref := extension.Ref{
		Type: m.d.Type, APIVersion: m.d.APIVersion, Identifiers: identifiersOf(m.d.ID), UID: text("uid"), ConfigID: text("configId"),
	}
	if len(m.d.Identifiers) > 0 {
		ref.Identifiers = mustJSON(m.d.Identifiers)
	}
	if id, err := core.ParseID(text("owner")); err == nil {
		ref.Owner = id
	} else if len(m.d.Identity) > 0 {
		ref.Owner = m.f.r.req.Owner
	}
	ref.Unverified = ref.UID == "" && ref.Owner.IsZero()
	return ref
}

// predict returns the change for a deletedResources entry.
func (m *removal) predict(ctx context.Context) (*change.Change, error) {
	if x := m.d.Extension; x != nil {
		p := m.f.destinations[x].dest
		if p == nil {
			unknown := change.Unpredictable(change.UnknownValue, "its target is only known during deployment")
			unknown.Affected = m.out
			return &unknown, nil
		}
		m.resolve = func() (*destination, error) { return p, nil }
	}
	c, err := m.candidate(ctx)
	if err != nil {
		return nil, err
	}
	v, err := c.predict(ctx)
	if err != nil {
		return nil, core.Errorf(core.CodeOf(err), "%s would not be deleted: %w", m.d.Text(), err).WithTarget(m.d.Text())
	}
	out := change.OfVerdict(v)
	switch out.Affected = m.out; {
	case out.Action == change.Delete:
		return &out, m.readBefore(ctx, c, &out)
	case out.Reason == change.InUse:
	case out.Reason == change.Gone:
		out.Detail = "already gone: " + out.Detail
	default:
		out.Action, out.Detail = change.Ignore, "it will not be deleted because "+out.Detail
	}
	return &out, nil
}

// readBefore adds the live state of a resource to its predicted deletion.
func (m *removal) readBefore(ctx context.Context, c *candidate, out *change.Change) error {
	s, err := c.target.Get(ctx, c.ref)
	switch {
	case core.IsCode(err, core.CodeNotFound):
	case err != nil:
		return err
	case m.inAzure():
		out.Before = omitPaths(s.Properties, "/systemData")
	case m.d.Extension == nil:
		out.Before = writableFields(s.Properties)
	default:
		out.Affected.Identity, out.Before = &Identity{ConfigID: c.configID, UID: s.Ref.UID}, omitServerFields(s.Properties)
	}
	return nil
}
