package consent

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
)

// This file finds the data in whose place a write would start empty.

// FindLeft implements [resource.Options].FindLeft.
func (s *Service) FindLeft(
	ctx context.Context, stored, next core.Resource, arrival arm.Arrival, predecessor core.ID,
) (*abandonment.HeldSwitch, error) {
	data, err := abandonment.Of(next)
	if err != nil {
		return nil, err
	}
	origin, isRecipe := data.Origin(), next.Owner.Kind == "Recipe"
	leavesServer := origin != nil && origin.Resource.IsZero()
	provisioned := record.StatusOf(stored).IsProvisioned() && !leavesServer
	hasNewRecipe := isRecipe && (!provisioned || stored.Owner.UID != next.Owner.UID)
	if s.Resolver == nil || !(hasNewRecipe || leavesServer) {
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, cluster.RequestTimeout)
	defer cancel()
	f := leftSearch{Service: s, stored: stored, next: next, clusters: cluster.NewConnections(s.Resolver)}
	keepsData, err := s.keepsData(ctx, next.Environment)
	if err != nil {
		return nil, err
	}
	left, returns, err := f.ownData(ctx)

	switch {
	case err != nil, returns:
		return nil, err
	case left != nil && keepsData:
		return left, nil
	case provisioned:
		return nil, nil
	case leavesServer && keepsData:
		return &abandonment.HeldSwitch{Evidence: abandonment.ExistingServer, Empty: next, From: abandonment.PeerOf(next, data)}, nil
	case leavesServer:
		return nil, nil
	}

	if origin != nil {
		predecessor = origin.Resource
	}
	if left, err = f.dataOfOthers(ctx, arrival, predecessor); err != nil {
		return nil, err
	}
	if left != nil || !keepsData || !stored.ID.IsZero() {
		return left, nil
	}
	return f.restoredData(ctx)
}

// leftSearch is the state of one call of [Service.FindLeft].
type leftSearch struct {
	*Service
	stored, next core.Resource
	clusters     *cluster.Connections
}

// lastData is what has become of the volumes that an id last had.
type lastData struct {
	// record is nil if there is none.
	record        *record.Record
	volumes       []record.Volume
	namespaceGone bool
}

// lastDataOf returns that of an id for the namespace of the write.
func (f leftSearch) lastDataOf(ctx context.Context, id core.ID) (last lastData, _ error) {
	known, err := f.Records.Of(ctx, id)
	if err != nil {
		return last, err
	}
	if last.record = record.LastUsed(known, f.next.Owner); last.record == nil {
		return last, nil
	}

	volumes, err := f.clusters.VolumesOf(ctx, last.record.Name, last.record.ClusterNames())
	if errors.Is(err, extension.ErrUnknownCluster) {
		return lastData{record: last.record, namespaceGone: true}, nil
	}
	if cluster.IgnoreForbidden(err) != nil {
		return last, err
	}
	last.volumes = slices.DeleteFunc(volumes, func(v record.Volume) bool { return v.Marks.Due || v.Reclaimed || last.record.Superseded })

	for _, at := range last.record.Namespaces {
		deleted, err := f.clusters.IsDeleted(ctx, at, last.record.Written)
		if cluster.IgnoreForbidden(err) != nil {
			return last, err
		}
		last.namespaceGone = last.namespaceGone || deleted
	}
	return last, nil
}

// ownData returns the data that the id has left in a deleted namespace, and whether the run meets earlier data of that id instead.
func (f leftSearch) ownData(ctx context.Context) (_ *abandonment.HeldSwitch, returns bool, _ error) {
	outside, err := f.Records.OutsideOf(ctx, f.next.ID)
	if err != nil {
		return nil, false, err
	}
	if len(outside) > 0 { // It returns, or the run is refused.
		return nil, true, nil
	}

	last, err := f.lastDataOf(ctx, f.next.ID)
	if err != nil {
		return nil, false, err
	}
	if len(last.volumes) == 0 || !last.namespaceGone {
		return nil, len(last.volumes) > 0, nil
	}
	for _, v := range last.volumes {
		restored, err := f.clusters.Open[v.Cluster].Find(ctx, cluster.ClaimResource, v.ClaimRef())
		if err != nil {
			return nil, false, err
		}
		if restored != nil {
			return nil, true, nil
		}
	}

	// Data that was older than that counts as used, and a CI job that recreates its namespace is never held.
	entry := last.record
	livedLong := slices.ContainsFunc(last.volumes, func(v record.Volume) bool {
		lost := cmp.Or(v.Marks.Lost, f.Now())
		return max(lost.Sub(v.Created), lost.Sub(entry.Resource.Created)) > abandonment.ShortLife
	})
	if !livedLong || !entry.Environment.ID.Equal(f.next.Environment) {
		return nil, false, nil
	}
	isOwn, err := f.isOfPresentTeam(ctx, abandonment.RetainedAt(f.stored), last.volumes)
	if !isOwn {
		return nil, false, err
	}

	from := abandonment.Peer{Resource: f.next.ID, Created: entry.Written}
	return &abandonment.HeldSwitch{Evidence: abandonment.DeletedNamespace, Detail: entry.Name, Empty: f.next, From: from}, false, nil
}

// dataOfOthers returns the data of another resource whose place the new one takes, or nil.
func (f leftSearch) dataOfOthers(ctx context.Context, arrival arm.Arrival, predecessor core.ID) (*abandonment.HeldSwitch, error) {
	peers, err := f.peers(ctx, arrival, predecessor)
	if err != nil {
		return nil, err
	}

	data, err := abandonment.Of(f.next)
	if err != nil {
		return nil, err
	}

	for _, p := range abandonment.Vacated(abandonment.PeerOf(f.next, data), arrival, predecessor, peers, f.Now()) {
		hasData, err := f.hasGuardedData(ctx, p)
		if err != nil {
			return nil, err
		}
		if hasData {
			return &abandonment.HeldSwitch{Evidence: abandonment.OtherResource, Empty: f.next, From: p}, nil
		}
	}
	return nil, nil
}

// peers returns the predecessor, and the resources of the same type that have the same name, or may have lost their Recipes. It reads the
// whole environment only if the controller knows of such a Recipe.
func (f leftSearch) peers(ctx context.Context, arrival arm.Arrival, predecessor core.ID) (peers []abandonment.Peer, _ error) {
	add := func(p abandonment.Peer) {
		isListed := slices.ContainsFunc(peers, func(other abandonment.Peer) bool { return other.Resource.Equal(p.Resource) })
		if p.Namespace == f.next.Owner.ClusterNamespace() && !isListed {
			peers = append(peers, p)
		}
	}
	addStored := func(r core.Resource) error {
		isPeer := r.Owner.Kind == "Recipe" && r.Owner.ClusterNamespace() == f.next.Owner.ClusterNamespace()
		if !isPeer || r.State == core.StateDeleting {
			return nil
		}
		data, err := abandonment.Of(r)
		if err == nil {
			add(abandonment.PeerOf(r, data))
		}
		return err
	}

	queries := []store.Query{{Type: f.next.ID.Type(), Name: f.next.ID.Name()}}
	if len(arrival.Dropped) > 0 {
		queries = append(queries, store.Query{Type: f.next.ID.Type(), Environment: f.next.Environment})
	}
	for _, q := range queries {
		for r, err := range store.All(ctx, f.Store, q) {
			if err != nil {
				return nil, err
			}
			if err := addStored(r); err != nil {
				return nil, err
			}
		}
	}
	stored, err := f.Records.Resource(ctx, predecessor)
	if err != nil {
		return nil, err
	}
	if err := addStored(stored); err != nil {
		return nil, err
	}

	departures, err := f.departures(ctx, predecessor)
	for _, d := range departures {
		stored, err := f.Records.Resource(ctx, d.Resource)
		if err != nil {
			return nil, err
		}
		if err := addStored(stored); err != nil {
			return nil, err
		}
		if d.Successor.IsZero() {
			add(d.Peer())
		}
	}
	return peers, err
}

// departures returns those of the namespace that are of the predecessor or have the type of the write, the newest first.
func (f leftSearch) departures(ctx context.Context, predecessor core.ID) (found []abandonment.Departure, _ error) {
	all, err := f.Reports.Removals.Get(ctx)
	for _, d := range all {
		isPeer := strings.EqualFold(d.Resource.Type(), f.next.ID.Type()) || d.Resource.Equal(predecessor)
		if isPeer && d.Namespace == f.next.Owner.ClusterNamespace() {
			found = append(found, d)
		}
	}
	slices.SortFunc(found, func(a, b abandonment.Departure) int { return b.Time.Compare(a.Time) })
	return found, err
}

// hasGuardedData reports whether a peer has used data that still exists, and that is of the namespace as it is now.
func (f leftSearch) hasGuardedData(ctx context.Context, p abandonment.Peer) (bool, error) {
	last, err := f.lastDataOf(ctx, p.Resource)
	if err != nil {
		return false, err
	}
	if last.record == nil {
		if last.namespaceGone, err = f.Reports.IsMadeAnew(ctx, abandonment.Departure{Namespace: p.Namespace, Created: p.Created}); err != nil {
			return false, err
		}
	}
	isOwn, err := f.isOfPresentTeam(ctx, p.Left, last.volumes)
	if last.namespaceGone || !isOwn {
		return false, err
	}

	if !p.Stored.ID.IsZero() {
		return f.isGuarded(ctx, p.Stored)
	}
	outside, err := f.Records.OutsideOf(ctx, p.Resource)
	if len(last.volumes)+len(outside) == 0 || len(p.Data.Stores()) == 0 {
		return false, err
	}
	return f.keepsData(ctx, p.Environment)
}

// isOfPresentTeam reports false if the namespace has got its team after some data was left, at a time that may be zero.
func (f leftSearch) isOfPresentTeam(ctx context.Context, left time.Time, volumes []record.Volume) (bool, error) {
	teams, err := application.Teams(ctx, f.Store, f.next.Environment)
	if err != nil {
		return false, err
	}

	teams = slices.DeleteFunc(teams, func(t team.Team) bool { return !t.Namespace.Contains(f.next.Owner.ClusterNamespace()) })
	hadData := func(t team.Team) bool {
		return !t.Since.After(cmp.Or(left, f.Now())) && !record.LostBefore(volumes, t.Since)
	}
	return len(teams) == 0 || slices.ContainsFunc(teams, hadData), nil
}

// restoredData returns the server or the PVC that a backup tool has copied into the namespace for a namesake of the resource, or nil. The
// names of a recipe's objects depend on the id of its resource, so the run would not find them.
func (f leftSearch) restoredData(ctx context.Context) (*abandonment.HeldSwitch, error) {
	at := record.NamespaceOf(f.next.Owner)
	in, err := f.clusters.Get(ctx, at.Cluster)
	if errors.Is(err, extension.ErrUnknownCluster) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, kind := range []schema.GroupKind{{Group: "apps", Kind: "StatefulSet"}, {Kind: "PersistentVolumeClaim"}} {
		owned, err := in.Target.OwnedObjects(ctx, kind, at.Namespace)
		if err != nil {
			return nil, err
		}
		objects, _, err := owned.List(ctx)
		if cluster.IgnoreForbidden(err) != nil { // The run could not create such an object there either.
			return nil, in.Failed(err, "list the %s objects of namespace %s", kind.Kind, at.Namespace)
		}

		for _, o := range objects {
			id, _ := core.ParseID(o.Owner) // An invalid mark names no namesake.
			restored, err := f.isNamesakeFromElsewhere(ctx, id)
			if err != nil {
				return nil, err
			}
			if restored {
				return &abandonment.HeldSwitch{
					Evidence: abandonment.RestoredVolumes, Detail: kind.Kind + " " + o.Name.Name, Empty: f.next, From: abandonment.Peer{Resource: id},
				}, nil
			}
		}
	}
	return nil, nil
}

// isNamesakeFromElsewhere reports whether an id has the type and the name of the written resource, and has had nothing in its namespace.
func (f leftSearch) isNamesakeFromElsewhere(ctx context.Context, id core.ID) (bool, error) {
	next, at := f.next.ID, record.NamespaceOf(f.next.Owner)
	if !id.IsResource() || id.Equal(next) || !strings.EqualFold(id.Type(), next.Type()) || !strings.EqualFold(id.Name(), next.Name()) {
		return false, nil
	}

	outputs, err := f.Store.Outputs(ctx, id)
	if record.IgnoreNotFound(err) != nil {
		return false, err
	}
	known, err := f.Records.Of(ctx, id)
	if err != nil {
		return false, err
	}

	hasOutput := slices.ContainsFunc(outputs, func(o core.Output) bool {
		return cluster.HasVolumes(o) && record.RefOf(o.ID).NamespaceID == at
	})
	hadData := slices.ContainsFunc(known, func(r *record.Record) bool {
		return slices.ContainsFunc(r.Namespaces, func(n record.RecordedNamespace) bool { return n.NamespaceID == at })
	})
	return !hasOutput && !hadData, nil
}
