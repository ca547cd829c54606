package recovery

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// A claim that has returned belongs to no inventory until a run succeeds. This file deals with one whose runs have all failed.

// unclaimedReturns returns the claims that have come back from a record, and that no successful run has recorded.
func (r *run) unclaimedReturns(ctx context.Context, from *record) (claims []liveClaim, _ error) {
	volumes, err := r.clusters.volumesOf(ctx, from.name, from.clusterNames())
	if err != nil {
		return nil, ignoreForbidden(err)
	}

	for _, v := range volumes {
		if !v.Bound || slices.ContainsFunc(r.known, func(k *record) bool { return k.claimWith(v.ClaimUID) != nil }) {
			continue
		}
		u, err := r.clusters.open[v.cluster].find(ctx, claimResource, v.claimRef())
		if err != nil {
			return nil, err
		}
		if u != nil && string(u.GetUID()) == v.ClaimUID && r.isUnclaimed(u, from) {
			claims = append(claims, liveClaim{claim: claim{ref: v.claimRef(), UID: v.ClaimUID}, live: u})
		}
	}
	return claims, nil
}

// isUnclaimed reports whether an object was created from a record for this very resource, and nobody keeps it on purpose.
func (r *run) isUnclaimed(u *unstructured.Unstructured, from *record) bool {
	return u.GetAnnotations()[radapp.AnnotationRecovered] == from.name && kubernetes.WasLeftBy(u, r.resource.ID) &&
		deletion.KeptBy(u.GetAnnotations()) == ""
}

// explainRefusedReturn adds the way to an empty database to the failure of a run, which may be nil, that has earlier data.
func (r *run) explainRefusedReturn(ctx context.Context, failure *core.Error) *core.Error {
	if failure == nil || r.predecessor == nil || statusOf(r.resource).IsProvisioned() {
		return failure
	}
	if claims, _ := r.unclaimedReturns(ctx, r.predecessor); len(claims) == 0 {
		return failure
	}

	explained := *failure
	explained.Message += fmt.Sprintf(". %s has its earlier data again: to start empty, remove it, and then run `radial recovery purge %s`",
		r.resource.ID.Name(), r.predecessor.name)
	return &explained
}

// releaseReturned deletes such claims with their resource, so that their volumes are in their entry again.
func (r *run) releaseReturned(ctx context.Context) error {
	if statusOf(r.resource).RecipeError == "" || len(r.known) == 0 {
		return nil
	}
	if err := r.inspect(ctx); err != nil || r.settings.Window == 0 {
		return err
	}

	for _, from := range r.known {
		claims, err := r.unclaimedReturns(ctx, from)
		for _, c := range claims {
			err = cmp.Or(err, r.checkStoppable(ctx, c))
		}
		if err == nil && len(claims) > 0 {
			err = r.removeReturned(ctx, from, claims)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *run) removeReturned(ctx context.Context, from *record, claims []liveClaim) error {
	saved, err := r.open(from)
	if err != nil {
		return err
	}

	var removals []removal
	for _, c := range claims {
		removals = append(removals, removal{ref: c.ref, kind: claimKind, uid: c.UID})
	}
	for _, m := range saved.Secrets {
		in, err := r.clusters.get(ctx, m.Cluster)
		if err != nil {
			return err
		}
		u, err := in.find(ctx, secretResource, m.ref)
		if err != nil {
			return err
		}
		if u != nil && r.isUnclaimed(u, from) && reflect.DeepEqual(u.Object["data"], m.Object["data"]) {
			removals = append(removals, removal{ref: m.ref, kind: "Secret", uid: string(u.GetUID()), version: u.GetResourceVersion()})
		}
	}
	return r.remove(ctx, deletion.Unused, removals...)
}
