package extension

import (
	"context"
	"errors"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
)

// Inquiry describes a deletion that is being considered.
type Inquiry struct {
	Cause deletion.Cause
	// With holds the resources that the same request deletes, by their [Relations].Key or else by their UID. They do not count as
	// users or as content.
	With map[string]bool
	// Recorded holds the owner's references to what contains these resources, by the keys of their IDs. The request need not delete those.
	Recorded map[string]Ref
}

// Inventories returns the references that any owner has recorded to resources that it has made below a parent. It may keep what it
// has read in the cache.
type Inventories func(ctx context.Context, cache *RunCache, parent core.ID) ([]Ref, error)

// Finding is what a target knows about a resource that may be deleted.
type Finding struct {
	// Candidate holds the facts for [deletion.Decide], without the cause.
	deletion.Candidate
	// UID and Version identify the state in which the resource was examined; see [Ref].
	UID, Version string
	// Created is as in [Ref].
	Created time.Time
	// Unread reports that the target has not read the resource, which may therefore not exist.
	Unread bool
	// Stopped reports that the resource is a cluster that its cloud has stopped.
	Stopped bool
	// Effect says what the deletion does to other objects, such as the claims of a StatefulSet.
	Effect string
	// Spent reports that deleting the resource loses nothing, as for a Job that has finished.
	Spent bool
}

// Decide asks the rule, and adds the effect to the reason for a deletion. The caller sets the cause first.
func (f Finding) Decide() deletion.Verdict {
	v := deletion.Decide(f.Candidate)
	if v.Action != deletion.Delete {
		return v
	}
	if v.Effect, v.Spent = f.Effect, f.Spent; f.Effect != "" {
		v.Reason += "; " + f.Effect
	}
	return v
}

// Unexamined returns the finding of a target that cannot read the facts about a resource. The reference itself is then the evidence
// that Radial made the resource, and [Target.Delete] must verify it.
func Unexamined(ref Ref) Finding {
	return Finding{Candidate: deletion.Candidate{Made: true}, UID: ref.UID, Unread: true}
}

// ErrIntegral is returned by [Target.Delete] for a resource that can only be deleted with its parent.
var ErrIntegral = errors.New("the resource cannot be deleted on its own")

// ErrChanged is returned by [Target.Delete] if the resource no longer has the version of the reference.
var ErrChanged = errors.New("the resource changed after it was examined")
