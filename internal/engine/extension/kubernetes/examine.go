package kubernetes

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Examine implements [extension.Target]. It reads the object, or takes it from a list if the run examines many of its
// kind. An outdated copy does no harm, because its version is a precondition of the deletion.
func (t *Target) Examine(ctx context.Context, ref extension.Ref, q extension.Inquiry) (f extension.Finding, err error) {
	a, err := t.handleForRef(ctx, ref, extension.Access{Write: true})
	if isNotServed(err) {
		// Deleting a definition deletes all its objects, provided that this is the right cluster.
		f.Gone = deletion.Missing
		return f, t.c.checkSameCluster(ctx, ref, "delete", ref.ID.String())
	}
	if err != nil {
		return f, err
	}
	if err := t.c.checkSameCluster(ctx, ref, "delete", a.description); err != nil {
		return f, err
	}
	if isCloudResource(a.gvk.GroupKind()) {
		f.Keep = deletion.Collected
		return f, nil
	}
	a.owner = ref.Owner
	live := t.listedForDeletion(ctx, a)
	if live == nil || string(live.GetUID()) != ref.UID {
		if live, err = t.getLive(ctx, a); err != nil {
			return f, err
		}
	}
	f.Candidate = factsOf(live, ref, q.Cause)
	if f.Gone == deletion.Missing {
		return t.examineMissing(ctx, ref)
	}
	if f.Gone != "" {
		return f, nil
	}
	f.UID, f.Version = string(live.GetUID()), live.GetResourceVersion()
	f.Spent = dataloss.Of(a.gvk.GroupKind().String(), live.Object) == dataloss.Spent
	if ref.UID == "" && f.Keep == "" {
		if err := t.authorizeChange(ctx, a, live); err != nil {
			return f, err
		}
	}
	if f.Keep == "" {
		claims, err := t.c.judgeClaims(ctx, live)
		if err != nil {
			return f, err
		}
		f.Effect = describeClaims(claims)
	}
	// Whoever names a namespace or a definition for deletion means its content too.
	if q.Cause != deletion.Named && live.GetDeletionTimestamp() == nil && (f.Keep == "" || f.Keep == deletion.Unmarked) {
		err = t.examineContent(ctx, a, live, q, &f.Candidate)
	}
	return f, err
}

// factsOf returns what an object's own metadata says about its deletion. The object is nil if there is none.
func factsOf(live *unstructured.Unstructured, ref extension.Ref, cause deletion.Cause) deletion.Candidate {
	// A recovery deletes only objects whose data it keeps elsewhere, so their marks have nothing to protect.
	dataIsKept := cause == deletion.Displaced || cause == deletion.Unused

	switch {
	case live == nil:
		return deletion.Candidate{Gone: deletion.Missing}
	case ref.UID != "" && ref.UID != string(live.GetUID()):
		return deletion.Candidate{Gone: deletion.Superseded}
	case ref.UID == "" && !ref.Unverified && !isOwner(live, ref.Owner):
		return deletion.Candidate{Keep: deletion.Foreign} // The planned object was never created; this one only shares its name.
	case live.GetDeletionTimestamp() != nil:
		return deletion.Candidate{Made: true} // Nothing can keep it any more.
	case dataIsKept:
		return deletion.Candidate{Made: !ref.Unverified}
	}
	c := deletion.Candidate{Made: !ref.Unverified, Keep: deletion.KeptBy(live.GetAnnotations())}
	switch other := ownerOf(live); {
	case c.Keep != "" || cause == deletion.Named || isOwner(live, ref.Owner):
	case other != "":
		c.Keep = deletion.OwnedBy(other)
	case !ref.Owner.IsZero():
		c.Keep = deletion.Unmarked
	}
	return c
}

// examinedGroup is the [prefetchGroup] of the objects that a run considers for deletion.
type examinedGroup struct {
	mu       extension.Mutex
	examined int
	objects  map[string]*unstructured.Unstructured
}

// listedForDeletion returns a listed copy of the object, or nil. The owner's objects of a kind and namespace are listed
// once, when the run has examined so many of them that more are likely. Each copy is handed out once.
func (t *Target) listedForDeletion(ctx context.Context, a objectHandle) *unstructured.Unstructured {
	if a.owner.IsZero() || isSecret(a.object) {
		return nil
	}
	g := extension.Shared[examinedGroup](t.cache, prefetchKey{t.c, a.gvk, a.object.GetNamespace(), a.owner.Key()})
	if g.mu.Lock(ctx) != nil {
		return nil
	}
	defer g.mu.Unlock()
	if g.examined++; g.examined == prefetchThreshold {
		g.objects, _ = t.c.listForPrefetch(ctx, a, 0) // If listing fails, the objects are read one by one.
	}
	live := g.objects[a.object.GetName()]
	delete(g.objects, a.object.GetName())
	return live
}
