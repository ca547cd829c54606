package recovery

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

// update is a write to a volume. reason is set if it purges the volume.
type update struct {
	read   placedVolume
	next   reclaim.Volume
	reason string
}

// decision is the result of a look at all volumes.
type decision struct {
	updates []update
	// due holds the volumes whose window has ended, or whose purge has been waiting.
	due []placedVolume
	// unprotects reports that an update takes a protection away, now or later.
	unprotects bool
	// now is the same for all volumes, so that those which were lost together expire together.
	now time.Time
	// next is when a decision may differ although nothing has changed.
	next time.Time
	// count and bytes are the totals of the recoverable volumes.
	count int
	bytes int64
	usage usage
	// bytesByRecord divides usage among the entries.
	bytesByRecord map[*record]int64
	// failure is the first reason for which a volume was skipped.
	failure error
}

func (d *decision) add(read placedVolume, next reclaim.Volume, reason string) {
	if read.Volume != next {
		d.updates, d.unprotects = append(d.updates, update{read, next, reason}), d.unprotects || !next.Marked() || next.Marks.Due
	}
}

// withDeadline marks a recoverable volume with the time of its loss and the end of its recovery window. The window starts when Radial sees
// the loss, so an outage does not shorten it. Any other volume is returned unchanged.
func withDeadline(v reclaim.Volume, s recoverywindow.Settings, now time.Time) reclaim.Volume {
	if !v.Recoverable() {
		return v
	}
	now = now.UTC().Truncate(time.Second)
	if v.Marks.Lost.IsZero() {
		v.Marks.Lost = now
	}
	if v.Marks.Deadline.IsZero() && v.Expires() && s.Window > 0 {
		v.Marks.Deadline = now.Add(s.Window.Truncate(time.Second) + time.Second)
	}
	return v
}

// mayExpire reports whether time may purge a volume.
func mayExpire(v reclaim.Volume, s recoverywindow.Settings) bool {
	return v.Recoverable() && v.Expires() && s.Window > 0 && !v.Marks.Deadline.IsZero()
}

func recoverable(volumes []placedVolume) []placedVolume {
	return slices.DeleteFunc(slices.Clone(volumes), func(v placedVolume) bool { return !v.Recoverable() })
}

// purgeTime returns when the first of some volumes expires, or zero if none does.
func purgeTime(volumes []placedVolume, s recoverywindow.Settings) (first time.Time) {
	for _, v := range volumes {
		if mayExpire(v.Volume, s) {
			first = earliest(first, v.Marks.Deadline)
		}
	}
	return first
}

// matcher finds the newest record that lists a claim, and the records whose StatefulSets are in a namespace.
type matcher struct {
	byClaim     map[string]*record
	byNamespace map[namespaceID][]*record
}

func newMatcher(records map[string]*record) matcher {
	m := matcher{make(map[string]*record, len(records)), map[namespaceID][]*record{}}
	for _, r := range records {
		for _, c := range r.Claims {
			if other := m.byClaim[c.UID]; other == nil || r.Written.After(other.Written) {
				m.byClaim[c.UID] = r
			}
		}
		for _, s := range r.Sets {
			m.byNamespace[s.namespaceID] = append(m.byNamespace[s.namespaceID], r)
		}
	}
	return m
}

// candidate returns the record that may cover a volume without marks, or nil.
func (m matcher) candidate(v placedVolume) (newest *record) {
	if r := m.byClaim[v.ClaimUID]; r != nil {
		return r
	}
	for _, r := range m.byNamespace[v.claimRef().namespaceID] {
		if (newest == nil || r.Written.After(newest.Written)) && r.setOf(v.claimRef()) != nil {
			newest = r
		}
	}
	return newest
}

func (k *reconciler) decide(ctx context.Context, records map[string]*record, volumes []placedVolume, cs *clusters) (*decision, error) {
	d, m, rejected := &decision{now: k.o.Now()}, newMatcher(records), map[string]string{}
	d.usage, d.bytesByRecord = usage{}, map[*record]int64{}
	for _, v := range volumes {
		r := records[v.Marks.Record]
		if v.Bound && v.Dynamic && !v.Marked() {
			r = m.candidate(v)
		} else if !v.Protected() {
			continue
		}
		listed := m.byClaim[v.ClaimUID]
		if r == nil && ((v.Released && v.Marks.Lost.IsZero()) || listed != nil) { // The feed may not have reported the record yet.
			var err error
			if r, err = k.read(ctx, v.Marks.Record); err != nil {
				return nil, err
			}
		}
		configID := cs.open[v.cluster].configID
		settings, err := k.cachedSettings(ctx, r)
		switch {
		case err != nil:
			return nil, err
		case r == nil && v.Marks.Hold != "": // Another installation in the same cluster may be undeleting it.
		case v.Protected() && v.WithOrigin(configID) != v.Volume: // The write causes another pass.
			d.add(v, v.WithOrigin(configID), "")
		case v.Protected() && isMislabeled(v, r, listed):
			next := v.Volume
			next.Marks.Record = listed.name
			d.add(v, next, "")
		case v.Released:
			d.usage.add(r, v, settings)
			if settings.MaxBytes > 0 {
				d.bytesByRecord[r] += v.Bytes
			}
			k.decideReleased(ctx, d, v, r, settings)
		case r == nil:
		case v.Protected():
			d.add(v, keepBound(v.Volume, configID, r, listed, settings), "")
		case settings.Window > 0:
			k.decideUnprotected(ctx, d, v, r, cs, rejected)
		}
	}

	d.purgeDue(volumes)
	k.rejected = rejected
	return d, nil
}

// isMislabeled reports whether a volume names another record than the one that lists its claim. Velero gives a restored volume the
// labels of the saved one. named and listed may be nil.
func isMislabeled(v placedVolume, named, listed *record) bool {
	if listed == nil || v.Marks.Hold != "" || !strings.EqualFold(v.Marks.Resource, listed.Resource.ID.String()) {
		return false
	}
	if named == nil { // A released one may be newer than a restored store, whose passwords would then be wrong.
		return v.Bound || v.Marks.Lost.IsZero()
	}
	return named.claimWith(v.ClaimUID) == nil && listed.Written.After(named.Written)
}

// keepBound returns the state that a protected and bound volume should have. listed is the newest record that lists its claim, or nil.
func keepBound(v reclaim.Volume, configID string, named, listed *record, s recoverywindow.Settings) reclaim.Volume {
	switch {
	case s.Window == 0:
		return v.Unprotect()
	case listed != nil && listed.Written.After(named.Written): // The run that wrote it was interrupted, or did not see the volume yet.
		return v.Protect(configID, listed.name, listed.Resource.ID)
	}
	v.Marks.Lost, v.Marks.Deadline = time.Time{}, time.Time{}
	return v
}

// decideReleased starts or ends the window of a volume.
func (k *reconciler) decideReleased(ctx context.Context, d *decision, v placedVolume, r *record, s recoverywindow.Settings) {
	d.count, d.bytes = d.count+1, d.bytes+v.Bytes
	next := withDeadline(v.Volume, s, d.now)
	held, err := k.isRunning(ctx, v.Marks.Hold)
	switch {
	case err != nil:
		d.failure = cmp.Or(d.failure, err)
	case held:
		d.next = earliest(d.next, d.now.Add(holdInterval))
	case next != v.Volume || v.Marks.Hold != "": // The write causes another pass.
		next.Marks.Hold = ""
		d.add(v, next, "")
	case v.Marks.Due && v.Expires():
		d.due = append(d.due, v)
	case !mayExpire(next, s):
	case d.now.Before(reviewTime(v.Marks.Deadline, s.Window)):
		d.next = earliest(d.next, reviewTime(v.Marks.Deadline, s.Window))
	default:
		k.decideExpiring(ctx, d, v, r, s)
	}
}

// decideExpiring gives a volume another window while a report keeps it, and otherwise lets its window end.
func (k *reconciler) decideExpiring(ctx context.Context, d *decision, v placedVolume, r *record, s recoverywindow.Settings) {
	switch kept, err := k.isKeptForReport(ctx, r, s, v); {
	case err != nil:
		d.failure = cmp.Or(d.failure, err)
	case kept:
		next := v.Volume
		next.Marks.Deadline = time.Time{}
		d.add(v, withDeadline(next, s, d.now), "")
	case !d.now.Before(v.Marks.Deadline):
		d.due = append(d.due, v)
	default:
		d.next = earliest(d.next, v.Marks.Deadline)
	}
}

// isKeptForReport reports whether an open move keeps some volumes of a record, which may be nil, from expiring.
func (s *Service) isKeptForReport(ctx context.Context, r *record, in recoverywindow.Settings, volumes ...placedVolume) (bool, error) {
	if r == nil || !(in.KeepData || r.KeepData) {
		return false, nil
	}
	return s.isReported(ctx, r, r.membersOf(volumes))
}

// purgeDue purges the due volumes whose storage no other volume needs, and marks the others as due.
func (d *decision) purgeDue(all []placedVolume) {
	if len(d.due) == 0 {
		return
	}

	byCluster := map[string][]reclaim.Volume{}
	for _, v := range all {
		byCluster[v.cluster] = append(byCluster[v.cluster], v.Volume)
	}

	for _, v := range d.due {
		if shared := v.SharedWith(byCluster[v.cluster]) != ""; shared {
			waiting := v.Volume
			waiting.Marks.Due = true
			d.add(v, waiting, "")
		} else {
			d.add(v, v.Unprotect(), "its recovery window has ended")
		}
	}
}

// isRunning reports whether an operation, whose ID may be empty, has not ended.
func (s *Service) isRunning(ctx context.Context, operation string) (bool, error) {
	if operation == "" {
		return false, nil
	}
	op, err := s.o.Store.Operation(ctx, operation)
	if core.IsCode(err, core.CodeNotFound) {
		return false, nil
	}
	return !op.State.Terminal(), err
}

// decideUnprotected protects a bound volume if a record covers it. It adds one that is not covered to rejected.
func (k *reconciler) decideUnprotected(
	ctx context.Context, d *decision, v placedVolume, r *record, cs *clusters, rejected map[string]string,
) {
	key, facts := v.cluster+"/"+v.Name, v.ClaimUID+" "+r.name+" "+r.row.ETag
	if k.rejected[key] == facts {
		rejected[key] = facts
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch covered, err := k.isCovered(ctx, cs.open[v.cluster], v, r); {
	case err != nil:
		d.failure = cmp.Or(d.failure, err)
	case covered:
		d.add(v, v.Protect(cs.open[v.cluster].configID, r.name, r.Resource.ID), "")
	default:
		rejected[key] = facts
	}
}

// isCovered reports whether a volume belongs to the resource of a record. A name is not enough, because the resource or its
// StatefulSet may have been replaced by that of another tenant.
func (k *reconciler) isCovered(ctx context.Context, c *cluster, v placedVolume, r *record) (bool, error) {
	if _, same, err := k.present(ctx, r.Resource); !same || r.claimWith(v.ClaimUID) != nil {
		return same, err
	}
	s := r.setOf(v.claimRef())
	live, err := c.find(ctx, setResource, s.ref)
	if live == nil || string(live.GetUID()) != s.UID {
		return false, err
	}
	u, err := c.find(ctx, claimResource, v.claimRef())
	return u != nil && (u.GetAnnotations()[kubernetes.OwnerKey] == "" || isOwnedBy(u, r.Resource.ID)), err
}
