package cluster

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
)

// Exists reports whether an object has an id, and is not being deleted.
func (cs *Connections) Exists(ctx context.Context, id core.ID) (bool, error) {
	at := record.RefOf(id)
	in, err := cs.Get(ctx, at.Cluster)
	if err != nil {
		return false, err
	}
	if resource, known := Kinds[strings.ToLower(id.Type())]; known {
		u, err := in.Find(ctx, resource, at)
		return u != nil, err
	}

	group, kind, _ := strings.Cut(id.Type(), "/")
	u, err := in.FindNamesake(ctx, record.CustomResource{Ref: at, APIVersion: group + "/", Kind: kind})
	return u != nil && u.GetDeletionTimestamp() == nil, err
}

// HasClaim reports whether a claim has a name, and will last. One that an interrupted undeletion has left does not count, because
// Kubernetes never binds it to its released volume.
func (cs *Connections) HasClaim(ctx context.Context, at record.Ref) (bool, error) {
	in, err := cs.Get(ctx, at.Cluster)
	if err != nil {
		return false, err
	}
	u, err := in.Find(ctx, ClaimResource, at)
	if u == nil {
		return false, err
	}

	name := core.StringAt(u.Object, "spec", "volumeName")
	if name != "" && core.StringAt(u.Object, "status", "phase") != "Bound" {
		v, _ := in.Volumes.Read(ctx, name) // A volume that cannot be read is not known to be kept.
		if v.Recoverable() && v.ClaimUID != string(u.GetUID()) {
			return false, nil
		}
	}
	return in.hasLiveOwner(ctx, at, u)
}
