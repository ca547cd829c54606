package cluster

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
)

// SelectVolumes chooses among the volumes of a record. named lists those that the request names, and operation may be empty.
func (cs *Connections) SelectVolumes(
	ctx context.Context, from *record.Record, volumes []record.Volume, named []string, operation string,
) (record.Selection, error) {
	alive := map[string]bool{}
	for _, o := range from.CustomResources {
		if len(from.VolumesOwnedBy(o.UID, volumes)) == 0 {
			continue
		}
		c, err := cs.Get(ctx, o.Cluster)
		if err == nil {
			alive[o.UID], err = c.isAlive(ctx, o)
		}
		if err != nil {
			return record.Selection{}, err
		}
	}
	return from.SelectVolumes(volumes, alive, named, operation), nil
}

// PrimariesHaveReturned reports whether all volumes are those of replicas whose primary's volume has a new claim.
func (cs *Connections) PrimariesHaveReturned(ctx context.Context, r *record.Record, volumes []record.Volume) bool {
	for _, v := range volumes {
		i := slices.IndexFunc(r.Claims, func(c record.Claim) bool { return c.UID == r.CustomResourceOf(v).Primary })
		c, err := cs.Get(ctx, v.Cluster)
		if i < 0 || err != nil || !r.CustomResourceOf(v).Final {
			return false
		}

		primary, err := c.Volumes.Read(ctx, r.Claims[i].Volume)
		if err != nil || primary.ClaimUID == r.Claims[i].UID {
			return false
		}
	}
	return true
}
