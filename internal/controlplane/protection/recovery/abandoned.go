package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// This file lists the moves to empty volumes that the statuses of resources hold, and lets their writers acknowledge them.

// report is what the status of one resource says about its data.
type report struct {
	id, environment core.ID
	moves           []abandonment.Move
	shown           []arm.Abandonment
	// refused means that its next run would lose data.
	refused bool
}

// reports holds the reports that are not empty, by the keys of their ids.
type reports map[string]report

func (all reports) add(r core.Resource) {
	var status struct {
		Data    abandonment.State
		Refused string
	}
	if json.Unmarshal(r.Status, &status) != nil || resource.IsRetained(r) || (len(status.Data.Moves) == 0 && status.Refused == "") {
		return
	}

	shown := status.Data.Shown(r)
	for i := range shown {
		shown[i].Application, shown[i].Environment = r.Application.String(), r.Environment.String()
	}
	all[r.ID.Key()] = report{r.ID, r.Environment, status.Data.Moves, shown, status.Refused != ""}
}

// newReports returns a cache that reads nothing until somebody asks.
func (s *Service) newReports() *changefeed.Cache[reports] {
	return changefeed.NewCache(s.o.Feed, changefeed.Source[reports]{
		Concerns: func(c store.Change) bool { return c.ID.IsResource() && !auth.Governs(c.ID.Type()) },
		Load: func(ctx context.Context) (reports, error) {
			all := reports{}
			return all, store.VisitAll(ctx, s.o.Store, store.Query{}, func(r core.Resource, _ []core.Output) error {
				all.add(r)
				return nil
			})
		},
		Update: func(ctx context.Context, before reports, changed []core.ID) (reports, error) {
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
	for _, r := range all {
		if reads(r.id) {
			found = append(found, r.shown...)
		}
	}

	orphans, _, orphansErr := s.openOrphans(ctx)
	for name, o := range orphans {
		if !slices.ContainsFunc(found, func(a arm.Abandonment) bool { return a.Name == name }) && s.mayReach(ctx, auth.Read, o) {
			found = append(found, o.shown())
		}
	}

	slices.SortFunc(found, func(a, b arm.Abandonment) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Name, b.Name)) })
	return found, cmp.Or(err, orphansErr)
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
	wasOrphan, err := s.endOrphans(ctx, func(o orphan) bool { return o.Move.Name(id) == name && s.mayReach(ctx, auth.Operate, o) })
	if err != nil {
		return err
	}

	err = s.changeData(ctx, id, func(_ core.Resource, data *abandonment.State) error {
		if !data.Acknowledge(id, name) {
			return core.Errorf(core.CodeNotFound, "%s has no move named %.40q: see `radial recovery abandoned`", id, name)
		}
		return nil
	})
	if wasOrphan {
		return ignoreNotFound(err)
	}
	return err
}

// warnIfUnused says that an undeletion does not bring back those who have left the resource. They may be of another tenant.
func (r *run) warnIfUnused(ctx context.Context) {
	left, err := r.isReported(ctx, &record{summary: summary{Resource: identityOf(r.resource)}}, nil)
	r.warn("find out who has left this data", err)
	if left {
		r.job.Log(fmt.Sprintf("warning: the data of %s is back, but a workload or a Recipe has moved to another resource and stays there "+
			"until that change is reverted: see `radial recovery abandoned`", r.resource.ID.Name()))
	}
}

// isLeftBy reports whether a move has left the resource of a record.
func (r *record) isLeftBy(m abandonment.Move) bool {
	return !m.From.IsZero() && (m.From.Equal(r.Resource.ID) || m.From.Equal(r.Parent))
}

// isReported reports whether an open move has left the resource of a record, or data with one of some members.
func (s *Service) isReported(ctx context.Context, entry *record, members []string) (bool, error) {
	all, err := s.abandoned.Get(ctx)
	orphans, orphansErr := s.orphans.Get(ctx)

	var moves []abandonment.Move
	for _, r := range all {
		moves = append(moves, r.moves...)
	}
	for _, o := range orphans {
		moves = append(moves, o.Move)
	}
	hasLeft := func(m abandonment.Move) bool { return entry.isLeftBy(m) || m.HasLeft(members) }
	return slices.ContainsFunc(moves, hasLeft), cmp.Or(err, orphansErr)
}

// closeReports ends the moves that have left purged data, because nothing remains to go back to.
func (s *Service) closeReports(ctx context.Context, purged *record, members []string) error {
	remains, err := s.hasOtherData(ctx, purged)
	if err == nil && !remains {
		err = s.removeDeparture(ctx, purged.Resource)
	}
	if err != nil {
		return err
	}

	ends := func(m abandonment.Move) bool { return m.HasLeft(members) || (!remains && purged.isLeftBy(m)) }
	if _, err := s.endOrphans(ctx, func(o orphan) bool { return ends(o.Move) }); err != nil {
		return err
	}

	all, err := s.abandoned.Get(ctx)
	for _, r := range all {
		if slices.ContainsFunc(r.moves, ends) {
			err = cmp.Or(err, s.endMoves(ctx, r.id, ends))
		}
	}
	return err
}

// hasOtherData reports whether the resource of a purged entry still exists, or its id has another entry that is no newer.
func (s *Service) hasOtherData(ctx context.Context, purged *record) (bool, error) {
	_, exists, err := s.present(ctx, purged.Resource)
	withVolumes, volumesErr := s.recordsOf(ctx, purged.Resource.ID)
	deferred, deferredErr := s.deferredOf(ctx, purged.Resource.ID)
	return exists || slices.ContainsFunc(slices.Concat(withVolumes, deferred), func(r *record) bool {
		return r.name != purged.name && !r.Resource.Created.After(purged.Resource.Created)
	}), cmp.Or(err, volumesErr, deferredErr)
}

// endMoves ends some moves of a resource. If an operation on it does not end soon, they stay until they are acknowledged.
func (s *Service) endMoves(ctx context.Context, id core.ID, ends func(abandonment.Move) bool) error {
	if _, live, _ := s.o.Store.Get(ctx, id); live != nil {
		waiting, cancel := context.WithTimeout(ctx, releaseWait)
		defer cancel()
		_, _ = s.await(waiting, live.ID)
	}

	return ignoreRace(s.changeData(ctx, id, func(_ core.Resource, data *abandonment.State) error {
		data.Moves = slices.DeleteFunc(data.Moves, ends)
		return nil
	}))
}
