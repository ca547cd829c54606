package applier

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// Producer supplies what the applier cannot know about an item. A resource of a template evaluates it on demand.
type Producer interface {
	// Bind determines the item's destination and reference, unless that has been done.
	Bind(ctx context.Context) error
	// DeclaredDependencies returns the items that must be deleted after this one.
	DeclaredDependencies() []*Item
	// Body returns the properties to apply.
	Body(ctx context.Context) (map[string]any, error)
	// Deploy calls [Item.Write], as often as the item's options demand.
	Deploy(ctx context.Context) error
	// Errorf returns an error that says where the item is declared.
	Errorf(format string, args ...any) error
	// Subject returns the words that precede the item's error in that of its deployment.
	Subject() string
	// Tracked returns the value of [Applied].Properties, given the properties that this attempt has sent, if any.
	Tracked(ctx context.Context, sent map[string]any) (map[string]any, error)
	// Follows reports whether the item starts only after that of another producer, which declares the same resource or a dependency.
	Follows(other Producer) bool
	// BreaksRule reports whether the control plane's refusal of a dry run holds whatever the run writes first.
	BreaksRule(err error) bool
}

// Declaration is what a source knows about an item before it has a target or a body.
type Declaration struct {
	// Symbol names the item within the nested deployment at Path, which is empty for the root.
	Path, Symbol string
	// Provider and Version are those of the item's import. An item without one has a PublicID instead.
	Provider, Version, PublicID string
	// Declared has the type, the API version and the options of every request to the target.
	Declared extension.Resource
}

// Item is one resource that the applier writes. It has the resource's journal entry, and is the only way to its target.
type Item struct {
	r        *Run
	producer Producer
	Declaration
	// Needs holds the indexes of the item's dependencies among the items of its deployment.
	Needs []int
	// hook reports that the item is a hook of a chart.
	hook bool

	// Bound reports whether Dest, ID and Ref have been determined. Only an item with an import has an ID.
	Bound bool
	Dest  *Destination
	ID    extensionid.ID
	Ref   extension.Ref
	// relations is set for an item that is bound by its ID.
	relations extension.Relations
	// entry is the resource's journal entry, which all items that declare the resource share. It is nil for resources that are only read.
	entry *journalEntry
	// digest is the keyed hash of the body of an item that may share its entry. It is empty if that is not known.
	digest string
	// created reports that this or an earlier attempt has created the resource. It is guarded by Run.mu.
	created bool
	// written is the result of the write, and has the request in Sent. Both are dropped once [Settings].Applied has got them.
	written extension.State
	// Predicted is set by a preview.
	Predicted Prediction

	// Err is why the item could not be bound or applied.
	Err    error
	notRun bool
}

// NewItem returns an item of the run that is not bound yet.
func (r *Run) NewItem(p Producer, d Declaration) *Item {
	return &Item{r: r, producer: p, Declaration: d}
}

// Name returns the item's symbol, prefixed with the path of its nested deployment.
func (it *Item) Name() string {
	if it.Path == "" {
		return it.Symbol
	}
	return it.Path + "/" + it.Symbol
}

// Title returns the name and type for use in messages.
func (it *Item) Title() string {
	name := it.Name()
	if it.r.cloud.Has(it.PublicID) { // A declaration without a symbolic name has the type in its symbol.
		name = strings.Replace(name, it.Declared.Type+"/", "", 1)
	}
	return name + " (" + it.Declared.Type + ")"
}

// Event returns an event about the item.
func (it *Item) Event(operation, state, text string) Event {
	e := Event{Deployment: it.Path, Symbol: it.Symbol, Type: it.Declared.Type, ID: it.PublicID, Operation: operation, State: state, Text: text}
	if it.Provider != "" && it.Bound {
		e.ID = it.ID.String()
	}
	return e
}

// Update returns the event with which a running creation reports again.
func (it *Item) Update(line step.Line) Event { return it.Event("Create", "Running", "").With(line) }

func redactLine(ctx context.Context, line step.Line) step.Line {
	return line.Map(func(text string) string { return redact.Text(ctx, text) })
}

// BindRef binds the item to the reference that its target has returned.
func (it *Item) BindRef(dest *Destination, id extensionid.ID, ref extension.Ref) {
	it.Dest = dest
	it.ID = id
	it.Ref = ref
	it.Bound = true
	it.Ref.ConfigID = cmp.Or(ref.ConfigID, dest.ConfigID)
	if len(ref.Identifiers) == 0 {
		it.Ref.Identifiers = identifiersOf(id)
	}
}

// BindID binds an item without an import to the target that its public ID leads to. It sends no request.
func (it *Item) BindID(ctx context.Context) error {
	dest, id, err := it.r.Locate(ctx, it.r.api, it.PublicID)
	if err != nil {
		return err
	}
	it.Dest = dest
	it.Declared.ID = id
	it.Bound = true
	it.Ref = extension.Ref{ID: id, Type: it.Declared.Type, APIVersion: it.Declared.APIVersion, Owner: it.r.req.Owner}
	it.relations = dest.Target.Relations(it.Ref)
	return nil
}

// Reference returns the reference as the journal has it.
func (it *Item) Reference() extension.Ref {
	if it.entry == nil {
		return it.Ref
	}
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	ref := it.entry.handle.Ref
	if it.relations.Repeatable { // Another declaration may have another version.
		ref.APIVersion = it.Ref.APIVersion
	}
	return ref
}

// Resource returns the request to the target for a body.
func (it *Item) Resource(body map[string]any) extension.Resource {
	res := it.Declared
	res.Properties = body
	res.Owner = it.r.req.Owner
	res.HashKey = it.r.req.HashKey
	res.ProbablyNew = it.r.mode == Write && !res.Owner.IsZero() && len(it.r.previous) == 0
	res.Batch = it.r.req.Batch
	res.Conflicts = it.r.req.Conflicts
	res.Conflicts.LastApplied = it.r.lastApplied

	switch {
	case it.r.mode.Partial():
		res.Mode = extension.WhatIf
	case it.r.mode == Estimate && it.r.req.Applied != nil:
		res.Mode = extension.Reconstruct
	}
	return res
}

// Apply creates or updates the resource unless an earlier attempt has, and reports its progress. Whether the resource exists or
// changes is not known before the write.
func (it *Item) Apply(ctx context.Context) error {
	start := it.r.applier.opts.Now()
	it.r.mu.Lock()
	completed := it.isCompleted()
	it.r.mu.Unlock()
	if !completed && it.r.req.Progress != nil {
		it.r.Emit(it.Event("Create", "Running", "applying "+it.Title()))
	}
	return it.ReportEnd(ctx, start, it.applyOnce(ctx))
}

// ReportEnd sends the event for the outcome of a step, and returns its error without secrets.
func (it *Item) ReportEnd(ctx context.Context, start time.Time, err error) error {
	if err == ErrWaiting {
		return err
	}
	if err != ErrChildFailed {
		err = redact.From(ctx).Error(err) // A target's error may quote its input.
	}

	if it.r.req.Progress == nil {
		return err
	}
	if accepted := it.written.Accepted; !accepted.IsZero() && accepted.Before(start) {
		start = accepted // An earlier attempt has started the operation.
	}

	end := it.Event("Create", "Succeeded", "")
	end.Duration = it.r.applier.opts.Now().Sub(start)
	switch {
	case err != nil && ctx.Err() != nil:
		end.State = "Canceled"
	case err == ErrChildFailed:
		end.State, end.Error = "Failed", core.Errorf(CodeFailed, "a resource of %s failed", it.Name())
	case err != nil:
		end.State, end.Error = "Failed", core.AsError(err)
	}
	it.r.Emit(end)
	return err
}

// isCompleted reports whether an earlier attempt has deployed the item. The caller must hold Run.mu.
func (it *Item) isCompleted() bool {
	return it.entry != nil && it.entry.completedIn(it.r) && it.entry.out.LocalID == it.Name()
}

// applyOnce deploys the resource between the journal entries that make it happen once in a run.
func (it *Item) applyOnce(ctx context.Context) error {
	r := it.r
	if err := r.AcquireSlot(ctx); err != nil {
		return err
	}
	defer r.ReleaseSlot()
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

	it.warn(before.BodyWarning)
	if before.Error != nil && before.Run == r.req.Run && r.req.Run != "" {
		return before.Error // An earlier attempt failed; report its error without retrying.
	}
	if completed {
		it.warn(before.Warning)
		it.reportApplied(ctx)
		return it.recall(ctx)
	}

	err := it.producer.Deploy(ctx)
	if err != ErrWaiting && ctx.Err() == nil {
		it.settle(ctx, err)
	}
	if err != nil {
		it.Record()
		return err
	}
	if !it.written.Unchanged || !it.entry.isStored() {
		it.recordDeployed()
	}
	it.reportApplied(ctx)
	return nil
}

// settle stores the final outcome of the write in the journal entry.
func (it *Item) settle(ctx context.Context, err error) {
	it.warn(it.written.Note)
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	h := &it.entry.handle
	h.Done = err == nil && !it.entry.unsettled
	h.Error = nil
	h.Warning = it.written.Note
	if err != nil {
		h.Error = core.AsError(redact.From(ctx).Error(err))
	}
}

// SetBodyWarning journals a warning about the body that was just sent, so that the later attempts of the run report it. It ignores "".
func (it *Item) SetBodyWarning(warning string) {
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	if warning != "" && it.entry != nil {
		it.entry.handle.BodyWarning = warning
	}
}

// warn adds the warning of the resource, if it has one, to those of the run.
func (it *Item) warn(warning string) {
	if warning != "" {
		it.r.Warn("%s: %s", it.Title(), warning)
	}
}

// Write applies the resource and waits until it is ready. If an earlier attempt has started an operation, it only waits for that.
// The state is nil if the target has returned none.
func (it *Item) Write(ctx context.Context, onlyIfNotExists bool) (*extension.State, error) {
	if it.r.mode != Write {
		return it.simulate(ctx, onlyIfNotExists)
	}

	if operation := it.entry.handle.Operation; operation != "" {
		return nil, it.awaitWrite(ctx, extension.Pending{Operation: operation})
	}
	if onlyIfNotExists {
		s, err := it.Dest.Target.Get(ctx, it.Reference())
		if err == nil {
			it.markFound(s)
			return &s, nil
		}
		if !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
	}

	body, err := it.producer.Body(ctx)
	if err != nil {
		return nil, err
	}

	RegisterSecretData(ctx, it.Declared.Type, body)
	res := it.Resource(body)
	res.Recorded = it.Reference()
	res.UID = res.Recorded.UID
	it.relate(ctx, &res)
	if err := it.checkPlanned(ctx, res); err != nil {
		return nil, err
	}

	if err := it.checkRetention(ctx, body); err != nil {
		return nil, err
	}
	res.Hooks, res.Record = it.waitHooks(ctx), it.commitRef
	s, err := it.Dest.Target.Apply(ctx, res)
	it.Dest.DropSecretConfig(s.Secret)
	pending, isPending := errors.AsType[extension.Pending](err)
	if exists := err == nil || isPending || s.Ref.UID != ""; exists || !s.Ref.ID.IsZero() {
		it.noteRef(s, exists)
	}

	switch {
	case isPending:
		it.SetOperation(pending.Operation)
		return nil, it.awaitWrite(ctx, pending)
	case err != nil:
		return nil, err
	}
	it.noteWritten(s, body)
	return &s, nil
}

// awaitWrite waits for the operation of a write without holding a slot. With [Settings].Park it returns ErrWaiting instead.
func (it *Item) awaitWrite(ctx context.Context, p extension.Pending) (err error) {
	it.written, err = it.Dest.await(ctx, it.Reference(), p, func(block func() error) error {
		if it.r.req.Park {
			return ErrWaiting
		}
		it.Record()
		return it.waitHooks(ctx).Idle(block)
	})
	if err != ErrWaiting {
		it.r.mu.Lock()
		it.created = true
		it.r.mu.Unlock()
	}
	return err
}

// waitHooks let a waiting target free the item's slot and report its reasons as events.
func (it *Item) waitHooks(ctx context.Context) extension.WaitHooks {
	r := it.r
	return extension.WaitHooks{
		OnIdle: func() func() error {
			r.ReleaseSlot()
			// The slot is reacquired even if ctx is done, because the caller releases it.
			return func() error { return r.AcquireSlot(context.WithoutCancel(ctx)) }
		},
		OnProgress: func(line step.Line) { r.Emit(it.Update(redactLine(ctx, line))) },
	}
}

// dependencies returns the declared dependencies plus the resource that the item's scope refers to, if this run created it, so
// that the contents of a scope are deleted before the scope. The caller must hold Run.mu unless the run has finished.
func (it *Item) dependencies() []*Item {
	list := it.producer.DeclaredDependencies()
	if it.entry != nil && len(it.entry.turns) > 1 {
		list = it.entry.dependencies()
	}
	if it.Dest == nil || it.Dest.Scope.ID == "" {
		return list
	}
	if owner := it.r.byID[strings.ToLower(it.Dest.Scope.ID)]; owner != nil && owner != it && owner.created && !slices.Contains(list, owner) {
		list = append(list, owner)
	}
	return list
}

// RegisterSecretData registers the values of a Kubernetes Secret for redaction. The template may have generated
// them, in which case nothing else marks them as secret.
func RegisterSecretData(ctx context.Context, kind string, props map[string]any) {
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
