package deploy

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
)

// producer supplies what the applier cannot know about an item. A resource of a template evaluates it on demand.
type producer interface {
	// bind determines the item's destination and reference, unless that has been done.
	bind(ctx context.Context) error
	// declaredDependencies returns the items that must be deleted after this one.
	declaredDependencies() []*item
	// body returns the properties to apply.
	body(ctx context.Context) (map[string]any, error)
	// deploy calls [item.write], as often as the item's options demand.
	deploy(ctx context.Context) error
	// errorf returns an error that says where the item is declared.
	errorf(format string, args ...any) error
	// subject returns the words that precede the item's error in that of its deployment.
	subject() string
	// tracked returns the value of [Applied].Properties, given the properties that this attempt has sent, if any.
	tracked(ctx context.Context, sent map[string]any) (map[string]any, error)
}

// item is one resource that the applier writes. It has the resource's journal entry, and is the only way to its target.
type item struct {
	r        *run
	producer producer
	// symbol names the item within the nested deployment at path, which is empty for the root.
	path, symbol string
	// needs holds the indexes of the item's dependencies among the items of its deployment.
	needs []int
	// declared has the type, the API version and the options of every request to the target.
	declared extension.Resource
	// hook reports that the item is a hook of a chart.
	hook bool
	// provider and version are those of the item's import. An item without one has a publicID instead.
	provider, version, publicID string

	// bound reports whether dest, id and ref have been determined. Only an item with an import has an id.
	bound bool
	dest  *destination
	id    extensionid.ID
	ref   extension.Ref
	// relations is set for an item that is bound by its ID.
	relations extension.Relations
	// entry is the resource's journal entry, which all items that declare the resource share. It is nil for resources that are only read.
	entry *journalEntry
	// digest is the keyed hash of the body of an item that may share its entry. It is empty if that is not known.
	digest string
	// created reports that this or an earlier attempt has created the resource. It is guarded by run.mu.
	created bool
	// written is the result of the write, and has the request in Sent. Both are dropped once [Request].Applied has got them.
	written extension.State
	// predicted is set by [Engine.Preview].
	predicted prediction

	err    error
	notRun bool
}

// name returns the item's symbol, prefixed with the path of its nested deployment.
func (it *item) name() string {
	if it.path == "" {
		return it.symbol
	}
	return it.path + "/" + it.symbol
}

// title returns the name and type for use in messages.
func (it *item) title() string {
	return fmt.Sprintf("%s (%s)", withoutAzureType(it.name(), it.declared.Type, it.publicID), it.declared.Type)
}

func (it *item) event(operation, state, text string) Event {
	e := Event{Deployment: it.path, Symbol: it.symbol, Type: it.declared.Type, ID: it.publicID, Operation: operation, State: state, Text: text}
	if it.provider != "" && it.bound {
		e.ID = it.id.String()
	}
	return e
}

// update returns the event with which a running creation reports again.
func (it *item) update(reason step.Reason, text string) Event {
	e := it.event("Create", "Running", text)
	e.Reason = reason
	return e
}

// bindRef binds the item to the reference that its target has returned.
func (it *item) bindRef(dest *destination, id extensionid.ID, ref extension.Ref) {
	it.dest, it.id, it.ref, it.bound = dest, id, ref, true
	it.ref.ConfigID = cmp.Or(ref.ConfigID, dest.configID)
	if len(ref.Identifiers) == 0 {
		it.ref.Identifiers = identifiersOf(id)
	}
}

// bindID binds an item without an import to the target that its public ID leads to. It sends no request.
func (it *item) bindID(ctx context.Context) error {
	dest, id, err := it.r.locate(ctx, it.r.api, it.publicID)
	if err != nil {
		return err
	}
	it.dest, it.declared.ID, it.bound = dest, id, true
	it.ref = extension.Ref{ID: id, Type: it.declared.Type, APIVersion: it.declared.APIVersion, Owner: it.r.req.Owner}
	it.relations = dest.target.Relations(it.ref)
	return nil
}

// reference returns the reference as the journal has it.
func (it *item) reference() extension.Ref {
	if it.entry == nil {
		return it.ref
	}
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	ref := it.entry.handle.Ref
	if it.relations.Repeatable { // Another declaration may have another version.
		ref.APIVersion = it.ref.APIVersion
	}
	return ref
}

// resource returns the request to the target for a body.
func (it *item) resource(body map[string]any) extension.Resource {
	res := it.declared
	res.Properties = body
	res.Owner = it.r.req.Owner
	res.HashKey = it.r.req.Azure.HashKey
	res.Batch = it.r.req.Batch
	res.Conflicts = it.r.req.Conflicts
	res.Conflicts.LastApplied = it.r.lastApplied

	switch {
	case it.r.partial:
		res.Mode = extension.WhatIf
	case it.r.req.Estimate && it.r.req.Applied != nil:
		res.Mode = extension.Reconstruct
	}
	return res
}

// apply creates or updates the resource unless an earlier attempt has, and reports its progress. Whether the resource exists or
// changes is not known before the write.
func (it *item) apply(ctx context.Context) error {
	start := it.r.e.opts.Now()
	it.r.mu.Lock()
	completed := it.isCompleted()
	it.r.mu.Unlock()
	if !completed {
		it.r.emit(it.event("Create", "Running", "applying "+it.title()))
	}
	return it.reportEnd(ctx, start, it.applyOnce(ctx))
}

// reportEnd sends the event for the outcome of a step, and returns its error without secrets.
func (it *item) reportEnd(ctx context.Context, start time.Time, err error) error {
	if err == errWaiting {
		return err
	}
	if err != errChildFailed {
		err = redact.From(ctx).Error(err) // A target's error may quote its input.
	}
	if accepted := it.written.Accepted; !accepted.IsZero() && accepted.Before(start) {
		start = accepted // An earlier attempt has started the operation.
	}
	end := it.event("Create", "Succeeded", "")
	end.Duration = it.r.e.opts.Now().Sub(start)
	switch {
	case err != nil && ctx.Err() != nil:
		end.State = "Canceled"
	case err == errChildFailed:
		end.State, end.Error = "Failed", core.Errorf(CodeFailed, "a resource of %s failed", it.name())
	case err != nil:
		end.State, end.Error = "Failed", core.AsError(err)
	}
	it.r.emit(end)
	return err
}

// isCompleted reports whether an earlier attempt has deployed the item. The caller must hold run.mu.
func (it *item) isCompleted() bool {
	return it.entry != nil && it.entry.completedIn(it.r) && it.entry.out.LocalID == it.name()
}

// applyOnce deploys the resource between the journal entries that make it happen once in a run.
func (it *item) applyOnce(ctx context.Context) error {
	r := it.r
	if err := r.acquireSlot(ctx); err != nil {
		return err
	}
	defer r.releaseSlot()
	if err := it.planLate(ctx); err != nil {
		return err
	}
	if it.relations.Repeatable {
		defer it.endTurn()
		if err := it.awaitTurn(ctx); err != nil {
			return err
		}
		if superseded, err := it.beginTurn(ctx); superseded || err != nil {
			return err
		}
	}
	r.mu.Lock()
	it.entry.out.DependsOn = outputIDs(it.dependencies())
	before := it.entry.handle
	completed := it.isCompleted()
	it.created = completed && it.entry.out.State == core.OutputCreated
	r.mu.Unlock()
	if before.Error != nil && before.Run == r.req.Run && r.req.Run != "" {
		return before.Error // An earlier attempt failed; report its error without retrying.
	}
	if completed {
		it.warn(before.Warning)
		it.reportApplied(ctx)
		return it.recall(ctx)
	}
	err := it.producer.deploy(ctx)
	if err != errWaiting && ctx.Err() == nil {
		it.settle(ctx, err)
	}
	if err != nil || !it.written.Unchanged || !it.entry.isStored() {
		it.record()
	}
	if err == nil {
		it.reportApplied(ctx)
	}
	return err
}

// settle stores the final outcome of the write in the journal entry.
func (it *item) settle(ctx context.Context, err error) {
	it.warn(it.written.Note)
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	h := &it.entry.handle
	h.Done, h.Error, h.Warning = err == nil && !it.entry.unsettled, nil, it.written.Note
	if err != nil {
		h.Error = core.AsError(redact.From(ctx).Error(err))
	}
}

// warn adds the warning of the resource, if it has one, to those of the run.
func (it *item) warn(warning string) {
	if warning != "" {
		it.r.warn("%s: %s", it.title(), warning)
	}
}

// write applies the resource and waits until it is ready. If an earlier attempt has started an operation, it only waits for that.
// The state is nil if the target has returned none.
func (it *item) write(ctx context.Context, onlyIfNotExists bool) (*extension.State, error) {
	if it.r.previewState != nil {
		return it.simulate(ctx, onlyIfNotExists)
	}
	if operation := it.entry.handle.Operation; operation != "" {
		return nil, it.awaitWrite(ctx, extension.Pending{Operation: operation})
	}
	if onlyIfNotExists {
		s, err := it.dest.target.Get(ctx, it.reference())
		if err == nil {
			it.markFound(s)
			return &s, nil
		}
		if !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
	}
	body, err := it.producer.body(ctx)
	if err != nil {
		return nil, err
	}
	registerSecretData(ctx, it.declared.Type, body)
	res := it.resource(body)
	res.Recorded = it.reference()
	res.UID = res.Recorded.UID
	it.relate(ctx, &res)
	if err := it.checkPlanned(ctx, res); err != nil {
		return nil, err
	}
	if err := it.checkRetention(ctx, body); err != nil {
		return nil, err
	}
	res.Hooks, res.Record = it.waitHooks(ctx), it.commitRef
	s, err := it.dest.target.Apply(ctx, res)
	it.dest.dropSecretConfig(s.Secret)
	pending, isPending := errors.AsType[extension.Pending](err)
	if exists := err == nil || isPending || s.Ref.UID != ""; exists || !s.Ref.ID.IsZero() {
		it.noteRef(s, exists)
	}
	switch {
	case isPending:
		it.setOperation(pending.Operation)
		return nil, it.awaitWrite(ctx, pending)
	case err != nil:
		return nil, err
	}
	it.noteWritten(s, body)
	return &s, nil
}

// awaitWrite waits for the operation of a write without holding a slot. With [Request].Park it returns errWaiting instead.
func (it *item) awaitWrite(ctx context.Context, p extension.Pending) (err error) {
	it.written, err = it.dest.await(ctx, it.reference(), p, func(block func() error) error {
		if it.r.req.Park {
			return errWaiting
		}
		it.record()
		return it.waitHooks(ctx).Idle(block)
	})
	if err != errWaiting {
		it.r.mu.Lock()
		it.created = true
		it.r.mu.Unlock()
	}
	return err
}

// waitHooks let a waiting target free the item's slot and report its reasons as events.
func (it *item) waitHooks(ctx context.Context) extension.WaitHooks {
	r := it.r
	return extension.WaitHooks{
		OnIdle: func() func() error {
			r.releaseSlot()
			// The slot is reacquired even if ctx is done, because the caller releases it.
			return func() error { return r.acquireSlot(context.WithoutCancel(ctx)) }
		},
		OnProgress: func(text string) { r.emit(it.update(step.NotReady, "not ready: "+redact.Text(ctx, text))) },
	}
}

// dependencies returns the declared dependencies plus the resource that the item's scope refers to, if this run created it, so
// that the contents of a scope are deleted before the scope. The caller must hold run.mu unless the run has finished.
func (it *item) dependencies() []*item {
	list := it.producer.declaredDependencies()
	if it.entry != nil && len(it.entry.turns) > 1 {
		list = it.entry.dependencies()
	}
	if it.dest == nil || it.dest.scope.ID == "" {
		return list
	}
	if owner := it.r.byID[strings.ToLower(it.dest.scope.ID)]; owner != nil && owner != it && owner.created && !slices.Contains(list, owner) {
		list = append(list, owner)
	}
	return list
}

// registerSecretData registers the values of a Kubernetes Secret for redaction. The template may have generated
// them, in which case nothing else marks them as secret.
func registerSecretData(ctx context.Context, kind string, props map[string]any) {
	if !strings.EqualFold(kind, "core/Secret") {
		return
	}
	redact.Mask(ctx, props["stringData"])
	data, _ := props["data"].(map[string]any)
	for _, v := range data {
		redact.Mask(ctx, v)
		if text, ok := v.(string); ok {
			if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
				redact.Mask(ctx, string(plain))
			}
		}
	}
}
