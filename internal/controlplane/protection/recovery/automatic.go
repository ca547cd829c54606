package recovery

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/start"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// This file reads the facts about volumes and tenants that need a cluster or the store.

// returnWait is how long the run of a returning Recipe waits for the pods of its predecessor to release their volumes.
const returnWait = time.Minute

// isNew reports whether no run has given the resource any objects that could have replaced its earlier volumes.
func (r *run) isNew() bool {
	onlyReturned := !statusOf(r.resource).IsProvisioned() && !slices.ContainsFunc(r.outputs, hasVolumes) &&
		!deployment.IsStack(r.resource.ID) && slices.ContainsFunc(r.outputs, recipe.MayHaveOutsideData)
	return onlyReturned || !slices.ContainsFunc(r.outputs, resource.IsManaged)
}

// isHeirOf reports whether the run has the namespaces of a record, and is for one of them or in the record's group.
func (r *run) isHeirOf(ctx context.Context, from *record, owner core.Owner) (bool, error) {
	for _, at := range from.Sites {
		if same, _, err := r.clusters.isSame(ctx, at); !same && !errors.Is(err, extension.ErrUnknownCluster) {
			return false, err
		}
	}

	inOwnNamespace := !slices.ContainsFunc(from.Sites, func(at site) bool { return at.namespaceID != namespaceOf(owner) })
	if inOwnNamespace && from.Environment.is(r.environment) {
		return true, nil
	}
	return r.sameTenant(ctx, from, r.resource)
}

// findUnrecorded returns a volume that the id last had in a namespace, and whose record is lost. That and last may be nil.
func (r *run) findUnrecorded(ctx context.Context, home namespaceID, last *record) (*start.Unrecorded, error) {
	volumes, err := r.clusters.lostVolumes(ctx, home.Cluster)
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "cannot look for earlier data in cluster %q: %w", home.Cluster, err)
	}

	for _, v := range volumes {
		ours := v.claimRef().namespaceID == home && strings.EqualFold(v.Marks.Resource, r.resource.ID.String())
		recorded := slices.ContainsFunc(r.known, func(k *record) bool { return k.name == v.Marks.Record })
		outdated := last != nil && v.Marks.Lost.Before(last.used().Truncate(time.Second))
		if !ours || recorded || outdated || v.Marks.Due {
			continue
		}

		in := r.clusters.open[home.Cluster]
		namespace, err := in.in("", namespaceResource).Get(ctx, home.Namespace, metav1.GetOptions{})
		if err != nil {
			return nil, in.failed(err, "read namespace %s", home.Namespace)
		}
		if madeAnew := namespace.GetCreationTimestamp().After(v.Created); !madeAnew {
			return &start.Unrecorded{Volume: v.Name, Entry: v.Marks.Record}, nil
		}
	}
	return nil, nil
}

// unusedVolumes returns a volume for each claim of a deleted resource, unless it was purged or the claim has other data again. If a
// deleted claim has not released its volume yet, it only names that claim. reverts means that the run would undo an edit.
func (r *run) unusedVolumes(ctx context.Context, from *record, reverts bool) (unused []placedVolume, terminating string, _ error) {
	volumes, err := r.clusters.volumesOf(ctx, from.name, from.clusterNames())
	if apierrors.IsForbidden(err) || errors.Is(err, extension.ErrUnknownCluster) { // The list has no entry either.
		return nil, "", nil
	} else if err != nil {
		return nil, "", err
	}

	volumes = r.awaitRelease(ctx, volumes, r.settings, returnWait)
	for _, v := range volumes {
		if !v.Bound {
			continue
		}
		if stays, err := r.clusters.survives(ctx, claim{ref: v.claimRef(), UID: v.ClaimUID}); err != nil {
			return nil, "", err
		} else if !stays {
			return nil, v.claimRef().String(), nil
		}
	}

	candidates := choose(from.volumesOfOperand("", volumes), r.job.Operation.ID)
	for _, o := range from.Operands {
		own := from.volumesOfOperand(o.UID, volumes)
		inUse := slices.ContainsFunc(own, func(v placedVolume) bool { return v.Bound && !v.isHeldBy(r.job.Operation.ID) })
		if (o.hasPrimary() || r.settings.KeepsRemovedData()) && !inUse {
			candidates = append(candidates, own...)
		}
	}
	for _, v := range candidates {
		replaced, err := r.isReplaced(ctx, from, v, reverts)
		if err != nil {
			return nil, "", err
		}
		if !replaced && !v.Marks.Due {
			unused = append(unused, v)
		}
	}
	return unused, "", nil
}

// isReplaced reports whether the claim of a kept volume exists with other data of the resource: a backup tool has restored it,
// or the deletion has left it in place.
func (r *run) isReplaced(ctx context.Context, from *record, v placedVolume, reverts bool) (bool, error) {
	in, at := r.clusters.open[v.cluster], v.claimRef()
	u, err := in.find(ctx, claimResource, at)
	if u == nil || core.StringAt(u.Object, "spec", "volumeName") == v.Name {
		return false, err
	}
	if reverts && !isRestored(u) && r.predecessor != nil && r.predecessor != from && r.predecessor.claimWith(string(u.GetUID())) != nil {
		return false, nil // The edit has created it, and the run would replace it.
	}
	if isRestored(u) || isOwnedBy(u, r.resource.ID) || from.claimWith(string(u.GetUID())) != nil {
		return true, nil
	}

	s := from.setOf(at)
	if s == nil {
		return false, nil
	}
	restoredSet, err := in.find(ctx, setResource, s.ref)
	return restoredSet != nil && isOwnedBy(restoredSet, r.resource.ID), err
}

// laterTeam returns the team of an owner's namespace if it was created after some data had been deleted, or "".
func (r *run) laterTeam(ctx context.Context, owner core.Owner, from *record, volumes []placedVolume) (string, error) {
	teams, err := application.Teams(ctx, r.o.Store, r.environment.ID)
	if err != nil {
		return "", err
	}

	teams = slices.DeleteFunc(teams, func(t team.Team) bool { return !t.Namespace.Contains(owner.ClusterNamespace()) })
	hadData := func(t team.Team) bool {
		return !t.Since.After(from.Written) || (from.Deferred == nil && !lostBefore(volumes, t.Since))
	}
	if len(teams) == 0 || slices.ContainsFunc(teams, hadData) {
		return "", nil
	}
	return teams[0].ID.Name(), nil
}

// deletedNamespace returns a namespace of some data that is no longer the recorded one, or "".
func (r *run) deletedNamespace(ctx context.Context, from *record) (string, error) {
	for _, at := range from.Sites {
		if same, _, err := r.clusters.isSame(ctx, at); err != nil {
			return "", err
		} else if !same {
			return at.Namespace, nil
		}
	}
	return "", nil
}

// compareOwner compares the namespace of a Recipe with the one that a record has seen under its name.
func (r *run) compareOwner(ctx context.Context, from *record, owner core.Owner) (start.Owner, error) {
	recorded, known := from.siteAt(namespaceOf(owner))
	if !known {
		return start.UnknownOwner, nil
	}
	if same, _, err := r.clusters.isSame(ctx, recorded); !same {
		return start.RecreatedOwner, err
	}
	return start.SameOwner, nil
}
