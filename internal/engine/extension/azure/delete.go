package azure

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Some types cannot be read while they are created. If a run was interrupted less than maxCreation ago, the deletion of a
// resource that cannot be read is therefore still tried, with the version versionUnseen. Azure refuses it during a creation.
const (
	maxCreation   = 6 * time.Hour
	versionUnseen = "unseen"
)

// Examine implements [extension.Target].
func (t *Target) Examine(ctx context.Context, ref extension.Ref, q extension.Inquiry) (f extension.Finding, err error) {
	a, err := addressOf(ref)
	if err != nil {
		return f, err
	}
	live, err := t.read(ctx, a)
	switch {
	case err != nil && t.isScopeGone(ctx, a, err):
		f.Gone = deletion.ScopeGone
		return f, nil
	case err != nil:
		return f, err
	case live == nil && ref.UID != "" && a.facts().has(grantsAccess): // A read may miss a role that is in force.
		f.Made, f.Version = true, versionUnseen
		return f, nil
	case live == nil && time.Since(ref.Requested) < maxCreation:
		f.Made, f.Unread, f.Version = true, true, versionUnseen
		return f, nil
	case live == nil:
		f.Gone = deletion.Missing
		t.noteDeleted(a) // An interrupted run may just have deleted it.
		return f, nil
	}
	f.Stopped = strings.EqualFold(core.StringAt(live, "properties", "powerState", "code"), "Stopped")
	if q.Cause != deletion.Named {
		if f.Candidate, err = t.factsOf(ctx, a, live, ref); err != nil || !f.Made {
			return f, err
		}
	}
	if provisioningState(live) == "deleting" { // Nothing can keep it any more.
		return f, nil
	}
	switch f.Keep, f.Gone, err = t.inherit(ctx, a, live, ref, q); {
	case err != nil, f.Keep != "", f.Gone != "":
	case isRetained(live):
		f.Keep = deletion.Retained
	case a.facts().has(noDelete), q.Cause != deletion.Named && (a.facts().isIntegral() || isUnreadable(live)):
		f.Keep = deletion.Integral
	case q.Cause != deletion.Named: // Whoever names a group or a parent for deletion means its content too.
		f.Holds, f.Effect, err = t.othersIn(ctx, a, live, ref, q)
	}
	return f, err
}

func isRetained(live map[string]any) bool {
	return strings.EqualFold(tagOf(live, policyTag), radapp.DeletionPolicyRetain) || strings.EqualFold(tagOf(live, protectTag), "true")
}

// factsOf returns the facts for deciding on a deletion: whether the reference's owner has created the live resource, and otherwise why the
// resource is kept or counts as gone.
func (t *Target) factsOf(ctx context.Context, a address, live map[string]any, ref extension.Ref) (c deletion.Candidate, err error) {
	switch t.originOf(live, ref) {
	case made:
		c.Made = true
	case ownedByOther:
		c.Keep = deletion.OwnedBy(tagOf(live, OwnerTag))
	case markRemoved:
		c.Keep = deletion.Unmarked
	case replaced:
		c.Gone = deletion.Superseded
	case maybeReplaced:
		c.Keep = keepMaybeReplaced
	case unproven:
		if c.Made, err = t.ownsParent(ctx, a, ref.Owner); !c.Made {
			c.Keep = deletion.Unproven
		}
	default:
		c.Keep = deletion.Foreign
	}
	return c, err
}

// isScopeGone reports whether a request was forbidden because the group or the resource that contained its subject has been
// deleted, together with the role that allowed it. That must be visible to the identity: a 403 alone may mean a revoked role.
func (t *Target) isScopeGone(ctx context.Context, a address, err error) bool {
	if refusalOf(err).status != http.StatusForbidden || a.group() == "" || a.group() == a.id {
		return false
	}
	// A list has only what the identity may read, which is everything if it may read the group.
	if group, err := t.read(ctx, address{a.group(), resourcesVersion}); group == nil {
		return err == nil
	}
	root, err := t.findInGroup(ctx, a, a.root())
	return root == nil && err == nil && a.root() != a.id
}

// Delete implements [extension.Target]. ARM has no precondition for deletions, so it relies on the examination just before.
func (t *Target) Delete(ctx context.Context, ref extension.Ref) error {
	a, err := addressOf(ref)
	if err != nil {
		return err
	}
	err = t.retry(ctx, a, extension.WaitHooks{}, func() error {
		if ref.Version == versionUnseen {
			if live, err := t.read(ctx, a); live != nil || err != nil {
				return cmp.Or(err, extension.ErrChanged)
			}
		}
		if err := t.remove(ctx, a); err != nil {
			return err
		}
		return t.checkRevoked(ctx, a)
	})
	switch r := refusalOf(err); {
	case errors.Is(err, extension.ErrChanged):
		return err
	case err == nil, r.isMissing(), t.isScopeGone(ctx, a, err):
		t.noteDeleted(a)
		return nil
	case ref.Version == versionUnseen && slices.Contains([]int{http.StatusBadRequest, http.StatusForbidden, http.StatusConflict}, r.status):
		// An invalid name, a missing role or a lock would have prevented the creation too, so the resource counts as absent.
		return nil
	case r.isUnsupported(), r.status == http.StatusBadRequest && a.facts().has(alwaysExists):
		return extension.ErrIntegral
	}
	return t.explain(ctx, "delete", a, err)
}

// remove sends a deletion and waits for it.
func (t *Target) remove(ctx context.Context, a address) error {
	first, err := t.send(ctx, request{method: http.MethodDelete, path: a.id, version: a.version, query: a.facts().deleteQuery})
	if refusalOf(err).status == http.StatusConflict {
		if live, _ := t.read(ctx, a); isBusy(live) {
			return errBusy
		}
	}
	if err != nil || !first.isAsync() && first.resp.StatusCode != http.StatusAccepted {
		return err
	}
	if _, err = t.await(ctx, first, extension.WaitHooks{}); err == nil && first.isAsync() {
		return nil
	}
	// The operation had no address, or may have disappeared with the resource. Only the resource tells the outcome.
	for attempt := 0; ; attempt++ {
		live, readErr := t.read(ctx, a)
		switch {
		case live == nil:
			return readErr
		case err != nil && provisioningState(live) != "deleting" && refusalOf(err).isMissing():
			return errBusy
		case err != nil && provisioningState(live) != "deleting":
			return err
		}
		if err := t.pause(ctx, pollBackoff.Delay(attempt)); err != nil {
			return err
		}
	}
}

// Detach implements [extension.Target]. If Azure refuses to change the mark, it stays, because an owner must be able to give
// up a resource that is locked or out of its reach.
func (t *Target) Detach(ctx context.Context, ref extension.Ref) error {
	a, err := addressOf(ref)
	if err != nil {
		return err
	}
	live, _ := t.read(ctx, a)
	if !isOwner(tagOf(live, OwnerTag), ref.Owner) {
		return context.Cause(ctx)
	}
	tags := maps.Clone(tagsOf(withoutMark(live)))
	if tags[OwnerTag] = markFormer + markFor(ref.Owner); isStack(ref.Owner) {
		tags[OwnerTag] = markNone
	}
	patch := request{method: http.MethodPatch, path: a.id, version: a.version, body: map[string]any{"tags": tags}}
	if first, err := t.send(ctx, patch); err == nil {
		_, _ = t.await(ctx, first, extension.WaitHooks{})
	}
	return context.Cause(ctx)
}
