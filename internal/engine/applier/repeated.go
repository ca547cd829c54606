package applier

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file lets several nested deployments declare one resource, as ARM does. The declarations share a journal entry, and are written
// one after the other. The entry remembers those that a later one has written over, so that the next run need not undo and redo that.

// sharing is the state of the items that share a journal entry. It is guarded by Run.mu.
type sharing struct {
	// queue has a channel for the item that is being applied, and for each that waits for its turn.
	queue []chan struct{}
	// turns holds the items that have begun, in that order, and applied those of them that were not skipped as superseded.
	turns, applied []*Item
	// resumedAt names the item whose progress an earlier attempt has recorded.
	resumedAt string
	// adopted reports that this attempt has taken the resource over, and changed that the run may have written it.
	adopted, changed bool
	// unsettled reports that the resource is applied again once the whole template is known, which its inline children depend on.
	unsettled bool
	// tracked is the last value of [Applied].Properties. Only the item that has the turn uses it.
	tracked map[string]any
}

// awaitTurn waits until no other item that shares the journal entry is being applied. It frees the item's slot while it waits.
func (it *Item) awaitTurn(ctx context.Context) error {
	r := it.r
	e := it.entry
	next := make(chan struct{})
	r.mu.Lock()
	e.queue = append(e.queue, next)
	waits := len(e.queue) > 1
	r.mu.Unlock()

	if !waits {
		return nil
	}
	r.countBusy(-1)
	return it.waitHooks(ctx).Idle(func() error {
		return core.Wait(ctx, func(context.Context) error {
			<-next
			return nil
		})
	})
}

// endTurn passes the turn to the next item that waits for it.
func (it *Item) endTurn() {
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	if it.entry.queue = it.entry.queue[1:]; len(it.entry.queue) > 0 {
		it.r.busy++
		close(it.entry.queue[0])
	}
}

// beginTurn assigns the shared journal entry to the item. If the item is superseded and need not be written, it reports that instead.
func (it *Item) beginTurn(ctx context.Context) (superseded bool, _ error) {
	r, e := it.r, it.entry
	r.mu.Lock()
	closing := r.closing
	if !closing {
		e.turns = append(e.turns, it)
	}

	mayBeSuperseded := len(e.handle.Superseded) > 0 && !closing && !it.isCompleted() && !slices.ContainsFunc(e.applied, it.startsAfter)
	r.mu.Unlock()
	if mayBeSuperseded {
		if superseded, err := it.skipSuperseded(ctx); superseded || err != nil {
			return superseded, err
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if e.out.LocalID != it.Name() || closing {
		e.out.LocalID = it.Name()
		e.handle.Done = false
		e.handle.Error = nil
		e.unsettled = e.unsettled && !closing
	}
	e.applied = append(e.applied, it)
	return false, nil
}

// skipSuperseded reports whether the last run has written another declaration over this one, and the resource still exists.
func (it *Item) skipSuperseded(ctx context.Context) (bool, error) {
	body, err := it.producer.Body(ctx)
	if err != nil || len(it.Predicted.Unknown) > 0 || it.r.mode == Survey {
		return false, nil // The write reports an error.
	}

	it.noteBody(body)
	if !slices.Contains(it.entry.handle.Superseded, it.digest) {
		return false, nil
	}

	res := it.Resource(body)
	res.Recorded = it.Reference()
	s, err := it.Dest.Target.Preview(ctx, res) // Unlike a read, this refuses the resource of another owner.
	if err != nil || s.Before == nil {
		return false, err
	}

	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.created = true
	if it.r.mode != Write {
		it.Predicted.Stated, it.Predicted.Before = body, s.Before
		it.Predicted.Change = &change.Change{ID: it.Ref.ID, Address: it.Name(), Affected: it.DescribePlanned(), Action: change.None}
	}
	return true, nil
}

// digestOf returns the value of [Item].digest.
func (it *Item) digestOf(body map[string]any) string {
	key := it.r.req.HashKey
	if len(key) == 0 || it.relations.Additive {
		return ""
	}
	h := hmac.New(sha256.New, key)
	_ = json.NewEncoder(h).Encode([]any{it.Ref.ID.Key(), it.Ref.APIVersion, body}) // The body comes from JSON.
	return hex.EncodeToString(h.Sum(nil)[:12])
}

// supersede notes in the entry that the item is written over those before it, and over the declarations with the given digests. The
// caller must hold Run.mu.
func (it *Item) supersede(digests []string) {
	digests = slices.Clone(digests)
	for _, other := range it.entry.turns {
		digests = append(digests, other.digest)
	}
	slices.Sort(digests)
	it.entry.handle.Superseded = slices.DeleteFunc(slices.Compact(digests), func(d string) bool { return d == "" || d == it.digest })
}

// noteOutcome notes what a write, or its dry run, has done to the resource.
func (it *Item) noteOutcome(s extension.State) {
	if !it.relations.Repeatable {
		return
	}
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.entry.adopted = it.entry.adopted || s.Adopted
	if !s.Unchanged {
		it.entry.changed = true
		it.supersede(nil) // The declarations that have yet to come must be written again.
	}
}

// last returns the item that was applied last, or else the one that was skipped last. It returns nil if none has begun.
func (s *sharing) last() *Item {
	if len(s.applied) > 0 {
		return s.applied[len(s.applied)-1]
	}
	if len(s.turns) > 0 {
		return s.turns[len(s.turns)-1]
	}
	return nil
}

// representsEntry reports whether results list the item's resource under this item. The run must have finished.
func (it *Item) representsEntry() bool {
	switch {
	case it.entry == nil:
		return false
	case !it.relations.Repeatable:
		return true
	case it.entry.last() != nil:
		return it.entry.last() == it
	}
	return it.r.claimed[it.entry.out.ID.Key()] == it
}

// dependencies returns the dependencies of all declarations that have begun, except those that depend on the first declaration.
func (s *sharing) dependencies() (list []*Item) {
	for _, it := range s.turns {
		for _, other := range it.producer.DeclaredDependencies() {
			if other.entry != it.entry && !other.startsAfter(s.turns[0]) && !slices.Contains(list, other) {
				list = append(list, other)
			}
		}
	}
	return list
}

// startsAfter reports whether the item starts only after another one has been deployed.
func (it *Item) startsAfter(other *Item) bool { return it.producer.Follows(other.producer) }

// track returns what the declarations so far have applied together, given the properties of the last one.
func (s *sharing) track(properties map[string]any, additive bool) map[string]any {
	if additive && s.tracked != nil && properties != nil {
		s.tracked = union(s.tracked, properties).(map[string]any)
	} else if properties != nil {
		s.tracked = properties
	}
	return s.tracked
}

// union merges two values, and joins their lists.
func union(a, b any) any {
	if list, ok := a.([]any); ok {
		more, _ := b.([]any)
		return slices.Concat(list, more)
	}
	if jsonvalue.Object(a) == nil || jsonvalue.Object(b) == nil {
		return b
	}
	merged := OmitPaths(jsonvalue.Object(a))
	for name, v := range jsonvalue.Object(b) {
		merged[name] = union(merged[name], v)
	}
	return merged
}

// combinedChange returns the item's change, together with what the earlier declarations of its resource change and it does not set again.
func (it *Item) combinedChange() change.Change {
	c := *it.Predicted.Change
	if it.entry == nil {
		return c
	}

	var writers []string
	for _, other := range it.entry.applied {
		earlier := other.Predicted.Change
		if other == it || earlier == nil || (earlier.Action != change.Update && earlier.Action != change.Create) {
			continue
		}
		writers = append(writers, other.Name())
		if c.Action == change.None || c.Action == change.Ignore {
			c.Action = earlier.Action
			c.Certainty = earlier.Certainty
			c.Reason = earlier.Reason
		}
		c.Paths = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Paths, earlier.Paths))))
		for _, d := range earlier.Delta {
			repeats := slices.ContainsFunc(c.Delta, func(e arm.PropertyChange) bool { return e.Path == d.Path })
			if it.relations.Additive || (!repeats && !hasPath(it.Predicted.Stated, d.Path)) {
				c.Delta = append(slices.Clip(c.Delta), d)
			}
		}
	}

	if len(writers) > 0 {
		c.Detail = strings.TrimSuffix("it is written by "+strings.Join(writers, ", ")+", and then by "+it.Name()+"; "+c.Detail, "; ")
	}
	return c
}

// hasPath reports whether an object has a value at the path of a [arm.PropertyChange].
func hasPath(object map[string]any, path string) bool {
	name, rest, deeper := strings.Cut(path, ".")
	return object[path] != nil || (deeper && hasPath(jsonvalue.Object(object[name]), rest))
}
