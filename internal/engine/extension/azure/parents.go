package azure

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// This file applies the protection, replacement or change of owner of a parent to its children, most of which have no tags of their own.

// inherit returns why a live resource is kept, or is not the recorded one, because of something that contains it.
func (t *Target) inherit(
	ctx context.Context, a address, live map[string]any, child extension.Ref, q extension.Inquiry,
) (deletion.Keep, deletion.Absence, error) {
	if q.Cause == deletion.Withdrawn { // Nothing keeps a role in force that a workload may no longer have.
		return "", "", nil
	}
	for _, id := range azureid.Lineage(azureid.Parent(a.id)) {
		ref, leaves := q.Recorded[id.Key()], q.With[id.Key()]
		parent := address{azureid.PublicID(id), cmp.Or(ref.APIVersion, a.version)}
		// A group and the scope of an extension resource protect only what leaves the template together with them. Otherwise
		// no lock and no role on a retained resource could be removed.
		protects := leaves || id.IsResource() && !parent.isScopeOf(a)
		owned := ref.MayBeMade() && id.IsResource() && q.Cause != deletion.Named
		if !protects && !owned || parent.facts().has(noGet|alwaysExists) {
			continue
		}
		found, err := t.read(ctx, parent)
		if r := refusalOf(err); err != nil && (ref.MayBeMade() || r.status < 400 || r.status >= 500 || r.status == http.StatusTooManyRequests) {
			return "", "", err
		}
		if found == nil { // A role on a child need not allow reading a parent of somebody else.
			continue
		}
		var keep deletion.Keep
		if owned {
			switch o, mark := t.originOf(found, ref), tagOf(found, OwnerTag); {
			case o == replaced && !isOwner(tagOf(live, OwnerTag), child.Owner):
				return "", deletion.Superseded, nil
			case o == maybeReplaced:
				keep = keepMaybeReplaced
			case o == ownedByOther:
				keep = deletion.OwnedBy(mark)
			case o == markRemoved && (leaves || mark == ""): // Otherwise the owner itself has just detached the parent.
				keep = deletion.Unmarked
			}
		}
		if protects && isRetained(found) {
			keep = deletion.Retained
		}
		if keep != "" {
			return azureid.KeptWith(parent.id, keep), "", nil
		}
	}
	return "", "", nil
}

// isScopeOf reports whether a resource that this one contains is an extension resource, or a child of one.
func (a address) isScopeOf(inner address) bool {
	return strings.Contains(strings.ToLower(inner.id[len(a.id):]), "/providers/")
}
