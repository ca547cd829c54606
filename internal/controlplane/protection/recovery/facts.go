package recovery

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/start"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// gatherer holds the facts for [start.Decide], and knows how to read those that are missing.
type gatherer struct {
	run        *run
	facts      start.Facts
	candidates map[*start.Entry]*candidate
	// requestedBy is the owner of the requester, once that fact is known.
	requestedBy core.Owner
}

// candidate is what the facts about an entry were read from, and what its return needs.
type candidate struct {
	from *record
	// volumes are those that the run could use, of which returning are chosen.
	volumes, returning []placedVolume
	outside            *recipe.OutsideData
}

// gatherFacts returns the facts about a run. It reads nothing from a cluster.
func (r *run) gatherFacts(ctx context.Context, requested *record) (*gatherer, error) {
	entries, err := r.deferredOf(ctx, r.resource.ID)
	if err != nil {
		return nil, err
	}

	g := &gatherer{run: r, candidates: map[*start.Entry]*candidate{}}
	g.facts = start.Facts{
		Existing: resource.IsExisting(r.resource), Stack: deployment.IsStack(r.resource.ID), HasRecords: len(r.known) > 0,
		Requester: start.Lazy(g.readRequester), Settings: start.Lazy(g.readEnvironment),
		Unrecorded: lazy(g, func(ctx context.Context) (*start.Unrecorded, error) {
			return r.findUnrecorded(ctx, namespaceOf(g.requestedBy), r.predecessor)
		}),
	}

	if requested != nil {
		if i := slices.IndexFunc(entries, func(e *record) bool { return e.name == requested.name }); i >= 0 {
			entries[0], entries[i] = entries[i], entries[0]
		}
	}
	for _, entry := range entries {
		g.facts.Outside = append(g.facts.Outside, g.outsideEntry(entry, requested))
	}

	if requested != nil && requested.Deferred == nil {
		g.facts.Named = new(start.Entry)
		g.describe(g.facts.Named, requested)
	}
	if r.predecessor != nil {
		g.facts.Last = g.lastEntry(r.predecessor)
	}
	g.facts.Restored = g.restoredEntries()
	g.describeInventory(ctx)
	return g, nil
}

// describeInventory sets the facts that change when data outside the cluster returns.
func (g *gatherer) describeInventory(ctx context.Context) {
	r := g.run
	g.facts.New, g.facts.Left = r.isNew(), nil
	for _, from := range slices.SortedStableFunc(slices.Values(r.known), func(a, b *record) int { return b.used().Compare(a.used()) }) {
		if r.mayHaveLeft(ctx, from) {
			g.facts.Left = append(g.facts.Left, g.leftEntry(from))
		}
	}
}

func (g *gatherer) readRequester(ctx context.Context) (start.Requester, error) {
	root, err := g.run.requester(ctx, g.run.job)
	g.requestedBy = root.Owner
	return start.Requester{Recipe: root.Owner.Kind == "Recipe", Flux: statusOf(root).Undelete, Namespace: root.Owner.Namespace}, err
}

func (g *gatherer) readEnvironment(ctx context.Context) (start.Settings, error) {
	r := g.run
	err := r.readSettings(ctx)
	return start.Settings{KeepsData: r.settings.KeepsRemovedData(), AlwaysUndelete: r.settings.AlwaysUndelete}, err
}

// lazy returns a fact that is read after the requester and the environment, which are in the store.
func lazy[T any](g *gatherer, read func(context.Context) (T, error)) start.Fact[T] {
	return start.Lazy(func(ctx context.Context) (none T, _ error) {
		if err := g.facts.Requester.Gather(ctx); err != nil {
			return none, err
		}
		if err := g.facts.Settings.Gather(ctx); err != nil {
			return none, err
		}
		return read(ctx)
	})
}

// describe sets the facts that are read in the same way for every entry.
func (g *gatherer) describe(e *start.Entry, from *record) *candidate {
	r, c := g.run, &candidate{from: from}
	g.candidates[e] = c

	*e = start.Entry{
		Name: from.name, Own: from.Resource.is(r.resource), Superseded: from.Superseded,
		SameTenant:       lazy(g, func(ctx context.Context) (bool, error) { return r.sameTenant(ctx, from, r.resource) }),
		DeletedNamespace: lazy(g, func(ctx context.Context) (string, error) { return r.deletedNamespace(ctx, from) }),
		LaterTeam:        lazy(g, func(ctx context.Context) (string, error) { return r.laterTeam(ctx, g.requestedBy, from, c.volumes) }),
		Obstacle: lazy(g, func(ctx context.Context) (string, error) {
			chosen, err := r.clusters.selectVolumes(ctx, from, c.volumes, nil, r.job.Operation.ID)
			c.returning = chosen.returning
			return chosen.obstacle, err
		}),
	}
	return c
}

// offer makes volumes those that the run could use, and describes them.
func (c *candidate) offer(volumes []placedVolume, terminating string) start.Volumes {
	c.volumes = volumes
	untried := slices.ContainsFunc(volumes, c.from.isUntried)
	return start.Volumes{Available: len(volumes) > 0, Terminating: terminating, OfUnknownOperator: untried}
}

// lastEntry describes the data that the id last had.
func (g *gatherer) lastEntry(from *record) *start.Entry {
	r, e := g.run, new(start.Entry)
	c := g.describe(e, from)

	e.Declared = lazy(g, func(ctx context.Context) (bool, error) { return !r.hasOtherRecipe(ctx, from), nil })
	e.SameTenant = lazy(g, func(ctx context.Context) (bool, error) { return r.isHeirOf(ctx, from, g.requestedBy) })
	e.SameEnvironment = lazy(g, func(context.Context) (bool, error) { return from.Environment.ID.Equal(r.environment.ID), nil })
	e.Owner = lazy(g, func(ctx context.Context) (start.Owner, error) { return r.compareOwner(ctx, from, g.requestedBy) })
	e.Volumes = lazy(g, func(ctx context.Context) (start.Volumes, error) {
		volumes, terminating, err := r.unusedVolumes(ctx, from, false)
		return c.offer(volumes, terminating), err
	})
	return e
}

// leftEntry describes data that an edit may have left. Its volumes are only those of the objects that the run would create again.
func (g *gatherer) leftEntry(from *record) *start.Entry {
	r, e := g.run, new(start.Entry)
	c := g.describe(e, from)

	var wanted []core.ID
	e.Declared = lazy(g, func(ctx context.Context) (_ bool, err error) {
		wanted, err = r.wantedObjects(ctx, from)
		return len(wanted) > 0, err
	})
	e.SameTenant = lazy(g, func(ctx context.Context) (bool, error) { return r.isHeirOf(ctx, from, r.resource.Owner) })
	e.LaterTeam = lazy(g, func(ctx context.Context) (string, error) { return r.laterTeam(ctx, r.resource.Owner, from, c.volumes) })
	e.Volumes = lazy(g, func(ctx context.Context) (start.Volumes, error) {
		volumes, terminating, err := r.unusedVolumes(ctx, from, true)
		volumes = slices.DeleteFunc(volumes, func(v placedVolume) bool { return !slices.ContainsFunc(wanted, from.objectOf(v).Equal) })
		return c.offer(volumes, terminating), err
	})
	return e
}

// restoredEntries describes the data for which restored claims may wait. There is none unless the resource or its owner is new.
func (g *gatherer) restoredEntries() (all []*start.Entry) {
	r := g.run
	if len(r.known) == 0 {
		return nil
	}
	if newest := r.known[0]; newest.Resource.is(r.resource) && newest.Owner == r.resource.Owner && !newest.hasUnboundClaims() {
		return nil
	}

	for _, from := range r.known {
		if namespaceOf(from.Owner) != namespaceOf(r.resource.Owner) {
			continue
		}
		e := new(start.Entry)
		c := g.describe(e, from)
		e.Volumes = start.Lazy(func(ctx context.Context) (start.Volumes, error) {
			awaited, err := r.clusters.awaitedVolumes(ctx, from)
			return c.offer(awaited, ""), err
		})
		all = append(all, e)
	}
	return all
}

// outsideEntry describes data outside the cluster. requested is the entry that a user has named, or nil.
func (g *gatherer) outsideEntry(from, requested *record) *start.Outside {
	r := g.run
	o := &start.Outside{
		Objects: from.Deferred.String(), Forgotten: from.Deferred.Forgotten,
		ReturnsByName: dataloss.KindOf(from.Deferred.Objects[0].Output, "").ReturnsByName,
		Named:         requested != nil && requested.name == from.name,
		Requested:     requested != nil && requested.Resource.key() == from.Resource.key(),
	}
	c := g.describe(&o.Entry, from)

	o.Declared = lazy(g, func(ctx context.Context) (_ bool, err error) {
		c.outside, err = r.continuedData(ctx, r.job, r.protection, from)
		return c.outside != nil, err
	})
	o.SameEnvironment = lazy(g, func(context.Context) (bool, error) { return from.Environment.is(r.environment), nil })
	o.Owner = lazy(g, func(context.Context) (start.Owner, error) {
		switch {
		case len(from.Sites) == 0 && g.requestedBy.IsZero():
			return start.NoOwner, nil
		case len(from.Sites) == 0, from.Sites[0].namespaceID != namespaceOf(g.requestedBy):
			return start.AnotherOwner, nil
		}
		return start.SameOwner, nil
	})
	return o
}
