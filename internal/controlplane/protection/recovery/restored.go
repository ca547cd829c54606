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
