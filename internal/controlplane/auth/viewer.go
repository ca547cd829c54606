package auth

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// Viewer returns a function that reports whether the request's caller may read an
// id: lists and graphs show nothing else. Without authentication everything is
// visible. An id for which no decision can be made is hidden.
func Viewer(ctx context.Context) func(core.ID) bool {
	return viewer(ctx, func(c *Caller, _ *Grants, d Decision, id core.ID) bool { return c.namespaceReads(ctx, d, id) })
}

// Watcher is [Viewer] for the change stream, which holds ids and states alone. The
// controller of the local cluster gets every change without a read of the store:
// whoever administers that cluster is root of the control plane anyway.
func Watcher(ctx context.Context) func(core.ID) bool {
	return viewer(ctx, func(c *Caller, grants *Grants, d Decision, id core.ID) bool {
		return slices.ContainsFunc(askers(c.Identity, d), func(n core.Namespace) bool {
			return n.IsLocal() || grants.mayConcern(n, id) && c.namespaceReads(ctx, d, id)
		})
	})
}

func (c *Caller) namespaceReads(ctx context.Context, d Decision, id core.ID) bool {
	d, err := c.h.ofNamespace(ctx, c.Identity, Access{Read, id}, d)
	return err == nil && d.Allowed
}

// viewer returns what a caller may read. bound decides where only the role
// Controller allows to read a plane.
func viewer(ctx context.Context, bound func(*Caller, *Grants, Decision, core.ID) bool) func(core.ID) bool {
	c := From(ctx)
	if c == nil {
		return func(core.ID) bool { return true }
	}
	// Who may read the plane, or is root, reads all of it: that is asked once.
	planes := map[string]Decision{}
	return func(id core.ID) bool {
		plane := core.ID{Plane: id.Plane}
		whole, asked := planes[plane.Key()]
		if !asked {
			d, err := c.h.decide(ctx, c.Identity, &want{Access: Access{Read, plane}})
			if err != nil {
				d = Decision{}
			}
			whole, planes[plane.Key()] = d, d
		}
		if whole.Allowed && whole.Clusters == nil {
			return true
		}
		grants, err := c.h.o.Assignments.Grants(ctx)
		if err != nil {
			return false
		}
		d := grants.Decide(c.Identity, Access{Read, id})
		return d.Allowed && (d.Clusters == nil || bound(c, grants, d, id))
	}
}
