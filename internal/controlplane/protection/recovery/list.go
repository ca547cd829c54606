package recovery

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/demand"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/outside"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/permission"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/start"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/switchreport"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeexpiry"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func (s *Service) serveList(w http.ResponseWriter, r *armhttp.Request) error {
	subject, err := s.queryID(r)
	if err != nil {
		return err
	}
	list, err := s.list(r.Context(), subject)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, list)
}

// list returns the entries that concern a subject, or all if that is zero. It reads the volumes from their clusters.
func (s *Service) list(ctx context.Context, subject core.ID) (arm.DeletedList, error) {
	list, cs := arm.DeletedList{Value: []arm.DeletedResource{}}, cluster.NewConnections(s.o.Resolver)
	list.Restricted = !permission.May(ctx, auth.Govern, record.LocalPlane)
	concerns := func(r *record.Record) bool {
		return subject.IsZero() || r == nil || slices.ContainsFunc([]core.ID{r.Resource.ID, r.Group.ID, r.Environment.ID}, subject.Equal)
	}
	names, err := s.Permissions.ClustersOf(ctx, concerns)
	if err != nil {
		return list, err
	}
	byRecord, recipes := map[string][]record.Volume{}, s.Demand.NewInquiry()
	for _, name := range names {
		volumes, err := cs.LostVolumes(ctx, name)
		if err != nil {
			list.Unreachable = append(list.Unreachable, name)
		}
		for _, v := range volumes {
			byRecord[v.Marks.Record] = append(byRecord[v.Marks.Record], v)
		}
	}
	for name, volumes := range byRecord {
		r, err := s.Records.Get(ctx, name)
		if err == nil && concerns(r) && (r != nil || mayConcern(subject, volumes[0])) {
			err = s.addEntry(ctx, cs, recipes, &list, r, volumes)
		}
		if err != nil {
			return list, err
		}
	}
	if err := s.addDeferred(ctx, cs, recipes, &list, concerns); err != nil {
		return list, err
	}

	slices.SortFunc(list.Value, func(a, b arm.DeletedResource) int {
		return cmp.Or(b.DeleteTime.Compare(a.DeleteTime), strings.Compare(a.Name, b.Name))
	})
	return list, nil
}

// mayConcern reports whether a volume without a record may belong to a subject. Its environment is not known.
func mayConcern(subject core.ID, v record.Volume) bool {
	id, err := core.ParseID(v.Marks.Resource)
	return err != nil || subject.IsZero() || core.IsEnvironment(subject.Type()) || subject.Equal(id) || subject.Equal(id.Scope())
}

// addEntry adds the volumes of a record to a list, if the caller may see them. The record is nil if it is missing.
func (s *Service) addEntry(
	ctx context.Context, cs *cluster.Connections, recipes *demand.Inquiry, list *arm.DeletedList, r *record.Record, volumes []record.Volume,
) error {
	st, err := s.Permissions.RightsOf(ctx, cs, r)
	if core.IsCode(err, core.CodeTarget) { // Another cluster of the record does not answer, so only an operator is known to have a right.
		err = nil
	}
	if err != nil {
		return err
	}
	if visible, err := s.Permissions.Visible(ctx, cs, st, r); !visible {
		return err
	}
	e, err := s.describe(ctx, r, volumes)
	if err != nil {
		return err
	}
	if err := s.noteWaiting(ctx, recipes, &e, r, volumes); err != nil {
		return err
	}

	if r == nil {
		e.RecordLost, e.CannotUndelete = true, start.NoRecord
	} else {
		now, err := s.Records.Resource(ctx, r.Resource.ID)
		if err != nil {
			return err
		}
		e.ResourceID, e.Environment = r.Resource.ID.String(), r.Environment.ID.String()
		e.Recipe, e.Exists = r.Recipe, !now.ID.IsZero()
		if !r.Owner.IsZero() {
			e.Owner = (*arm.Owner)(&r.Owner)
		}
		chosen, _ := cs.SelectVolumes(ctx, r, volumes, nil, "") // An undeletion reports a cluster that does not answer.
		e.CannotUndelete, e.Displaced = chosen.Obstacle, r.Displaced
		if chosen.Obstacle != "" && cs.PrimariesHaveReturned(ctx, r, volumes) {
			e.CannotUndelete = "its primary has already returned, and only the outdated volumes of its replicas are left"
		}
		mayWrite := permission.May(ctx, auth.Operate, r.Resource.ID) || (!e.Exists && st.MayRecreate(r))
		if !st.Allows(auth.Operate) || !mayWrite {
			e.CannotUndelete = "it needs the role Operator in resource group " + r.Group.ID.Name()
		}
		if e.CannotPurge, err = s.whyNotPurge(ctx, st, r); err != nil {
			return err
		}
	}
	list.Value, list.Bytes = append(list.Value, e), list.Bytes+e.Bytes
	return nil
}

// whyNotPurge says who may purge the data of a record, or returns "" if the caller may.
func (s *Service) whyNotPurge(ctx context.Context, st permission.Rights, r *record.Record) (string, error) {
	err := s.checkApproval(ctx, st, r)
	if core.IsCode(err, core.CodeForbidden) {
		return core.AsError(err).Message, nil
	}
	if err != nil {
		return "", err
	}
	if !st.Allows(auth.Operate) {
		return "it needs the role Operator in resource group " + r.Group.ID.Name(), nil
	}
	return "", nil
}

// noteWaiting says of an entry on its last day whether it waits for a Recipe, or for the answer of a cluster.
func (s *Service) noteWaiting(
	ctx context.Context, recipes *demand.Inquiry, e *arm.DeletedResource, r *record.Record, volumes []record.Volume,
) error {
	if e.PurgeTime.IsZero() || e.PurgeTime.Sub(s.o.Now()) > switchreport.Announcement {
		return nil
	}
	settings, err := s.Records.SettingsFor(ctx, r)
	if err != nil {
		return err
	}

	if e.Outside != nil {
		e.KeptBecause = recipes.ForOutside(ctx, r)
	} else if e.KeptBecause, err = recipes.ForVolumes(ctx, r, settings, volumes); err != nil {
		return err
	}
	if e.KeptBecause != "" {
		e.PurgeTime = time.Time{}
		e.Expiring, e.ExpiresSoon = false, false
	}
	return nil
}

// addDeferred adds the selected entries with data outside the cluster to a list.
func (s *Service) addDeferred(
	ctx context.Context, cs *cluster.Connections, recipes *demand.Inquiry, list *arm.DeletedList, selected func(*record.Record) bool,
) error {
	for row, err := range store.All(ctx, s.o.Store, store.Query{Type: store.TypeDeferredDeletion, Fields: store.OnlyID}) {
		if err != nil {
			return err
		}
		entry, err := s.Records.Get(ctx, row.ID.Name())
		if entry != nil && selected(entry) {
			err = s.addEntry(ctx, cs, recipes, list, entry, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// describe returns the data and the times of an entry, whose record may be nil.
func (s *Service) describe(ctx context.Context, r *record.Record, volumes []record.Volume) (arm.DeletedResource, error) {
	if r != nil && r.Deferred != nil {
		return s.describeDeferred(ctx, r)
	}
	settings, err := s.Records.SettingsFor(ctx, r)
	if err != nil {
		return arm.DeletedResource{}, err
	}

	l := volumeexpiry.LifetimeOf(volumes, volumeexpiry.PurgeTime(volumes, settings))
	e := arm.DeletedResource{
		Name: l.Entry, ResourceID: volumes[0].Marks.Resource, CreateTime: l.Created, DeleteTime: l.Lost, PurgeTime: l.Expires,
	}
	slices.SortFunc(volumes, func(a, b record.Volume) int { return strings.Compare(a.Claim.String(), b.Claim.String()) })
	for _, v := range volumes {
		e.Bytes += v.Bytes
		e.Volumes = append(e.Volumes, arm.DeletedVolume{
			Name: v.Name, Cluster: v.Cluster, Namespace: v.Claim.Namespace, Claim: v.Claim.Name, Bytes: v.Bytes, Retained: !v.Expires(),
			Spare: r != nil && r.IsSpare(v),
		})
	}

	if e.ExpiresSoon, e.Expiring, err = s.Expiry.IsExpiring(ctx, r, volumes); err != nil {
		return e, err
	}
	kept, err := s.Reports.IsKeptForReport(ctx, r, settings, volumes...)
	if kept {
		e.PurgeTime, e.KeptBecause = time.Time{}, switchreport.KeptForReport
	}
	return e, err
}

func (s *Service) describeDeferred(ctx context.Context, entry *record.Record) (e arm.DeletedResource, err error) {
	d := entry.Deferred
	e = arm.DeletedResource{
		Name: entry.Name, CreateTime: entry.Resource.Created, DeleteTime: entry.Written, Volumes: []arm.DeletedVolume{},
		Outside: &arm.OutsideData{Objects: d.Names(), Forgotten: d.Forgotten, Failure: d.Failure},
	}
	reason, err := s.Outside.KeptBecause(ctx, entry)
	e.KeptBecause = reason.String()
	if reason == outside.NotKept {
		e.PurgeTime = d.Deadline
		e.Expiring = !d.Forgotten && d.Failure == "" && d.Deadline.Sub(s.o.Now()) <= switchreport.Announcement
		e.ExpiresSoon = e.Expiring
	}
	return e, err
}
