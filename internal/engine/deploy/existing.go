package deploy

import (
	"context"
	"errors"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// findExisting identifies the existing resources that the run or its owner might otherwise delete. They are identified on
// demand, so it binds those that have the kind of a stale output or of a deletedResources entry.
func (r *run) findExisting(ctx context.Context) error {
	kinds := map[string]bool{}
	for _, o := range r.Stale() {
		if h, err := applier.ReadHandle(o); err == nil {
			kinds[applier.KindName(h.Ref.Type)] = true
		}
	}
	for _, f := range r.root.frames() {
		for _, d := range f.expansion.Deleted {
			kinds[applier.KindName(d.Type)] = true
		}
	}
	var nodes []*node
	r.root.walk(func(n *node) {
		if x := n.res.Extension; len(kinds) > 0 && n.res.Existing && !n.res.Deployment && !n.res.Uncertain &&
			(x == nil || extension.ImportsControlPlane(x.Provider) || kinds[applier.KindName(n.res.Type)]) {
			nodes = append(nodes, n)
		}
	})
	return r.ForEach(ctx, len(nodes), func(i int) error {
		names, err := nodes[i].existingNames(ctx)
		if err != nil && !r.mode.Partial() && kinds[applier.KindName(nodes[i].res.Type)] {
			return wrapNodeError(nodes[i], core.Errorf(core.CodeOf(err), "cannot tell whether it is among the resources to delete: %w", err))
		}
		r.NoteExisting(names)
		return nil
	})
}

// existingNames returns the names of an existing resource.
func (n *node) existingNames(ctx context.Context) ([]string, error) {
	r := n.f.r
	if n.res.Extension == nil {
		return append(r.NamesOf(extension.Ref{ID: n.res.ID}), strings.ToLower(n.PublicID)), nil
	}
	if r.mode.Partial() && !n.Bound {
		return nil, nil // The preview has bound those whose names it knows.
	}
	err := n.Bind(ctx)
	if errors.Is(err, extension.ErrNotServed) || core.IsCode(err, extension.CodeScopeGone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	names := append(r.NamesOf(n.Ref), n.DescribePlanned().Key())
	if n.IsKubernetes() || extension.ImportsControlPlane(n.Provider) {
		return names, nil
	}
	live, err := n.Dest.Target.Get(ctx, n.Ref) // Only the extension knows which properties identify the resource.
	if core.IsCode(err, core.CodeNotFound) {
		return names, nil
	}
	return append(names, r.NamesOf(live.Ref)...), err
}

// lineage returns the resource of Azure that the node declares, reads or names as its scope, with all that contains it.
func (n *node) lineage() []core.ID {
	switch {
	case n.res.Deployment && !n.res.Existing: // The engine runs it, wherever its scope is.
		return nil
	case n.res.Extension != nil && n.Dest != nil:
		scope, _ := n.Dest.Snapshot()
		return azureid.Lineage(scope.ID)
	}
	return azureid.Lineage(n.PublicID)
}

func wrapNodeError(n *node, err error) error {
	e := core.AsError(err)
	return core.Errorf(e.Code, "resource %s: %w", n.Title(), err).WithTarget(n.Name()).WithDetails(e.Details...)
}
