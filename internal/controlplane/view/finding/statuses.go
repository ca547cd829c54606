package finding

import (
	"context"
	"maps"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Statuses lists the findings that runs have left in the statuses of resources; see [resource.Findings].
type Statuses struct {
	store store.Store
	types *manifest.Registry
	cache *changefeed.Cache[byResource]
}

// byResource holds the resources that have findings, by the keys of their ids.
type byResource map[string]entry

type entry struct {
	id       core.ID
	findings []arm.Finding
}

// NewStatuses returns a source that reads nothing until somebody asks.
func NewStatuses(s store.Store, feed *changefeed.Broker, types *manifest.Registry) *Statuses {
	statuses := &Statuses{store: s, types: types}
	statuses.cache = changefeed.NewCache(feed, changefeed.Source[byResource]{
		Concerns: func(c store.Change) bool { return statuses.hasRuns(c.ID) }, Load: statuses.load, Update: statuses.update,
	})
	return statuses
}

// Findings implements [Source].List.
func (s *Statuses) Findings(ctx context.Context, q Query) (found []arm.Finding, _ error) {
	all, err := s.cache.Get(ctx)
	reads := auth.Viewer(ctx)
	for _, e := range all {
		if q.MayCover(e.id) && reads(e.id) {
			found = append(found, e.findings...)
		}
	}
	return found, err
}

func (s *Statuses) hasRuns(id core.ID) bool { return id.IsResource() && s.types.Provisioned(id.Type()) }

func (all byResource) add(r core.Resource) {
	findings := resource.Findings(r)
	for i := range findings {
		findings[i].Subject = SubjectOf(r)
	}
	if len(findings) > 0 {
		all[r.ID.Key()] = entry{r.ID, findings}
	}
}

func (s *Statuses) load(ctx context.Context) (byResource, error) {
	all := byResource{}
	return all, store.VisitAll(ctx, s.store, store.Query{}, func(r core.Resource, _ []core.Output) error {
		if s.hasRuns(r.ID) {
			all.add(r)
		}
		return nil
	})
}

func (s *Statuses) update(ctx context.Context, before byResource, changed []core.ID) (byResource, error) {
	all := maps.Clone(before)
	for _, id := range changed {
		delete(all, id.Key())
		r, _, err := s.store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all.add(r)
	}
	return all, nil
}
