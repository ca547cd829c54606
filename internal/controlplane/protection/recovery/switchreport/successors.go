package switchreport

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/records"
)

// This file records the removals of package abandonment, and looks for their successors.

func removalName(of record.Identity) string { return record.ShortHash(of.Key()) }

// NoteLeaving keeps what the reports need of a resource that is about to be deleted, retained or forgotten.
func (s *Service) NoteLeaving(ctx context.Context, r core.Resource, forgets bool) error {
	status, err := resource.ReadStatus(r)
	if err != nil {
		return err
	}
	neverRan := status.Data.HasNoUser() && status.Drift == nil // It may have volumes all the same.
	departs := r.Owner.Kind == "Recipe" && !status.Existing && (len(status.Data.Stores()) > 0 || neverRan)

	p := s.Protection.DataOf(r, nil)
	if !resource.IsRetained(r) && (departs || len(status.Data.Switches()) > 0) {
		if err := p.ReadSettings(ctx); err != nil {
			return err
		}
		if err := s.keepSwitches(ctx, p); err != nil {
			return err
		}
	}

	switch {
	case forgets:
		return nil
	case !departs || resource.IsRetained(r):
		return s.takeBackUse(ctx, r)
	}

	removed := abandonment.RecipeRemoved{UserNeverStarted: !status.Data.HasNoUser() && s.OnlyUserNeverStarted(ctx, status.Data)}
	d := abandonment.Departure{
		Resource: r.ID, Environment: r.Environment, Namespace: r.Owner.ClusterNamespace(), Created: r.SystemData.CreatedAt,
		Time: s.Now().UTC(), Window: p.Settings.Window, Data: abandonment.Next(status.Data, removed), KeepsData: p.Settings.KeepsRemovedData(),
	}
	return s.putRemoval(ctx, d)
}

func (s *Service) putRemoval(ctx context.Context, d abandonment.Departure) error {
	owner := store.RecordOwner{Resource: d.Resource, Namespace: d.Namespace, Time: d.Time}
	row := s.RemovalTable.NewRow(removalName(record.Identity{ID: d.Resource, Created: d.Created}), owner)
	row.ETag = "*"
	_, err := s.RemovalTable.Put(admission.WithoutQuota(ctx), row, d)
	return err
}

func (s *Service) deleteRemoval(ctx context.Context, of record.Identity) error {
	return record.IgnoreNotFound(s.RemovalTable.Remove(ctx, records.Row{ID: s.RemovalTable.ID(removalName(of)), ETag: "*"}))
}

// FollowRemovals reports successors until ctx is done. It looks at a removal when it is new, and after changes in its namespace.
func (s *Service) FollowRemovals(ctx context.Context) {
	f := &removalFollower{service: s, changed: map[core.Namespace]bool{}}
	reconcile.NewSingle(s.Loops, reconcile.SingleSpec{
		Name: "deleted_recipes", Warning: "cannot look for the successors of deleted Recipes; will retry",
		Reset: f.reset, Concerns: f.concerns, Reconcile: f.reconcile,
	}).Run(ctx)
}

// removalFollower is the state of [Service.FollowRemovals].
type removalFollower struct {
	service *Service
	// settled has the time of each removal that needs no look until its namespace changes, by its name.
	settled map[string]time.Time
	// watched has the namespaces with a removal of used data, and changed those in which an operation has ended since the last pass.
	watched, changed map[core.Namespace]bool
}

func (f *removalFollower) reset(context.Context) error {
	f.settled = nil
	return nil
}

func (f *removalFollower) concerns(c store.Change) bool {
	if c.ID.Type() != record.RemovalType && !f.watched[c.Owner] {
		return false
	}
	f.changed[c.Owner] = f.changed[c.Owner] || c.State.Terminal() || c.Deleted
	return true
}

func (f *removalFollower) reconcile(ctx context.Context) (next time.Time, _ error) {
	s, before := f.service, f.settled
	f.settled, f.watched = map[string]time.Time{}, map[core.Namespace]bool{}
	defer clear(f.changed)

	all, failure := s.Removals.Get(ctx)
	search := successorSearch{s, map[string][]core.Resource{}}
	for name, d := range all {
		end := d.End()
		if d.Data.IsUnused(d.Time) { // It must outlast the volumes, whose expiry would otherwise be announced at the last moment.
			end = end.Add(time.Hour)
		}

		var err error
		switch {
		case !s.Now().Before(end):
			failure = cmp.Or(failure, s.deleteRemoval(ctx, record.Identity{ID: d.Resource, Created: d.Created}))
			continue
		case d.Data.IsUnused(d.Time):
		case f.changed[d.Namespace] || !before[name].Equal(d.Time):
			err = search.follow(ctx, d)
		}

		if err == nil {
			f.settled[name] = d.Time
		}
		f.watched[d.Namespace] = f.watched[d.Namespace] || !d.Data.IsUnused(d.Time)
		next, failure = reconcile.Earliest(next, end), cmp.Or(failure, record.IgnoreRace(err))
	}
	return next, failure
}

// successorSearch lists the resources of each type and environment at most once.
type successorSearch struct {
	service *Service
	listed  map[string][]core.Resource
}

// follow finds the successor of a resource that has left, and ends its switch if the resource is in use again.
func (s successorSearch) follow(ctx context.Context, d abandonment.Departure) error {
	now, same, err := s.service.Records.Present(ctx, record.Identity{ID: d.Resource, Created: d.Created})
	if err != nil {
		return err
	}

	data, err := abandonment.Of(now)
	if err != nil {
		return err
	}

	requested := !now.ID.IsZero() && !resource.IsRetained(now)
	switch isBack := requested && (same || abandonment.Overlap(data.Stores(), d.Data.Stores())); {
	case isBack && !d.Successor.IsZero():
		return s.service.endSuccession(ctx, d)
	case isBack && !same:
		return s.service.deleteRemoval(ctx, record.Identity{ID: d.Resource, Created: d.Created})
	case isBack, !d.Successor.IsZero(), requested && now.State != core.StateSucceeded:
		return nil
	case requested:
		return s.service.findSuccessor(ctx, d, []core.Resource{now})
	}

	connected, err := s.service.hasLastingUser(ctx, d.Resource)
	if err != nil {
		return err
	}
	if connected { // That workload reports its own switch.
		return nil
	}

	peers, err := s.peersOf(ctx, d)
	if err != nil {
		return err
	}

	predecessor, err := s.service.Records.Resource(ctx, d.Data.Predecessor()) // It may have another type or environment.
	if err != nil {
		return err
	}
	if predecessor.State == core.StateSucceeded && !resource.IsRetained(predecessor) {
		peers = append([]core.Resource{predecessor}, peers...)
	}
	return s.service.findSuccessor(ctx, d, peers)
}

// hasLastingUser reports whether a workload other than a Job connects to a resource. A Job never switches, and Helm and Argo CD leave
// finished hooks behind.
func (s *Service) hasLastingUser(ctx context.Context, id core.ID) (bool, error) {
	const maxUsers = 100

	users, err := s.Store.Dependents(ctx, store.DependentsQuery{Of: id, Limit: maxUsers})
	if err != nil {
		return false, err
	}
	for _, id := range users.IDs {
		user, err := s.Records.Resource(ctx, id)
		if err != nil {
			return false, err
		}
		if !user.ID.IsZero() && user.Owner.Kind != "Job" {
			return true, nil
		}
	}
	return false, nil
}

func (s *Service) endSuccession(ctx context.Context, d abandonment.Departure) error {
	err := s.apply(ctx, d.Successor, abandonment.PredecessorReturned{Resource: d.Resource})
	if record.IgnoreNotFound(err) != nil {
		return err
	}
	return s.deleteRemoval(ctx, record.Identity{ID: d.Resource, Created: d.Created})
}

// peersOf returns the resources of Recipes that have the type and the environment of a departed one, the newest first.
func (s successorSearch) peersOf(ctx context.Context, d abandonment.Departure) (peers []core.Resource, _ error) {
	key := d.Resource.Type() + " " + d.Environment.Key()
	if peers, listed := s.listed[key]; listed {
		return peers, nil
	}

	for r, err := range store.All(ctx, s.service.Store, store.Query{Type: d.Resource.Type(), Environment: d.Environment}) {
		if err != nil {
			return nil, err
		}
		if r.Owner.Kind == "Recipe" && r.State == core.StateSucceeded && !resource.IsRetained(r) {
			peers = append(peers, r)
		}
	}
	slices.SortFunc(peers, func(a, b core.Resource) int { return b.SystemData.CreatedAt.Compare(a.SystemData.CreatedAt) })
	s.listed[key] = peers
	return peers, nil
}

func (s *Service) findSuccessor(ctx context.Context, d abandonment.Departure, peers []core.Resource) error {
	eventFor := func(r core.Resource) abandonment.PeerRemoved {
		return abandonment.PeerRemoved{Time: s.Now().UTC(), Peer: d, Resource: r.ID, Created: r.SystemData.CreatedAt}
	}

	for _, peer := range peers {
		if peer.Owner.ClusterNamespace() != d.Namespace {
			continue
		}
		data, err := abandonment.Of(peer)
		if err != nil {
			return err
		}
		if !eventFor(peer).IsSucceeded(data) {
			continue
		}
		anew, err := s.IsMadeAnew(ctx, d)
		if err != nil {
			return err
		}
		if anew {
			return nil
		}
		reported, err := s.IsReported(ctx, &record.Record{Summary: record.Summary{Resource: record.Identity{ID: d.Resource}}}, nil)
		if err != nil {
			return err
		}

		err = s.applyFrom(ctx, peer.ID, func(stored core.Resource, data abandonment.State) abandonment.Event {
			e := eventFor(stored)
			e.Reported = reported
			if reported || e.IsSucceeded(data) {
				d.Successor = peer.ID
			}
			return e
		})
		if err != nil {
			return err
		}
		if !d.Successor.IsZero() {
			return s.putRemoval(ctx, d)
		}
	}
	return nil
}

// IsMadeAnew reports whether the namespace of a removal is younger than that, and so may be another tenant's.
func (s *Service) IsMadeAnew(ctx context.Context, d abandonment.Departure) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, cluster.RequestTimeout/3)
	defer cancel()

	in, err := cluster.NewConnections(s.Resolver).Get(ctx, strings.ToLower(d.Namespace.Cluster))
	if err != nil {
		return false, err
	}
	namespace, err := in.Find(ctx, cluster.NamespaceResource, record.Ref{Name: d.Namespace.Name})
	return namespace != nil && namespace.GetCreationTimestamp().After(d.Created), cluster.IgnoreForbidden(err)
}
