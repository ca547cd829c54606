package recovery

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/abandonment"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// This file lists the moves to empty volumes that the statuses of resources hold, and lets their writers acknowledge them.

// abandonments holds the moves of the resources that have some, by the keys of their ids.
type abandonments map[string][]arm.Abandonment

func (all abandonments) add(r core.Resource) {
	for _, a := range abandonment.Of(r).Shown(r) {
		a.Application, a.Environment = r.Application.String(), r.Environment.String()
		all[r.ID.Key()] = append(all[r.ID.Key()], a)
	}
}

// newAbandonments returns a cache that reads nothing until somebody asks.
func (s *Service) newAbandonments() *changefeed.Cache[abandonments] {
	return changefeed.NewCache(s.o.Feed, changefeed.Source[abandonments]{
		Concerns: func(c store.Change) bool { return c.ID.IsResource() && !auth.Governs(c.ID.Type()) },
		Load: func(ctx context.Context) (abandonments, error) {
			all := abandonments{}
			return all, store.VisitAll(ctx, s.o.Store, store.Query{}, func(r core.Resource, _ []core.Output) error {
				all.add(r)
				return nil
			})
		},
		Update: func(ctx context.Context, before abandonments, changed []core.ID) (abandonments, error) {
			all := maps.Clone(before)
			for _, id := range changed {
				r, err := s.get(ctx, id)
				if err != nil {
					return nil, err
				}
				delete(all, id.Key())
				all.add(r)
			}
			return all, nil
		},
	})
}

// Abandoned returns the moves of the resources that the caller may read, the newest first.
func (s *Service) Abandoned(ctx context.Context) ([]arm.Abandonment, error) {
	all, err := s.abandoned.Get(ctx)
	found, reads := []arm.Abandonment{}, auth.Viewer(ctx)
	for _, moves := range all {
		if id, err := core.ParseID(moves[0].ResourceID); err == nil && reads(id) {
			found = append(found, moves...)
		}
	}

	slices.SortFunc(found, func(a, b arm.Abandonment) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Name, b.Name)) })
	return found, err
}

// scrapePatience is how long a scrape waits for the number of resources that have moves.
const scrapePatience = 500 * time.Millisecond

// abandonedCounter returns the function that counts those resources for a metric. While the store is slow or down, it returns the last
// count, so that the alert stays and the other metrics arrive.
func (s *Service) abandonedCounter() func() int64 {
	var reading singleflight.Group
	var last atomic.Int64
	read := func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		all, err := s.abandoned.Get(ctx)
		if err == nil {
			last.Store(int64(len(all)))
		}
		return nil, err
	}

	return func() int64 {
		select {
		case <-reading.DoChan("", read):
		case <-time.After(scrapePatience):
		}
		return last.Load()
	}
}

func (s *Service) serveAbandoned(w http.ResponseWriter, r *armhttp.Request) error {
	found, err := s.Abandoned(r.Context())
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, arm.AbandonmentList{Value: found})
}

// queryResource returns the id of a resource in a query parameter.
func (s *Service) queryResource(r *armhttp.Request, name string) (core.ID, error) {
	id, err := core.ParseID(r.Query(name))
	if err != nil || !id.IsResource() {
		return id, core.Errorf(core.CodeBadRequest, "invalid value %.200q for %s: must be the id of a resource", r.Query(name), name).
			WithTarget(name)
	}
	return s.o.Provider.CanonicalID(id), nil
}

func (s *Service) serveAcknowledge(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := s.queryResource(r, "id")
	if err != nil {
		return err
	}
	if err := s.Acknowledge(r.Context(), id, r.Vars["name"]); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// Acknowledge ends the report of one move of a resource. It deletes nothing, and ends no recovery window.
func (s *Service) Acknowledge(ctx context.Context, id core.ID, name string) error {
	return s.changeData(ctx, id, func(_ core.Resource, data *abandonment.State) error {
		if !data.Acknowledge(id, name) {
			return core.Errorf(core.CodeNotFound, "%s has no move named %.40q: see `radial recovery abandoned`", id, name)
		}
		return nil
	})
}

// warnIfUnused says that an undeletion does not bring back those who have left the resource. They may be of another tenant.
func (r *run) warnIfUnused(ctx context.Context) {
	all, err := r.abandoned.Get(ctx)
	r.warn("find out who has left this data", err)

	leftIt := func(a arm.Abandonment) bool { return strings.EqualFold(a.From, r.resource.ID.String()) }
	if slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(all))...), leftIt) {
		r.job.Log(fmt.Sprintf("warning: the data of %s is back, but a workload or a Recipe has moved to another resource and stays there "+
			"until that change is taken back: see `radial recovery abandoned`", r.resource.ID.Name()))
	}
}
