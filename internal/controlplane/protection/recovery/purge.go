package recovery

import (
	"cmp"
	"context"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

// purgeEntry purges the volumes of an entry, whose record may be nil. That includes those which are still bound if their resource is
// gone, because Kubernetes may still be deleting their claims.
func (s *Service) purgeEntry(ctx context.Context, cs *clusters, name string, from *record) (err error) {
	var names []string
	alive := true
	if from == nil {
		names, err = s.clustersOf(ctx, func(*record) bool { return true })
	} else {
		names = from.clusterNames()
		_, alive, err = s.present(ctx, from.Resource)
	}
	if err != nil {
		return err
	}

	volumes, err := cs.volumesOf(ctx, name, names)
	if err != nil && (from != nil || !errors.Is(err, extension.ErrUnknownCluster)) {
		return err
	}
	volumes = slices.DeleteFunc(volumes, func(v placedVolume) bool {
		hasReturned := from != nil && from.claimWith(v.ClaimUID) == nil && from.claimOf(v).Volume == v.Name
		return !v.Recoverable() && (alive || hasReturned)
	})
	if len(volumes) == 0 {
		return core.Errorf(core.CodeNotFound, "entry %s has no volumes to purge: see `radial recovery list`", name)
	}

	if err := s.purge(ctx, cs, volumes); err != nil || from == nil {
		return err
	}
	return cmp.Or(s.collectOf(ctx, from.Resource.ID), s.closeReports(ctx, from, from.membersOf(volumes)))
}

// purge ends the window of volumes at a user's request. It fails if one of them stays, but still purges the others.
func (s *Service) purge(ctx context.Context, cs *clusters, volumes []placedVolume) (waiting error) {
	listed := map[string][]reclaim.Volume{}
	for _, v := range volumes {
		c := cs.open[v.cluster]
		if listed[c.name] == nil {
			all, _, err := c.volumes.Select(ctx, "")
			if err != nil {
				return c.failed(err, "list volumes")
			}
			listed[c.name] = all
		}

		all := listed[c.name]
		other := v.SharedWith(all)
		written, err := s.purgeVolume(ctx, c, v, other != "")
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(all, func(read reclaim.Volume) bool { return read.Name == written.Name }); i >= 0 {
			all[i] = written
		}

		if other != "" {
			waiting = core.Errorf(core.CodeDeletionRefused, "cannot purge volume %s yet, because that would delete the data of volume %s, "+
				"which has the same storage: they are deleted together when both are purged or have expired", v.Name, other)
		}
	}
	return waiting
}

// purgeVolume gives a volume its own policy back. One with shared storage only becomes due, and the reconciler purges it later.
func (s *Service) purgeVolume(ctx context.Context, c *cluster, v placedVolume, shared bool) (_ reclaim.Volume, failure error) {
	written, err := c.volumes.Update(ctx, v.Volume, func(now reclaim.Volume) reclaim.Volume {
		var held bool
		held, failure = s.isRunning(ctx, now.Marks.Hold)
		rebound := now.Marked() && now.ClaimUID != v.ClaimUID
		if held || rebound {
			failure = core.Errorf(core.CodeConflict, "cannot purge volume %s, because it is being undeleted", v.Name)
		}

		stillInEntry := now.Marked() && now.Marks.Record == v.Marks.Record
		switch {
		case failure != nil, !stillInEntry:
		case !shared:
			return now.Unprotect()
		case now.Released && !now.Marks.Due:
			now.Marks.Due, now.Marks.Deadline = true, s.o.Now()
		}
		return now
	})
	if apierrors.IsNotFound(err) {
		return reclaim.Volume{}, nil
	}
	return written, cmp.Or(failure, c.failed(err, "purge volume %s", v.Name))
}
