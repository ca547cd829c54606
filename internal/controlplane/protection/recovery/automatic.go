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
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// A run undeletes without a request if a tool has deleted its resource and created it again, has undone the edit that replaced its
// volumes, or has restored a claim that names a kept volume. No data passes to another tenant.

// returnWait is how long the run of a returning Recipe waits for the pods of its predecessor to release their volumes.
const returnWait = time.Minute

// undeleteAutomatically brings back the data that the run must start with, if there is any. It returns the record of that data.
func (r *run) undeleteAutomatically(ctx context.Context) (*record, error) {
	from, volumes, err := r.dataOfReturningRecipe(ctx)
	if err == nil && len(volumes) == 0 {
		from, volumes, err = r.dataOfRevertedEdit(ctx)
	}
	if err == nil && len(volumes) == 0 {
		from, volumes, err = r.dataOfRestoredClaims(ctx)
	}
	if err != nil || len(volumes) == 0 {
		return nil, err
	}

	if slices.ContainsFunc(volumes, from.isUntried) && r.settings.KeepsRemovedData() {
		return nil, r.stall(from.name, "Radial does not know whether its operator reuses the volumes")
	}

	chosen, err := r.clusters.selectVolumes(ctx, from, volumes, nil, r.job.Operation.ID)
	if err != nil {
		return nil, err
	} else if chosen.obstacle != "" {
		return nil, r.stall(from.name, chosen.obstacle)
	}

	err = r.bringBack(ctx, from, chosen.returning)
	if core.IsCode(err, core.CodeConflict) {
		err = r.stall(from.name, err.Error())
	}
	return from, err
}

// stall returns the error of a run that must not start without the data of an entry.
func (r *run) stall(entry, reason string) error {
	return core.Errorf(core.CodeUndeletionRefused, "%s is not provisioned, because its earlier data is in the recovery window: %s. "+
		"Bring it back with `radial recovery undelete %[3]s`, or delete it permanently with `radial recovery purge %[3]s`",
		r.resource.ID.Name(), reason, entry)
}

// dataOfReturningRecipe returns the volumes that the id of a new resource last had, if its Recipe or its environment asks for them.
func (r *run) dataOfReturningRecipe(ctx context.Context) (*record, []placedVolume, error) {
	if resource.IsExisting(r.resource) || !r.isNew() {
		return nil, nil, nil
	}
	root, err := r.rootResource(ctx)
	ofRecipe := root.Owner.Kind == "Recipe"
	if err != nil || (!ofRecipe && len(r.known) == 0) {
		return nil, nil, err
	}
	if err := r.readSettings(ctx); err != nil {
		return nil, nil, err
	}
	if asked := ofRecipe && (r.settings.AlwaysUndelete || statusOf(root).Undelete); !asked && !r.settings.KeepsRemovedData() {
		return nil, nil, nil
	}
	if !ofRecipe {
		return r.dataOfReturningResource(ctx, root.Owner)
	}

	home := namespaceOf(root.Owner)
	last := lastUsed(r.known, r.resource.Owner)
	if err := r.checkUnrecorded(ctx, home, last); err != nil {
		return nil, nil, err
	}
	if !r.wouldContinue(ctx, last) {
		return nil, nil, nil
	}

	recordedHome, homeIsKnown := last.siteAt(home)
	if homeIsKnown {
		if same, _, err := r.clusters.isSame(ctx, recordedHome); !same {
			return nil, nil, err // A namespace that was made anew starts empty.
		}
	}
	volumes, err := r.unusedVolumes(ctx, last)
	switch {
	case err != nil, len(volumes) == 0:
		return nil, nil, err
	case !homeIsKnown:
		return nil, nil, r.stall(last.name, "it is not known to belong to namespace "+home.Namespace)
	case !last.Environment.ID.Equal(r.environment.ID):
		return nil, nil, r.stall(last.name, "it was in another environment")
	}
	if err := r.checkSameTeam(ctx, root.Owner, last, volumes); err != nil {
		return nil, nil, err
	}
	return last, volumes, r.checkSameSites(ctx, last)
}

// wouldContinue reports whether a record, which may be nil, has the last data of a deleted resource, and the run's recipe may use it.
func (r *run) wouldContinue(ctx context.Context, last *record) bool {
	return last != nil && !last.Superseded && !last.Resource.is(r.resource) && !r.hasOtherRecipe(ctx, last)
}

// isNew reports whether no run has given the resource any objects that could have replaced its earlier volumes.
func (r *run) isNew() bool {
	onlyReturned := !statusOf(r.resource).IsProvisioned() && !slices.ContainsFunc(r.outputs, hasVolumes) &&
		!deployment.IsStack(r.resource.ID) && slices.ContainsFunc(r.outputs, recipe.MayHaveOutsideData)
	return onlyReturned || !slices.ContainsFunc(r.outputs, resource.IsManaged)
}

// dataOfReturningResource is [run.dataOfReturningRecipe] for what a template or a command requests again.
func (r *run) dataOfReturningResource(ctx context.Context, owner core.Owner) (*record, []placedVolume, error) {
	last := lastUsed(r.known, r.resource.Owner)
	if !r.wouldContinue(ctx, last) {
		return nil, nil, nil
	}
	if heir, err := r.isHeirOf(ctx, last, owner); !heir {
		return nil, nil, err
	}

	volumes, err := r.unusedVolumes(ctx, last)
	if err != nil || len(volumes) == 0 {
		return nil, nil, err
	}
	return last, volumes, r.checkSameTeam(ctx, owner, last, volumes)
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

// checkSameTeam stalls the run if the team of an owner's namespace was created after the data had been deleted.
func (r *run) checkSameTeam(ctx context.Context, owner core.Owner, from *record, volumes []placedVolume) error {
	teams, err := application.Teams(ctx, r.o.Store, r.environment.ID)
	teams = slices.DeleteFunc(teams, func(t team.Team) bool { return !t.Namespace.Contains(owner.ClusterNamespace()) })
	hadData := func(t team.Team) bool {
		return !t.Since.After(from.Written) || (from.Deferred == nil && !lostBefore(volumes, t.Since))
	}
	if len(teams) == 0 || slices.ContainsFunc(teams, hadData) {
		return err
	}
	return r.stall(from.name, "it was deleted before team "+teams[0].ID.Name()+" was created, so an Owner of the environment must decide")
}

// rootResource returns the resource whose recipe has requested that of the run, at any depth, or else that of the run.
func (r *run) rootResource(ctx context.Context) (_ core.Resource, err error) {
	op := r.job.Operation
	if op.Parent == "" {
		return r.resource, nil
	}
	for op.Parent != "" {
		if op, err = r.o.Store.Operation(ctx, op.Parent); err != nil {
			return core.Resource{}, ignoreNotFound(err)
		}
	}
	return r.get(ctx, op.ResourceID)
}

// checkSameSites stalls the run if a namespace of the data is no longer the recorded one.
func (r *run) checkSameSites(ctx context.Context, from *record) error {
	for _, at := range from.Sites {
		if same, _, err := r.clusters.isSame(ctx, at); err != nil {
			return err
		} else if !same {
			return r.stall(from.name, "namespace "+at.Namespace+" has been deleted since")
		}
	}
	return nil
}

// checkUnrecorded stalls the run if the data that it last had in a namespace has lost its record. last may be nil.
func (r *run) checkUnrecorded(ctx context.Context, home namespaceID, last *record) error {
	volumes, err := r.clusters.lostVolumes(ctx, home.Cluster)
	if err != nil {
		return core.Errorf(core.CodeTarget, "cannot look for earlier data in cluster %q: %w", home.Cluster, err)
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
			return in.failed(err, "read namespace %s", home.Namespace)
		}
		if madeAnew := namespace.GetCreationTimestamp().After(v.Created); !madeAnew {
			return core.Errorf(core.CodeUndeletionRefused, "%s is not provisioned, because volume %s has its earlier data, and %s, "+
				"or delete the data permanently with `radial recovery purge %s`", r.resource.ID.Name(), v.Name, noRecord, v.Marks.Record)
		}
	}
	return nil
}

// unusedVolumes returns a volume for each claim of a deleted resource, unless it was purged or the claim has other data again.
func (r *run) unusedVolumes(ctx context.Context, from *record) (unused []placedVolume, _ error) {
	volumes, err := r.clusters.volumesOf(ctx, from.name, from.clusterNames())
	if apierrors.IsForbidden(err) || errors.Is(err, extension.ErrUnknownCluster) { // The list has no entry either.
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	volumes = r.awaitRelease(ctx, volumes, r.settings, returnWait)
	for _, v := range volumes {
		if !v.Bound {
			continue
		}
		if stays, err := r.clusters.survives(ctx, claim{ref: v.claimRef(), UID: v.ClaimUID}); err != nil {
			return nil, err
		} else if !stays {
			return nil, core.Errorf(core.CodeTarget, "the earlier data returns when PVC %s is deleted, which waits for its pods", v.claimRef())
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
		replaced, err := r.isReplaced(ctx, from, v)
		if err != nil {
			return nil, err
		}
		if !replaced && !v.Marks.Due {
			unused = append(unused, v)
		}
	}
	return unused, nil
}

// isReplaced reports whether the claim of a kept volume exists with other data of the resource: a backup tool has restored it,
// or the deletion has left it in place.
func (r *run) isReplaced(ctx context.Context, from *record, v placedVolume) (bool, error) {
	in, at := r.clusters.open[v.cluster], v.claimRef()
	u, err := in.find(ctx, claimResource, at)
	if u == nil || core.StringAt(u.Object, "spec", "volumeName") == v.Name {
		return false, err
	}
	if r.reverts && !isRestored(u) && r.predecessor != nil && r.predecessor != from && r.predecessor.claimWith(string(u.GetUID())) != nil {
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
