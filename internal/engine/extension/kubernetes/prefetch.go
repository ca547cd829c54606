package kubernetes

import (
	"context"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/engine/extension"
)

// Reapplying a template usually changes nothing. When a run applies many objects of one kind in one namespace,
// it lists them once and skips those that are up to date.
const (
	// prefetchThreshold is the number of remaining objects at which a list pays off.
	prefetchThreshold = 8
	// prefetchTTL is how long a list is used. A change within that time is treated as if it happened just after
	// the apply.
	prefetchTTL = 5 * time.Second
	// maxPrefetchBytes limits the total response size. maxPrefetchObjects limits a list that cannot be filtered
	// by owner. Objects beyond the limits are applied individually.
	maxPrefetchBytes   = 32 << 20
	maxPrefetchObjects = 2000
)

type prefetchKey struct {
	cluster   string
	gvk       schema.GroupVersionKind
	namespace string
	owner     string
}

// prefetchGroup caches a run's objects of one kind, namespace and owner.
type prefetchGroup struct {
	mu extension.Mutex
	// remaining counts the objects that were previewed but not yet applied.
	remaining int
	// disabled is set after listing has failed.
	disabled bool
	listedAt time.Time
	objects  map[string]*unstructured.Unstructured
}

func (t *Target) prefetchGroup(a objectHandle) *prefetchGroup {
	if isSecret(a.object) || isCloudResource(a.gvk.GroupKind()) {
		return nil // Secrets and cloud requests are never listed.
	}
	return extension.Shared[prefetchGroup](t.cache, prefetchKey{t.c.name, a.gvk, a.object.GetNamespace(), a.owner.Key()})
}

// countForPrefetch records that the run is going to apply an object.
func (t *Target) countForPrefetch(ctx context.Context, a objectHandle) {
	if s := t.prefetchGroup(a); s != nil && s.mu.Lock(ctx) == nil {
		s.remaining++
		s.mu.Unlock()
	}
}

// prefetched returns a recently listed copy of the object with the given UID. A nil result does not imply that
// the object is missing.
func (t *Target) prefetched(ctx context.Context, a objectHandle, uid types.UID) *unstructured.Unstructured {
	s := t.prefetchGroup(a)
	if s == nil || s.mu.Lock(ctx) != nil {
		return nil
	}
	defer s.mu.Unlock()
	remaining := s.remaining
	s.remaining = max(0, remaining-1)
	if uid == "" || s.disabled {
		return nil
	}
	if s.objects == nil || time.Since(s.listedAt) > prefetchTTL {
		if s.objects = nil; remaining < prefetchThreshold {
			return nil
		}
		s.listedAt = time.Now()
		// If listing fails, the run continues without prefetching.
		if s.objects = t.c.listForPrefetch(ctx, a, remaining); s.objects == nil {
			s.disabled = ctx.Err() == nil
			return nil
		}
	}
	live := s.objects[a.object.GetName()]
	delete(s.objects, a.object.GetName())
	if live == nil || live.GetUID() != uid {
		return nil
	}
	return live
}

// listForPrefetch returns the owner's objects of one kind and namespace, keyed by name. Without an owner it
// lists all objects, but stops once it has far more than wanted. It returns nil on failure.
func (c *Cluster) listForPrefetch(ctx context.Context, a objectHandle, wanted int) map[string]*unstructured.Unstructured {
	objects := map[string]*unstructured.Unstructured{}
	size, page, next := 0, 100, ""
	for {
		r := c.collection(c.rest.Get(), a).Param("limit", strconv.Itoa(page))
		if !a.owner.IsZero() {
			r = r.Param("labelSelector", OwnerKey+"="+ownerHash(a.owner))
		}
		if next != "" {
			r = r.Param("continue", next)
		}
		raw, err := r.Do(ctx).Raw()
		if err != nil {
			return nil
		}
		list := &unstructured.UnstructuredList{}
		if _, _, err := unstructured.UnstructuredJSONScheme.Decode(raw, nil, list); err != nil {
			return nil
		}
		for i := range list.Items {
			objects[list.Items[i].GetName()] = &list.Items[i]
		}
		next = list.GetContinue()
		size += len(raw)
		switch {
		case next == "", size >= maxPrefetchBytes, a.owner.IsZero() && len(objects) >= max(maxPrefetchObjects, 4*wanted):
			return objects
		case size < len(objects)<<14: // The objects average less than 16 KiB.
			page = 500
		}
	}
}
