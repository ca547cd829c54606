package auth

import (
	"context"

	"github.com/radial-project/radial/internal/core"
)

// Viewer returns a function that reports whether the request's caller may read an id, for filtering lists and
// graphs. Without authentication everything is visible. An id for which no decision can be made is hidden.
// Operations, changes and records need [OperationViewer], [Watcher] and [RecordViewer] instead.
func Viewer(ctx context.Context) func(core.ID) bool { return May(ctx, Read) }

// May returns a function that reports whether the request's caller is allowed a verb at an id. It is [Viewer] for any verb.
func May(ctx context.Context, verb Verb) func(core.ID) bool {
	c := From(ctx)
	if c == nil {
		return func(core.ID) bool { return true }
	}
	if n, ok := c.Namespace(); ok {
		return func(id core.ID) bool {
			d, err := c.authorizer.decideAsNamespace(ctx, n, Access{verb, id})
			return err == nil && d.Allowed
		}
	}
	readsPlane := c.planeHolder(ctx, verb)
	var teamsErr error // A failed read of the teams is not repeated for each id.
	return func(id core.ID) bool {
		if readsPlane(id) {
			return true
		}
		grants, err := c.authorizer.opts.Assignments.Grants(ctx)
		if err != nil {
			return false
		}
		d := grants.Decide(c.Identity, Access{verb, id})
		if d.Allowed && d.Clusters != nil {
			d, err = c.authorizer.decideForNamespaces(ctx, c.Identity, Access{verb, id}, d)
		} else if !d.Allowed && teamsErr == nil {
			d, teamsErr = c.authorizer.decideByNamespace(ctx, grants, c.Identity, Access{verb, id}, d)
		}
		return err == nil && d.Allowed && d.notFound == nil
	}
}

// ReadsGraph reports whether the caller has the role [GraphReader].
func (c *Caller) ReadsGraph(ctx context.Context) bool {
	grants, err := c.authorizer.opts.Assignments.Grants(ctx)
	return err == nil && grants.Decide(c.Identity, Access{ReadGraph, memberPlane}).Allowed
}

// IsSharedWith reports whether the owner of a resource allows the connections of n, which is another namespace. Both ends of such a
// connection see of each other what a [GraphReader] sees.
func IsSharedWith(r core.Resource, n core.Namespace) bool {
	return n.Name != "" && !n.Contains(r.Owner.ClusterNamespace()) && r.AllowsNamespace(n)
}

// planeReader returns a function that reports whether the caller may read everything in the plane of an id, as root and the
// readers of a plane may. It decides once for each plane.
func (c *Caller) planeReader(ctx context.Context) func(core.ID) bool { return c.planeHolder(ctx, Read) }

// planeHolder is [Caller.planeReader] for any verb.
func (c *Caller) planeHolder(ctx context.Context, verb Verb) func(core.ID) bool {
	planes := map[core.Segment]bool{}
	return func(id core.ID) bool {
		reads, decided := planes[id.Plane]
		if !decided {
			d, err := c.authorizer.decide(ctx, c.Identity, &requirement{Access: Access{verb, core.ID{Plane: id.Plane}}})
			reads = err == nil && d.allowsOutright()
			planes[id.Plane] = reads
		}
		return reads
	}
}
