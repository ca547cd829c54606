package undelete

import (
	"context"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension"
)

// RestoreLeftPasswords gives a run the passwords of the claims that an earlier deletion has left behind, in case it takes those over.
func (r *Operation) RestoreLeftPasswords(ctx context.Context) error {
	for _, earlier := range r.data.Known {
		left, err := r.hasLeftClaims(ctx, earlier)
		if err != nil {
			return err
		}
		if !left {
			continue
		}
		c, err := r.service.Records.Open(earlier)
		if err != nil {
			r.warn("use the passwords of the PVCs that were left behind", err)
			return nil
		}
		if len(r.data.Outputs) == 0 {
			if err := r.restoreGenerated(ctx, c); err != nil {
				return err
			}
		}
		for _, m := range c.Secrets {
			if core.StringAt(m.Object, "metadata", "annotations", dataloss.KeepKey) == "" || r.outputOf(cluster.SecretResource, m.Ref) != nil {
				continue
			}
			if err := r.restoreSecret(ctx, earlier, m, false); err != nil {
				return err
			}
		}
		return nil
	}
	return nil
}

// hasLeftClaims reports whether a claim of a record exists although the inventory no longer has it or its StatefulSet.
func (r *Operation) hasLeftClaims(ctx context.Context, earlier *record.Record) (bool, error) {
	for _, c := range earlier.Claims {
		o := earlier.CustomResourceWith(c.CustomResource)
		if o != nil && slices.ContainsFunc(r.data.Outputs, func(output core.Output) bool { return output.ID.Equal(o.ID()) }) {
			continue
		}
		s := earlier.SetOf(c.Ref)
		if r.outputOf(cluster.ClaimResource, c.Ref) != nil || (s != nil && r.outputOf(cluster.SetResource, s.Ref) != nil) {
			continue
		}
		if same, err := r.service.Records.SameTenant(ctx, earlier, r.data.Resource); !same {
			return false, err
		}
		switch exists, err := r.isLeft(ctx, earlier, c); {
		case errors.Is(err, extension.ErrUnknownCluster):
		case exists || err != nil:
			return exists, err
		}
	}
	return false, nil
}

// isLeft reports whether a recorded claim still exists, or exists again because of an undeletion whose run has failed.
func (r *Operation) isLeft(ctx context.Context, earlier *record.Record, c record.Claim) (bool, error) {
	in, err := r.data.Clusters.Get(ctx, c.Cluster)
	if err != nil {
		return false, err
	}
	u, err := in.Find(ctx, cluster.ClaimResource, c.Ref)
	if u == nil {
		return false, err
	}

	if name := core.StringAt(u.Object, "spec", "volumeName"); name != "" && name == c.Volume && string(u.GetUID()) != c.UID {
		v, err := in.Volumes.Read(ctx, name) // A claim can name any volume.
		if err == nil && v.Marked() && v.Marks.Record == earlier.Name {
			c.UID = v.ClaimUID
		} else if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
			return false, in.Failed(err, "read the volume of PVC %s", c.Ref)
		}
	}
	return r.data.Clusters.Survives(ctx, c)
}
