package diagnose

import (
	"context"
	"errors"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/extension"
)

// reasonStateUnknown is the reason of what cannot be examined because of its cluster, which is then the next link.
const reasonStateUnknown = "StateUnknown"

// isOutOfReach reports whether an error shows that a cluster does not answer or was removed. A server need not know every cluster.
func isOutOfReach(err error) bool {
	if errors.Is(err, extension.ErrUnknownCluster) {
		return errors.Is(err, extension.ErrClusterRemoved)
	}
	return errors.Is(err, errNoResponse) || core.IsCode(err, core.CodeTarget)
}

// outOfReach returns the link of an object whose cluster is out of reach.
func outOfReach(l link, name string, err error) *link {
	cluster := link{Cause: arm.Cause{Kind: "Cluster", Name: name}}
	cause := cluster.fails("ClusterUnreachable", err.Error(), "restore the connection to cluster "+name+
		"; its workloads may still run (docs/guides/member-clusters.md)")
	if errors.Is(err, extension.ErrClusterRemoved) {
		cause = cluster.fails("ClusterRemoved", "it was removed from Radial",
			"delete the resource or its stack, or give the name to a cluster with radial cluster register "+name)
	}
	return l.because(reasonStateUnknown, "its cluster is out of reach", cause)
}

// checkLink notes a member that the user's kubeconfig reaches and the server does not.
func (q *inquiry) checkLink(ctx context.Context, first *link) {
	if q.Delegate == nil || first.resource == nil || first.resource.Owner == nil {
		return
	}
	owner := workload.OwnerID(core.Owner(*first.resource.Owner))
	if !q.inKubeconfig(owner) || core.SameCluster(owner.Plane.Name, core.LocalCluster) {
		return
	}
	if e, _ := q.askDelegate(ctx, owner); len(e.Chain) > 1 && e.Chain[0].Reason == reasonStateUnknown {
		q.skip("what the server sees of " + Describe(e.Chain[1]) + ": " + e.Chain[1].Message)
	}
}
