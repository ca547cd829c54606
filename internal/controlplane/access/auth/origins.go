package auth

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// maxRecipeDepth limits the recipes through which a resource gets the origin of another.
const maxRecipeDepth = 16

// originIndex has the origins of the stored resources, so that filtering a list or a graph needs no read for each of them.
type originIndex struct {
	mu      sync.RWMutex
	entries map[string]originEntry
	// shared holds each origin once, by its text.
	shared map[string]*Origin
}

// originEntry has an origin, or else the key of the resource whose recipe has created this one in its own group.
type originEntry struct {
	origin  *Origin
	parent  string
	created time.Time
}

func mayHaveOrigin(id core.ID) bool {
	return id.IsResource() && len(id.Scopes) > 0 && !Governs(id.Type())
}

// find returns the origin of a resource and the time of its creation, or zero values.
func (x *originIndex) find(id core.ID) (_ Origin, created time.Time) {
	x.mu.RLock()
	defer x.mu.RUnlock()

	e := x.entries[id.Key()]
	created = e.created
	for range maxRecipeDepth {
		if e.origin != nil {
			return *e.origin, created
		}
		parent, found := x.entries[e.parent]
		if !found || e.created.Before(parent.created) { // A later resource with the parent's id may be another tenant's.
			break
		}
		e = parent
	}
	return Origin{}, time.Time{}
}

// set replaces the entry of an id. r is zero if the resource does not exist.
func (x *originIndex) set(id core.ID, r core.Resource, o Origin) {
	x.mu.Lock()
	defer x.mu.Unlock()

	parent, _ := core.ParseID(r.Tags[resource.OwnerTag]) // It is zero unless a recipe has created the resource.
	switch {
	case !o.Namespace.IsZero():
		text := strings.ToLower(o.Namespace.String()) + " " + o.Environment.Key()
		if x.shared[text] == nil {
			x.shared[text] = &o
		}
		x.entries[id.Key()] = originEntry{origin: x.shared[text], created: r.SystemData.CreatedAt}
	case parent.IsResource() && parent.Scope().Equal(id.Scope()):
		x.entries[id.Key()] = originEntry{parent: parent.Key(), created: r.SystemData.CreatedAt}
	default:
		delete(x.entries, id.Key())
	}
}

func (t *Teams) loadOrigins(ctx context.Context) (*originIndex, error) {
	x := &originIndex{entries: map[string]originEntry{}, shared: map[string]*Origin{}}
	for r, err := range store.All(ctx, t.store, store.Query{Scope: memberPlane}) {
		if err != nil {
			return nil, err
		}
		if !mayHaveOrigin(r.ID) {
			continue
		}

		o, err := t.originOf(ctx, r)
		if err != nil {
			return nil, err
		}
		x.set(r.ID, r, o)
	}
	return x, nil
}

func (t *Teams) updateOrigins(ctx context.Context, x *originIndex, changed []core.ID) (*originIndex, error) {
	for _, id := range changed {
		r, _, err := t.store.Get(ctx, id)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
		o, err := t.originOf(ctx, r)
		if err != nil {
			return nil, err
		}
		x.set(id, r, o)
	}
	return x, nil
}

// originOf is like [OriginOf]. If the name of an application's group does not tell the cluster of the namespace that has created it, that
// is the cluster of its oldest member from a namespace with that name.
func (t *Teams) originOf(ctx context.Context, r core.Resource) (Origin, error) {
	o, creator := OriginOf(r), creatorOf(r)
	if !o.Namespace.IsZero() || creator == "" {
		return o, nil
	}

	var oldest time.Time
	for member, err := range store.All(ctx, t.store, store.Query{Application: r.ID}) {
		if err != nil {
			return Origin{}, err
		}
		if member.Owner.Namespace == creator && (o.Namespace.IsZero() || member.SystemData.CreatedAt.Before(oldest)) {
			o, oldest = Origin{member.Owner.ClusterNamespace(), r.Environment}, member.SystemData.CreatedAt
		}
	}
	return o, nil
}
