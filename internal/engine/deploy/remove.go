package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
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

// remove processes the deletedResources entries of all deployments in the run, dependents first. It is called
// after all resources have been deployed.
func (r *run) remove(ctx context.Context) error {
	var list []*removal
	index := map[*template.Deletion]int{}
	for _, f := range r.root.frames() {
		resolvers := map[*template.Extension]func() (*destination, error){}
		for _, d := range f.plan.Deleted {
			index[d] = len(list)
			if x := d.Extension; x != nil && resolvers[x] == nil {
				resolvers[x] = sync.OnceValues(func() (*destination, error) { return f.destinationOf(ctx, x) })
			}
			m := newRemoval(f, d)
			m.resolve = resolvers[d.Extension]
			list = append(list, m)
		}
	}
	if len(list) == 0 {
		return nil
	}
	needs := make([][]int, len(list)) // the dependents of each entry
	for i, m := range list {
		for _, d := range m.d.DependsOn {
			needs[index[d]] = append(needs[index[d]], i)
		}
	}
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

// reportRemovals records the outcome of each removal and summarizes the failures.
func (r *run) reportRemovals(list []*removal, errs []error, notRun []int) error {
	var failed failures
	waiting := false
	for i, m := range list {
		err := errs[i]
		if slices.Contains(notRun, i) {
			err = core.Errorf(CodeDeleteFailed, "skipped because a resource that depends on it was not deleted")
		}
		if errors.Is(err, errWaiting) {
			waiting = true
			continue
		}
		if err != nil {
			e := *core.AsError(err)
			e.Target = m.d.Text()
			m.out.Error = &e
			if !slices.Contains(notRun, i) {
				failed.add(e.Target, e.Target+" was not deleted: ", err)
				e = failed.details[len(failed.details)-1]
			}
		}
		if m.out.Unverified && err == nil {
			r.warn("%s was deleted by name only: no identity was available to distinguish it from another resource of the same name", m.d.Text())
		}
		r.deleted = append(r.deleted, m.out)
	}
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

func (m *removal) run(ctx context.Context, created map[string]string) error {
	r := m.f.r
	start := r.e.opts.Now()
	e := Event{Deployment: m.f.path, Type: m.d.Type, ID: m.d.Text(), Operation: "Delete", State: "Running", Text: "deleting " + m.d.Text()}
	if m.d.Detach {
		e.Operation, e.Text = "Detach", "detaching "+m.d.Text()
	}
	r.emit(e)
	var err error
	if m.d.Extension == nil {
		err = m.removeFromControlPlane(ctx)
	} else {
		err = m.removeFromTarget(ctx, created)
	}
	if errors.Is(err, errWaiting) {
		return err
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

// removeFromControlPlane deletes a control plane resource.
func (m *removal) removeFromControlPlane(ctx context.Context) error {
	r := m.f.r
	if r.api == nil {
		return noControlPlaneError(m.d.Text())
	}
	if m.d.Detach {
		return nil // Control plane resources have no owner mark to remove.
	}
	if err := r.acquireSlot(ctx); err != nil {
		return err
	}
	operation := m.previousOperation()
	var err error
	if operation == "" {
		operation, err = r.startDelete(ctx, m.d.Resource, m.d.APIVersion)
		if err == nil && operation != "" {
			m.recordOperation(operation)
		}
	}
	r.releaseSlot()
	if err != nil || operation == "" {
		return err
	}
	return r.awaitDelete(ctx, operation)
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
	if !ok || r.req.Run == "" {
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

// removeFromTarget deletes or detaches an extension resource.
func (m *removal) removeFromTarget(ctx context.Context, created map[string]string) error {
	r, x := m.f.r, m.d.Extension
	if err := r.acquireSlot(ctx); err != nil {
		return err
	}
	defer r.releaseSlot()
	ref := m.ref()
	m.out.Identifiers = ref.Identifiers
	if ref.UID != "" || ref.ConfigID != "" {
		m.out.Identity = &Identity{ConfigID: ref.ConfigID, UID: ref.UID}
	}
	m.out.Unverified = ref.Unverified
	p, err := m.resolve()
	if core.IsCode(err, extension.CodeScopeGone) {
		m.markScopeGone()
		return nil
	}
	if err != nil {
		return err
	}
	m.out.Scope = p.resultScope()
	if _, config := p.snapshot(); len(config) > 0 {
		m.out.Config = config
	}
	if !strings.EqualFold(x.Provider, providerKubernetes) && !extension.IsControlPlane(p.scope) && len(ref.Identifiers) > 0 {
		m.out.Output = extension.ResourceID(x.Provider, ref.ConfigID, m.d.Type, ref.Identifiers).String()
	}
	if name := created[m.out.Key()]; name != "" {
		return m.d.Errorf("%s is also deployed by %s: a resource can be deployed or deleted, not both", m.d.Text(), name)
	}
	if strings.EqualFold(x.Provider, providerKubernetes) {
		if text, err := translateID(m.d.Text(), p.scope.Cluster); err == nil {
			m.out.Output = text
		}
	}
	err = deleteOrDetach(ctx, p.target, p.configID, ref, m.d.Detach)
	if core.IsCode(err, extension.CodeScopeGone) {
		m.markScopeGone()
		return nil
	}
	return err
}

// markScopeGone notes that the resource disappeared with its scope.
func (m *removal) markScopeGone() {
	m.out.Unverified = false
	m.out.Note = "already gone: its cluster or scope no longer exists"
}

// ref returns the reference to the resource that the entry describes.
func (m *removal) ref() extension.Ref {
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

// deleteOrDetach deletes or detaches a resource. It fails if t is not the target in which the resource was
// created.
func deleteOrDetach(ctx context.Context, t extension.Target, configID string, ref extension.Ref, detach bool) error {
	if configID != "" && ref.ConfigID != "" && configID != ref.ConfigID {
		return core.Errorf(extension.CodeWrongTarget, "its scope resolves to a different target (%s) than it was created in (%s), "+
			"so nothing was deleted; point the scope at the original target", configID, ref.ConfigID)
	}
	if detach {
		d, ok := t.(extension.Detacher)
		if !ok {
			return nil // The target does not mark ownership.
		}
		return d.Detach(ctx, ref)
	}
	return t.Delete(ctx, ref)
}

// DeleteRequest describes inventory entries to delete.
type DeleteRequest struct {
	// Outputs are deleted dependents first. Record drops each from the inventory after its deletion.
	Outputs []core.Output
	Record  Record
	// Resources is as in [Request].
	Resources ResourceAPI
	// Secrets and Park are as in [Request].
	Secrets map[string]extension.Secrets
	Park    bool
	// Parallel limits the number of deletions in flight. It defaults to [EngineOptions].Parallel.
	Parallel int
}

// Delete deletes outputs, dependents first, and drops each from the inventory afterwards. If an output cannot
// be deleted, its dependencies are retained and the others are still deleted. A missing resource counts as
// deleted. If waiting is true, control plane operations are pending and Delete must be called again when they
// have finished.
func (e *Engine) Delete(ctx context.Context, q DeleteRequest) (waiting bool, err error) {
	ctx = withRedaction(ctx)
	runCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r := e.newRun(Request{Park: q.Park, Parallel: q.Parallel, Resources: q.Resources, Secrets: q.Secrets})
	r.rec = startRecorder(ctx, q.Record, cancel)
	index := map[string]int{}
	for i, o := range q.Outputs {
		index[o.ID.Key()] = i
	}
	needs := make([][]int, len(q.Outputs)) // the dependents of each output
	for i, o := range q.Outputs {
		for _, dep := range o.DependsOn {
			if j, ok := index[dep.Key()]; ok && j != i {
				needs[j] = append(needs[j], i)
			}
		}
	}
	errs, notRun := runGraph(runCtx, needs, r.parallel(), func(ctx context.Context, i int) error {
		if err := r.deleteOutput(ctx, q.Outputs[i]); err != nil {
			return err
		}
		r.rec.drop(q.Outputs[i].ID)
		return nil
	})
	if err := r.rec.close(); err != nil {
		return false, err
	}
	var failed failures
	for i, err := range errs {
		switch {
		case errors.Is(err, errWaiting):
			waiting = true
		case err != nil:
			failed.add(q.Outputs[i].ID.String(), "", err)
		}
	}
	switch {
	case ctx.Err() == nil && waiting:
		return true, nil
	case len(failed.details) == 0 && len(notRun) == 0:
		return false, nil
	case len(failed.details) == 0 && ctx.Err() != nil:
		return false, context.Cause(ctx)
	case len(failed.details) == 0:
		return false, core.Errorf(core.CodeInternal, "the recorded outputs have a dependency cycle involving %s", q.Outputs[notRun[0]].ID)
	}
	message := fmt.Sprintf("output %s was not deleted: %s", failed.details[0].Target, failed.details[0].Message)
	return false, failed.summary(CodeDeleteFailed, len(q.Outputs), "outputs were not deleted", message)
}

func (r *run) deleteOutput(ctx context.Context, o core.Output) error {
	h, err := readHandle(o)
	if err != nil {
		return err
	}
	if h.isControlPlane() || extension.IsControlPlane(h.Scope) {
		if r.api == nil {
			return noControlPlaneError(o.ID.String())
		}
		operation, err := r.api.Delete(ctx, h.Ref.ID, h.Ref.APIVersion)
		if core.IsCode(err, core.CodeNotFound) || err == nil && operation == "" {
			return nil
		}
		if err != nil {
			return err
		}
		return r.awaitDelete(ctx, operation)
	}
	p := &destination{scope: h.Scope}
	switch {
	case h.Scope.Type == template.ScopeUserOwned:
		p.secrets, _ = suppliedCredentials(r.req.Secrets, h.Scope.Fingerprint) // The resolver reports missing credentials.
	case !strings.EqualFold(h.Scope.Extension, providerKubernetes):
		p.secrets = r.req.secretsFor(h.Scope.Extension)
	}
	err = r.targets.resolve(ctx, p)
	if err == nil {
		err = deleteOrDetach(ctx, p.target, p.configID, h.Ref, false)
	}
	if core.IsCode(err, extension.CodeScopeGone) {
		return nil // The resource disappeared with its scope.
	}
	return err
}
