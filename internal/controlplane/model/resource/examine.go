package resource

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/reference"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
)

// Canonical implements [extension.ResourceAPI].
func (a *API) Canonical(id core.ID) core.ID { return a.provider.CanonicalID(id) }

// Examine implements [extension.ResourceAPI].
func (a *API) Examine(ctx context.Context, id core.ID, q extension.Inquiry) (f extension.Finding, err error) {
	id = a.provider.CanonicalID(id)
	if err := a.opts.Allow(ctx, AccessRead, id, nil); err != nil {
		return f, err
	}
	r, live, err := a.provider.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		f.Gone, err = deletion.Missing, nil
	}
	if err != nil || f.Gone != "" {
		return f, err
	}
	byRecipe := !a.opts.Owner.IsZero()
	if !byRecipe { // A recipe knows its resources by their tag.
		f.Created = r.SystemData.CreatedAt
	}
	if f.Keep = a.otherOwner(r, q.Cause); f.Keep != "" {
		return f, nil
	}
	if f.Made = true; isBeingDeleted(live) {
		return f, nil
	}
	admitted, err := a.provider.admitDeletion(ctx, r, Request{byRecipe: byRecipe}, "")
	switch {
	case err != nil:
	case admitted.Action != deletion.Delete:
		f.Keep = deletion.Retained
	case q.Cause == deletion.Named, byRecipe && q.Cause == deletion.OwnerDeleted:
		// A user who names a resource for deletion is not stopped by its users, nor by those of its parts.
	default:
		f.UsedBy, err = a.users(ctx, r.ID, q.With)
	}
	return f, err
}

func isBeingDeleted(live *core.Operation) bool { return live != nil && live.Kind == core.KindDelete }

// otherOwner returns the reason to keep a resource that belongs to somebody else, or "". A recipe owns only the resources whose [OwnerTag]
// names it.
func (a *API) otherOwner(r core.Resource, cause deletion.Cause) deletion.Keep {
	switch tag := r.Tags[OwnerTag]; {
	case !a.opts.Owner.IsZero() && tag == "":
		return deletion.Foreign
	case a.opts.Owner.IsZero() && cause == deletion.Named:
	case tag != "" && lower(tag) != a.opts.Owner.Key():
		return deletion.OwnedBy(tag)
	case !r.Owner.IsZero():
		return deletion.OwnedBy(fmt.Sprintf("%s %s/%s", r.Owner.Kind, r.Owner.Namespace, r.Owner.Name))
	}
	return ""
}

// maxNamedUsers is the number of users after which the search ends, because one already decides.
const maxNamedUsers = 3

// users names the resources that would outlive the resource id, and depend on it or on one that its recipe created. with holds the
// resources that are deleted at the same time, as in [extension.Inquiry].
func (a *API) users(ctx context.Context, id core.ID, with map[string]bool) (users []string, err error) {
	dependents, err := a.dependents(ctx, id, MaxRecipeDepth)
	if err != nil {
		return nil, err
	}
	for _, user := range dependents {
		name := user.String()
		if !user.Scope().Equal(id.Scope()) { // The caller may not be allowed to know it.
			name = "a resource in another group"
		}
		if user.Equal(a.opts.Owner) || len(users) == maxNamedUsers || slices.Contains(users, name) {
			continue
		}
		stays, err := a.outlives(ctx, user, with)
		if err != nil {
			return nil, err
		}
		if stays {
			users = append(users, name)
		}
	}
	return users, nil
}

// dependents returns the dependents of a resource, and of the resources that are deleted with it, to the given depth.
func (a *API) dependents(ctx context.Context, id core.ID, depth int) ([]core.ID, error) {
	direct, err := a.provider.Store.Dependents(ctx, store.DependentsQuery{Of: id})
	if err == nil && reference.IsMounted(id.Type()) {
		var mounting []core.ID
		mounting, err = a.mounting(ctx, id)
		direct.IDs = append(direct.IDs, mounting...)
	}
	if err != nil || depth == 0 {
		return direct.IDs, err
	}
	outputs, err := a.provider.Store.Outputs(ctx, id)
	all := direct.IDs
	for _, o := range outputs {
		if err == nil && o.Managed && o.ID.Scope().Equal(id.Scope()) { // A recipe writes only in its resource's group.
			var more []core.ID
			more, err = a.dependents(ctx, a.provider.CanonicalID(o.ID), depth-1)
			all = append(all, more...)
		}
	}
	return all, err
}

// mounting returns the resources that use the volume or the secret id without a connection. It searches only the environment of id.
func (a *API) mounting(ctx context.Context, id core.ID) (users []core.ID, err error) {
	target, _, err := a.provider.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) || err == nil && target.Environment.IsZero() {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for r, err := range store.All(ctx, a.provider.Store, store.Query{Environment: target.Environment}) {
		if err != nil {
			return nil, err
		}

		var props map[string]any
		if !r.ID.Equal(id) && json.Unmarshal(r.Properties, &props) == nil && reference.Mounts(props, id) {
			users = append(users, r.ID)
		}
	}
	return users, nil
}

// outlives reports whether a resource remains when those in with are deleted, along with what their recipes created.
func (a *API) outlives(ctx context.Context, id core.ID, with map[string]bool) (bool, error) {
	for depth := range MaxRecipeDepth + 1 {
		if with[id.Key()] {
			return false, nil
		}
		r, live, err := a.provider.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			return depth > 0, nil
		}
		if err != nil || isBeingDeleted(live) || r.Implicit { // An implicit parent is deleted with its last member.
			return false, err
		}
		if id, err = core.ParseID(r.Tags[OwnerTag]); err != nil || r.Tags[radapp.TagRetained] != "" {
			break
		}
	}
	return true, nil
}

// Detach implements [extension.ResourceAPI]. A recipe's resource is tagged as retained if its deletion policy says so.
// Other resources record nothing, because a stack's claim ends with its journal entry.
func (a *API) Detach(ctx context.Context, id core.ID) error {
	if a.opts.Owner.IsZero() {
		return nil
	}
	f, err := a.Examine(ctx, id, extension.Inquiry{Cause: deletion.OwnerDeleted})
	if err != nil || f.Keep != deletion.Retained {
		return err
	}
	version, err := a.versionOrDefault(id, "")
	if err == nil {
		err = a.opts.Allow(ctx, AccessDelete, a.provider.CanonicalID(id), nil)
	}
	if err == nil {
		_, err = a.provider.Delete(ctx, Request{ID: id, APIVersion: version, SystemData: a.opts.SystemData, Retain: true}, "")
	}
	return err
}
