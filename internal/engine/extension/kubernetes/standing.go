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

// A run that applies again what it made before mostly changes nothing. When it
// does so to many objects of one kind in one namespace, they are read together,
// and those that stand as they are asked for are not written.
const (
	// standingFrom is how many objects have to be left to apply for a read of all
	// to be worth it.
	standingFrom = 8
	// standingFor is how long what was read is believed. An object that somebody
	// changes within it is one that was changed just after it was applied.
	standingFor = 5 * time.Second
	// standingBytes bounds what is read, in bytes as sent; standingCount bounds it
	// in objects where those of others cannot be left out. What is beyond is
	// applied unread.
	standingBytes = 32 << 20
	standingCount = 2000
)

type standingOf struct {
	cluster   string
	gvk       schema.GroupVersionKind
	namespace string
	owner     string
}

// standing are the objects of one kind, namespace and owner that a run applies.
type standing struct {
	mu extension.Mutex
	// left is how many are announced and not applied yet.
	left int
	// off says that they cannot be read together.
	off     bool
	read    time.Time
	objects map[string]*unstructured.Unstructured
}

func (t *Target) standingFor(a addressed) *standing {
	if isSecret(a.object) || isCloudResource(a.gvk.GroupKind()) {
		return nil // nothing reads many of those at once
	}
	return extension.Shared[standing](t.cache, standingOf{t.c.name, a.gvk, a.object.GetNamespace(), a.owner.Key()})
}

// announce notes that the run is going to apply an object.
func (t *Target) announce(ctx context.Context, a addressed) {
	if s := t.standingFor(a); s != nil && s.mu.Lock(ctx) == nil {
		s.left++
		s.mu.Unlock()
	}
}

// standing answers the object with that uid as it stood a moment ago, nil where it
// was not read or is not there: then only the API server knows.
func (t *Target) standing(ctx context.Context, a addressed, uid types.UID) *unstructured.Unstructured {
	s := t.standingFor(a)
	if s == nil || s.mu.Lock(ctx) != nil {
		return nil
	}
	defer s.mu.Unlock()
	left := s.left
	s.left = max(0, left-1)
	if uid == "" || s.off {
		return nil
	}
	if s.objects == nil || time.Since(s.read) > standingFor {
		if s.objects = nil; left < standingFrom {
			return nil
		}
		s.read = time.Now()
		// A failure is not the run's: it does without.
		if s.objects = t.c.readStanding(ctx, a, left); s.objects == nil {
			s.off = ctx.Err() == nil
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

// readStanding reads the owner's objects of a kind in a namespace by name; without
// an owner all that are there, unless they are far more than are wanted. It answers
// nil when that is refused.
func (c *Cluster) readStanding(ctx context.Context, a addressed, wanted int) map[string]*unstructured.Unstructured {
	objects := map[string]*unstructured.Unstructured{}
	size, page, next := 0, 100, ""
	for {
		r := c.collection(c.rest.Get(), a).Param("limit", strconv.Itoa(page))
		if !a.owner.IsZero() {
			r = r.Param("labelSelector", OwnerKey+"="+OwnerHash(a.owner))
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
		case next == "", size >= standingBytes, a.owner.IsZero() && len(objects) >= max(standingCount, 4*wanted):
			return objects
		case size < len(objects)<<14: // small ones
			page = 500
		}
	}
}
