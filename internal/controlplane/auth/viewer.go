package auth

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// Viewer returns a function that reports whether the request's caller may read an id, for filtering lists and
// graphs. Without authentication everything is visible. An id for which no decision can be made is hidden.
func Viewer(ctx context.Context) func(core.ID) bool {
	return viewer(ctx, func(c *Caller, _ *Grants, d Decision, id core.ID) bool { return c.namespaceMayRead(ctx, d, id) })
}

// Watcher is like [Viewer] for the change stream, which contains only ids and states. The controller of the
// local cluster gets every change without a store read, because the administrators of that cluster are root of
// the control plane anyway.
func Watcher(ctx context.Context) func(core.ID) bool {
	return viewer(ctx, func(c *Caller, grants *Grants, d Decision, id core.ID) bool {
		return slices.ContainsFunc(actingNamespaces(c.Identity, d), func(n core.Namespace) bool {
			return n.IsLocal() || grants.couldBeReadable(n, id) && c.namespaceMayRead(ctx, d, id)
		})
	})
}

func (c *Caller) namespaceMayRead(ctx context.Context, d Decision, id core.ID) bool {
	d, err := c.authorizer.decideForNamespaces(ctx, c.Identity, Access{Read, id}, d)
	return err == nil && d.Allowed
}

// viewer returns the caller's read filter. controllerMayRead decides for the ids that only the role Controller
// allows.
func viewer(ctx context.Context, controllerMayRead func(*Caller, *Grants, Decision, core.ID) bool) func(core.ID) bool {
	c := From(ctx)
	if c == nil {
		return func(core.ID) bool { return true }
	}
	// Root and the readers of a plane may read everything in it, so that decision is cached per plane.
	planes := map[string]Decision{}
	return func(id core.ID) bool {
		plane := core.ID{Plane: id.Plane}
		planeDecision, cached := planes[plane.Key()]
		if !cached {
			d, err := c.authorizer.decide(ctx, c.Identity, &requirement{Access: Access{Read, plane}})
			if err != nil {
				d = Decision{}
			}
			planeDecision, planes[plane.Key()] = d, d
		}
		if planeDecision.Allowed && planeDecision.Clusters == nil {
			return true
		}
		grants, err := c.authorizer.opts.Assignments.Grants(ctx)
		if err != nil {
			return false
		}
		d := grants.Decide(c.Identity, Access{Read, id})
		return d.Allowed && (d.Clusters == nil || controllerMayRead(c, grants, d, id))
	}
}
