package recovery

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

// The size limit of an environment is only reported. It never ends a window, because nothing says which data matters least.

// maxLargest limits the entries that the condition of an environment names.
const maxLargest = 5

// usage holds the capacity of the kept volumes of the environments that have a size limit, by the keys of their ids.
type usage map[string]arm.RecoveryExcess

// add counts a kept volume. The record is nil if it is missing, and the settings then have no limit.
func (u usage) add(r *record, v placedVolume, s recoverywindow.Settings) {
	if s.MaxBytes > 0 {
		key := r.Environment.ID.Key()
		u[key] = arm.RecoveryExcess{Bytes: u[key].Bytes + v.Bytes, MaxBytes: s.MaxBytes}
	}
}

// overLimit returns the environments that exceed their limit.
func (u usage) overLimit() usage {
	over := maps.Clone(u)
	maps.DeleteFunc(over, func(_ string, e arm.RecoveryExcess) bool { return e.Bytes <= e.MaxBytes })
	return over
}

// largestUsers returns the resources with the most kept data in each environment that exceeds its limit.
func (u usage) largestUsers(bytesByRecord map[*record]int64) map[telemetry.SpaceUser]int64 {
	over, users := u.overLimit(), map[telemetry.SpaceUser]int64{}
	for r, bytes := range bytesByRecord {
		if _, exceeded := over[r.Environment.ID.Key()]; exceeded {
			users[telemetry.SpaceUser{Environment: r.Environment.ID.String(), Resource: r.Resource.ID.String()}] += bytes
		}
	}

	largestFirst := func(a, b telemetry.SpaceUser) int {
		return cmp.Or(cmp.Compare(users[b], users[a]), cmp.Compare(a.Resource, b.Resource))
	}
	named := map[string]int{}
	for _, user := range slices.SortedFunc(maps.Keys(users), largestFirst) {
		named[user.Environment]++
		if named[user.Environment] > maxLargest {
			delete(users, user)
		}
	}
	return users
}

// limitReport finds the conditions of environments for one request. It lists the volumes of each cluster once.
type limitReport struct {
	*Service
	clusters *clusters
	known    map[string]*record
	lost     map[string][]placedVolume
}

// excessOf returns the condition of an environment with volumes in some clusters, or nil if it is within its limit.
func (l limitReport) excessOf(
	ctx context.Context, environment core.Resource, s recoverywindow.Settings, clusterNames []string,
) (*arm.RecoveryExcess, error) {
	if s.MaxBytes == 0 {
		return nil, nil
	}

	used, entries := usage{}, map[*record][]placedVolume{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(clusterNames))) {
		if _, listed := l.lost[name]; !listed {
			l.lost[name], _ = l.clusters.lostVolumes(ctx, name) // As in the metric, a cluster that does not answer is left out.
		}
		for _, v := range l.lost[name] {
			if r := l.known[v.Marks.Record]; r != nil && r.Environment.is(environment) {
				used.add(r, v, s)
				entries[r] = append(entries[r], v)
			}
		}
	}
	excess, exceeded := used.overLimit()[environment.ID.Key()]
	if !exceeded {
		return nil, nil
	}

	var visible arm.DeletedList
	for r, volumes := range entries {
		if err := l.addEntry(ctx, l.clusters, &visible, r, volumes); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(visible.Value, func(a, b arm.DeletedResource) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name))
	})
	excess.Largest = visible.Value[:min(len(visible.Value), maxLargest)]
	return &excess, nil
}
