package backupstate

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// IsLeftover reports whether a database is only a record from a lost cluster, such as that of a trial restore. It has never had a backup,
// and neither its server nor its Recipe exists, so its stopped backups are no problem. A failed read proves nothing.
func IsLeftover(ctx context.Context, from Reader, p Parts, owner core.Owner, status arm.BackupStatus) bool {
	server := p.Cluster
	if server.IsZero() {
		server = p.Settings
	}
	switch {
	case status.Problem.Reason != radapp.ReasonBackupStopped, status.HasBackups():
		return false
	case owner.Kind != "Recipe", server.IsZero(), server.Plane.Name != owner.Cluster:
		return false
	}

	recipe := core.KubernetesID(owner.Cluster, owner.Namespace, radapp.GroupVersion.Group, owner.Kind, owner.Name)
	for _, id := range []core.ID{server, recipe} {
		live, err := get[metav1.PartialObjectMetadata](ctx, from, id)
		if err != nil {
			return false
		}
		if live != nil {
			return false
		}
	}
	return true
}
