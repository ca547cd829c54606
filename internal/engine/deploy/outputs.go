package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/binding"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// DeleteRequest describes inventory entries to delete.
type DeleteRequest struct {
	// Outputs are deleted dependents first. Record drops each from the inventory after it is deleted or left.
	Outputs []core.Output
	Record  Record
	// Cause is why the outputs are to be deleted. Without one, they are all left.
	Cause deletion.Cause
	// Keep holds what the caller knows to keep an output, by the key of its ID; see [Result].Kept.
	Keep map[string]deletion.Keep
	// Log, if set, receives a line for each output that says what happens to it, and why. It is never called concurrently.
	Log func(line string)
	// Resources is as in [Request].
	Resources ResourceAPI
	// Secrets and Park are as in [Request].
	Secrets map[string]extension.Secrets
	Park    bool
	// Parallel limits the number of deletions in flight. It defaults to [EngineOptions].Parallel.
	Parallel int
}

// errPostponed stops the deletion of the dependencies of an output that is still in use.
var errPostponed = errors.New("the output is still in use")

// outputRemoval is the state of one call of [Engine.Delete] or [Engine.PreviewDelete].
type outputRemoval struct {
	*run
	q       DeleteRequest
	inquiry extension.Inquiry
	logMu   sync.Mutex
}

func (e *Engine) newOutputRemoval(q DeleteRequest) *outputRemoval {
	r := e.newRun(Request{Park: q.Park, Parallel: q.Parallel, Resources: q.Resources, Secrets: q.Secrets})
	m := &outputRemoval{run: r, q: q, inquiry: extension.Inquiry{Cause: q.Cause, With: map[string]bool{}}}
	for _, o := range q.Outputs {
		if h, err := readHandle(o); err == nil && q.Keep[o.ID.Key()] == "" {
			m.inquiry.With[r.uidOf(h.Ref, h.inControlPlane())] = true
		}
	}
	return m
}

// Delete deletes the outputs that the rule for deletions allows, dependents first. An output that is left loses its
// owner's mark, and is dropped from the inventory like one that is deleted or missing. One that is still in use stays in
// the inventory with its dependencies, which is not an error. If an output cannot be deleted, its dependencies stay too and
// the others are still deleted. If waiting is true, control plane operations are pending and Delete must be called again
// when they have finished.
func (e *Engine) Delete(ctx context.Context, q DeleteRequest) (waiting bool, err error) {
	ctx = withRedaction(ctx)
	runCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	m := e.newOutputRemoval(q)
	m.rec = startRecorder(ctx, q.Record, cancel)
	errs, notRun := runGraph(runCtx, dependentsOf(q.Outputs), m.parallel(), func(ctx context.Context, i int) error {
		return m.settle(ctx, q.Outputs[i])
	})
	if err := m.rec.close(); err != nil {
		return false, err
	}
	var failed failures
	for i, err := range errs {
		switch {
		case errors.Is(err, errWaiting):
			waiting = true
		case err != nil && err != errPostponed:
			failed.add(extension.PublicID(q.Outputs[i].ID), "", err)
		}
	}
	switch {
	case ctx.Err() == nil && waiting:
		return true, nil
	case len(failed.details) > 0:
		message := fmt.Sprintf("output %s was not deleted: %s", failed.details[0].Target, failed.details[0].Message)
		return false, failed.summary(CodeDeleteFailed, len(q.Outputs), "outputs were not deleted", message)
	case len(notRun) == 0:
		return false, nil
	case ctx.Err() != nil:
		return false, context.Cause(ctx)
	case !slices.Contains(errs, errPostponed):
		return false, core.Errorf(core.CodeInternal, "the recorded outputs have a dependency cycle involving %s", q.Outputs[notRun[0]].ID)
	}
	for _, i := range notRun {
		m.log(q.Outputs[i], neededByPostponed(q.Cause))
	}
	return false, nil
}

// Fate is what [Engine.Delete] would do with one output.
type Fate struct {
	deletion.Verdict
	// Err is why the verdict cannot be known, or the error with which the deletion would fail.
	Err error
}

// PreviewDelete returns the fate of each output of a request, in their order. It only reads, and ignores Record and Log.
func (e *Engine) PreviewDelete(ctx context.Context, q DeleteRequest) ([]Fate, error) {
	ctx = withRedaction(ctx)
	m := e.newOutputRemoval(q)
	fates := make([]Fate, len(q.Outputs))
	_, notRun := runGraph(ctx, dependentsOf(q.Outputs), m.parallel(), func(ctx context.Context, i int) error {
		c, err := m.candidate(ctx, q.Outputs[i])
		if err == nil {
			fates[i].Verdict, err = c.predict(ctx)
		}
		if fates[i].Err = redact.From(ctx).Error(err); fates[i].Action == deletion.Postpone {
			return errPostponed
		}
		return nil
	})
	for _, i := range notRun {
		fates[i].Verdict = neededByPostponed(q.Cause)
	}
	return fates, context.Cause(ctx)
}

// neededByPostponed returns the verdict about a dependency of a resource that is still in use.
func neededByPostponed(cause deletion.Cause) deletion.Verdict {
	return deletion.Decide(deletion.Candidate{Cause: cause, Made: true, UsedBy: []string{"a resource that cannot be deleted yet"}})
}

// dependentsOf returns the indexes of the dependents of each output.
func dependentsOf(outputs []core.Output) [][]int {
	index := map[string]int{}
	for i, o := range outputs {
		index[o.ID.Key()] = i
	}
	ids, dependencies := make([]string, len(outputs)), make([][]int, len(outputs))
	for i, o := range outputs {
		ids[i] = extension.PublicID(o.ID)
		h, _ := readHandle(o)                                                                // Its deletion reports an unreadable handle.
		for _, dep := range slices.Concat(o.DependsOn, extension.AzureLineage(h.Scope.ID)) { // An object goes before its cluster in Azure.
			if j, ok := index[dep.Key()]; ok && j != i {
				dependencies[i] = append(dependencies[i], j)
			}
		}
	}
	OrderInAzure(ids, dependencies)
	dependents := make([][]int, len(outputs))
	for i, list := range dependencies {
		for _, j := range list {
			dependents[j] = append(dependents[j], i)
		}
	}
	return dependents
}

// candidate returns an output as a candidate, with its target resolved.
func (m *outputRemoval) candidate(ctx context.Context, o core.Output) (*candidate, error) {
	h, err := readHandle(o)
	if err != nil {
		return nil, err
	}
	c := &candidate{ref: h.Ref, inquiry: m.inquiry, keep: m.q.Keep[o.ID.Key()], survivors: &m.survivors}
	c.planned = binding.Object{Key: o.ID.Key(), Name: extension.PublicID(o.ID)}
	if c.keep == deletion.Declared {
		return c, nil
	}
	if h.inControlPlane() {
		if m.api == nil {
			return nil, noControlPlaneError(o.ID.String())
		}
		c.target = extension.ControlPlane{API: m.api}
		return c, nil
	}
	if extension.IsAzure(h.Scope) {
		return c, c.locateInAzure(ctx, m.run, h.Scope)
	}
	p := &destination{scope: h.Scope}
	switch {
	case h.Scope.Type == template.ScopeUserOwned:
		p.secrets, _ = suppliedCredentials(m.req.Secrets, h.Scope.Fingerprint) // The resolver reports missing credentials.
	case !strings.EqualFold(h.Scope.Extension, providerKubernetes):
		p.secrets = m.req.secretsFor(h.Scope.Extension)
	}
	return c, c.locate(p, m.targets.resolve(ctx, p))
}

// settle deletes or leaves one output.
func (m *outputRemoval) settle(ctx context.Context, o core.Output) error {
	c, err := m.candidate(ctx, o)
	if err != nil {
		return err
	}
	var remove func(context.Context, extension.Ref) error
	if _, ok := c.target.(extension.ControlPlane); ok {
		remove = func(ctx context.Context, ref extension.Ref) error {
			operation, err := m.startDelete(ctx, ref.ID, ref.APIVersion)
			if err != nil || operation == "" {
				return err
			}
			return m.awaitDelete(ctx, operation)
		}
	}
	v, err := c.settle(ctx, func(v deletion.Verdict) { m.log(o, v) }, remove)
	switch {
	case err != nil:
		return err
	case v.Action == deletion.Postpone:
		return errPostponed
	}
	m.rec.drop(o.ID)
	return nil
}

func (m *outputRemoval) log(o core.Output, v deletion.Verdict) {
	if m.q.Log != nil {
		m.logMu.Lock()
		defer m.logMu.Unlock()
		m.q.Log(v.Describe(extension.PublicID(o.ID)))
	}
}
