package recovery

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/start"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/platform/reclaim"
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
	list, cs := arm.DeletedList{Value: []arm.DeletedResource{}}, s.newClusters()
	concerns := func(r *record) bool {
		return subject.IsZero() || r == nil || slices.ContainsFunc([]core.ID{r.Resource.ID, r.Group.ID, r.Environment.ID}, subject.Equal)
	}
	names, err := s.clustersOf(ctx, concerns)
	if err != nil {
		return list, err
	}
	byRecord := map[string][]placedVolume{}
	for _, name := range names {
		volumes, err := cs.lostVolumes(ctx, name)
		if err != nil {
			list.Unreachable = append(list.Unreachable, name)
		}
		for _, v := range volumes {
			byRecord[v.Marks.Record] = append(byRecord[v.Marks.Record], v)
		}
	}
	for name, volumes := range byRecord {
		r, err := s.read(ctx, name)
		if err == nil && concerns(r) && (r != nil || mayConcern(subject, volumes[0])) {
			err = s.addEntry(ctx, cs, &list, r, volumes)
		}
		if err != nil {
			return list, err
		}
	}
	if err := s.addDeferred(ctx, cs, &list, concerns); err != nil {
		return list, err
	}

	slices.SortFunc(list.Value, func(a, b arm.DeletedResource) int {
		return cmp.Or(b.DeleteTime.Compare(a.DeleteTime), strings.Compare(a.Name, b.Name))
	})
	return list, nil
}

// mayConcern reports whether a volume without a record may belong to a subject. Its environment is not known.
func mayConcern(subject core.ID, v placedVolume) bool {
	id, err := core.ParseID(v.Marks.Resource)
	return err != nil || subject.IsZero() || core.IsEnvironment(subject.Type()) || subject.Equal(id) || subject.Equal(id.Scope())
}

// clustersOf returns the clusters of the selected records that the caller may have a right to. Selecting nil adds the server's own
// cluster, where volumes may have lost their records.
func (s *Service) clustersOf(ctx context.Context, selected func(*record) bool) ([]string, error) {
	records, err := s.records.Get(ctx)
	names := map[string]bool{}
	reads, governs := auth.Viewer(ctx), auth.May(ctx, auth.Govern)
	isOfTeam := func(r *record) bool {
		t, _ := teamAt(ctx, r.origin()) // There is no team after an error.
		return t != nil
	}
	if selected(nil) {
		names[s.o.Cluster] = true
	}
	for _, r := range records {
		for _, at := range r.Sites {
			if !names[at.Cluster] && selected(r) && (reads(r.Resource.ID) || governs(r.Environment.ID) || isOfTeam(r)) {
				names[at.Cluster] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names)), err
}

// lostVolumes returns the recoverable volumes of a cluster. A cluster that is not registered, or gives no right to volumes, has none.
func (cs *clusters) lostVolumes(ctx context.Context, name string) (all []placedVolume, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout/3)
	defer cancel()
	var volumes []reclaim.Volume
	c, err := cs.get(ctx, name)
	if err == nil {
		volumes, _, err = c.volumes.Select(ctx, reclaim.LostLabel)
	}
	if apierrors.IsForbidden(err) || errors.Is(err, extension.ErrUnknownCluster) {
		return nil, nil
	}
	for _, v := range volumes {
		all = append(all, placedVolume{v, name})
	}
	return recoverable(all), err
}

// addEntry adds the volumes of a record to a list, if the caller may see them. The record is nil if it is missing.
func (s *Service) addEntry(ctx context.Context, cs *clusters, list *arm.DeletedList, r *record, volumes []placedVolume) error {
	st, err := s.rightsOf(ctx, cs, r)
	if core.IsCode(err, core.CodeTarget) { // Another cluster of the record does not answer, so only an operator is known to have a right.
		err = nil
	}
	if err != nil {
		return err
	}
	if visible, err := s.visible(ctx, cs, st, r); !visible {
		return err
	}
	e, err := s.describe(ctx, r, volumes)
	if err != nil {
		return err
	}

	if r == nil {
		e.RecordLost, e.CannotUndelete = true, start.NoRecord
	} else {
		now, err := s.get(ctx, r.Resource.ID)
		if err != nil {
			return err
		}
		e.ResourceID, e.Environment = r.Resource.ID.String(), r.Environment.ID.String()
		e.Recipe, e.Exists = r.Recipe, !now.ID.IsZero()
		if !r.Owner.IsZero() {
			e.Owner = (*arm.Owner)(&r.Owner)
		}
		chosen, _ := cs.selectVolumes(ctx, r, volumes, nil, "") // An undeletion reports a cluster that does not answer.
		e.CannotUndelete, e.Displaced = chosen.obstacle, r.Displaced
		if chosen.obstacle != "" && cs.primariesHaveReturned(ctx, r, volumes) {
			e.CannotUndelete = "its primary has already returned, and only the outdated volumes of its replicas are left"
		}
		mayWrite := may(ctx, auth.Operate, r.Resource.ID) || (!e.Exists && st.mayRecreate(r))
		if !st.allows(auth.Operate) || !mayWrite {
			e.CannotUndelete = "it needs the role Operator in resource group " + r.Group.ID.Name()
		}
	}
	list.Value, list.Bytes = append(list.Value, e), list.Bytes+e.Bytes
	return nil
}

// addDeferred adds the selected entries with data outside the cluster to a list.
func (s *Service) addDeferred(ctx context.Context, cs *clusters, list *arm.DeletedList, selected func(*record) bool) error {
	for row, err := range store.All(ctx, s.o.Store, store.Query{Type: store.TypeDeferredDeletion, Fields: store.OnlyID}) {
		if err != nil {
			return err
		}
		entry, err := s.read(ctx, row.ID.Name())
		if entry != nil && selected(entry) {
			err = s.addEntry(ctx, cs, list, entry, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// describe returns the data and the times of an entry, whose record may be nil.
func (s *Service) describe(ctx context.Context, r *record, volumes []placedVolume) (arm.DeletedResource, error) {
	if r != nil && r.Deferred != nil {
		return s.describeDeferred(ctx, r)
	}
	settings, err := s.settingsFor(ctx, r)
	if err != nil {
		return arm.DeletedResource{}, err
	}

	l := lifetimeOf(volumes, purgeTime(volumes, settings))
	e := arm.DeletedResource{
		Name: l.entry, ResourceID: volumes[0].Marks.Resource, CreateTime: l.created, DeleteTime: l.lost, PurgeTime: l.expires,
	}
	slices.SortFunc(volumes, func(a, b placedVolume) int { return strings.Compare(a.Claim.String(), b.Claim.String()) })
	for _, v := range volumes {
		e.Bytes += v.Bytes
		e.Volumes = append(e.Volumes, arm.DeletedVolume{
			Name: v.Name, Cluster: v.cluster, Namespace: v.Claim.Namespace, Claim: v.Claim.Name, Bytes: v.Bytes, Retained: !v.Expires(),
			Spare: r != nil && r.isSpare(v),
		})
	}

	kept, err := s.isKeptForReport(ctx, r, settings, volumes...)
	if kept {
		e.PurgeTime, e.KeptBecause = time.Time{}, keptForReport
	}
	return e, err
}

func (s *Service) describeDeferred(ctx context.Context, entry *record) (e arm.DeletedResource, err error) {
	d := entry.Deferred
	e = arm.DeletedResource{
		Name: entry.name, CreateTime: entry.Resource.Created, DeleteTime: entry.Written, Volumes: []arm.DeletedVolume{},
		Outside: &arm.OutsideData{Objects: d.names(), Forgotten: d.Forgotten, Failure: d.Failure},
	}
	if e.KeptBecause, err = s.keptBecause(ctx, entry); e.KeptBecause == "" {
		e.PurgeTime = d.Deadline
	}
	return e, err
}
