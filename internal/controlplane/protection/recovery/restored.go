package recovery

import (
	"context"
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Velero skips a volume that still exists, but restores its claim with a new UID. Kubernetes never binds the two.

// isRestored reports whether a claim comes from a backup or a snapshot.
func isRestored(claim *unstructured.Unstructured) bool {
	return claim.GetLabels()["velero.io/restore-name"] != "" || core.StringAt(claim.Object, "spec", "dataSource", "name") != ""
}

// dataOfRestoredClaims returns the kept volumes for which claims wait. It looks only if the resource or its owner is new.
func (r *run) dataOfRestoredClaims(ctx context.Context) (*record, []placedVolume, error) {
	if len(r.known) == 0 {
		return nil, nil, nil
	}
	if newest := r.known[0]; newest.Resource.is(r.resource) && newest.Owner == r.resource.Owner && !newest.hasUnboundClaims() {
		return nil, nil, nil
	}

	for _, from := range r.known {
		if namespaceOf(from.Owner) != namespaceOf(r.resource.Owner) {
			continue
		}
		awaited, err := r.clusters.awaitedVolumes(ctx, from)
		if err != nil {
			return nil, nil, err
		}
		if len(awaited) > 0 {
			return from, awaited, r.checkSameTenant(ctx, from)
		}
	}
	return nil, nil, nil
}

// checkSameTenant stalls the run unless it is certain to be of the record's tenant, because a claim can name any volume.
func (r *run) checkSameTenant(ctx context.Context, from *record) error {
	if same, err := r.sameTenant(ctx, from, r.resource); err != nil {
		return err
	} else if !same {
		return r.stall(from.name, "a PVC waits for it, but its resource group or its environment has been deleted since")
	}
	return r.checkSameSites(ctx, from)
}

// awaitedVolumes returns the kept volumes of a record that their claims name. A cluster that does not answer has none, because
// the run may no longer need it.
func (cs *clusters) awaitedVolumes(ctx context.Context, from *record) (awaited []placedVolume, _ error) {
	volumes, err := cs.volumesOf(ctx, from.name, from.clusterNames())
	if errors.Is(err, extension.ErrUnknownCluster) || core.IsCode(err, core.CodeTarget) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	for _, v := range recoverable(volumes) {
		u, err := cs.open[v.cluster].find(ctx, claimResource, v.claimRef())
		if err != nil {
			return nil, err
		}
		if u != nil && core.StringAt(u.Object, "spec", "volumeName") == v.Name {
			awaited = append(awaited, v)
		}
	}
	return awaited, nil
}

// hasUnboundClaims reports whether a claim had no volume when the record was written.
func (r *record) hasUnboundClaims() bool {
	return slices.ContainsFunc(r.Claims, func(c claim) bool { return c.Volume == "" })
}
