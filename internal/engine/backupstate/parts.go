// Package backupstate tells how the backups of a database are doing. [Find] recognizes their objects among the outputs of a resource,
// [Read] reads those, and [Decide] is a pure function of them and the time.
//
// A status never quotes text that a container or an operator has written, because that may contain a secret.
package backupstate

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/cloudnativepg"
	"github.com/radial-project/radial/internal/product"
)

var (
	statefulSetKind     = schema.GroupKind{Group: "apps", Kind: "StatefulSet"}
	configMapKind       = schema.GroupKind{Kind: "ConfigMap"}
	podKind             = schema.GroupKind{Kind: "Pod"}
	cronJobKind         = schema.GroupKind{Group: "batch", Kind: "CronJob"}
	scheduledBackupKind = schema.GroupKind{Group: cloudnativepg.Kind.Group, Kind: "ScheduledBackup"}
	objectStoreKind     = schema.GroupKind{Group: cloudnativepg.ObjectStores.Group, Kind: "ObjectStore"}
)

// Parts has the ids of the objects that tell of a database's backups. Those that the database lacks are zero.
type Parts struct {
	// Settings is the ConfigMap of a bundled server. Backups and Proofs are its CronJobs.
	Settings, Backups, Proofs core.ID
	// These are the objects of CloudNativePG.
	Cluster, ScheduledBackup core.ID
	ObjectStores             []core.ID
	// HasServer means that the database runs in the cluster. One in a cloud has backups of which Radial knows nothing.
	HasServer bool
}

// Find returns the parts among the outputs of a resource.
func Find(outputs []core.ID) (p Parts) {
	for _, id := range outputs {
		switch kind := KindOf(id); {
		case kind == configMapKind && isNamedAfterServer(id, product.Backup, outputs):
			p.Settings = id
		case kind == cronJobKind && isNamedAfterServer(id, product.Backup, outputs):
			p.Backups = id
		case kind == cronJobKind && isNamedAfterServer(id, product.Verify, outputs):
			p.Proofs = id
		case kind == cloudnativepg.Kind:
			p.Cluster, p.HasServer = id, true
		case kind == statefulSetKind:
			p.HasServer = true
		case kind == scheduledBackupKind:
			p.ScheduledBackup = id
		case kind == objectStoreKind:
			p.ObjectStores = append(p.ObjectStores, id)
		}
	}

	if p.Cluster.IsZero() {
		p.ScheduledBackup, p.ObjectStores = core.ID{}, nil
	}
	return p
}

// IDs returns the ids that are set.
func (p Parts) IDs() []core.ID {
	all := append([]core.ID{p.Settings, p.Backups, p.Proofs, p.Cluster, p.ScheduledBackup}, p.ObjectStores...)
	return slices.DeleteFunc(all, core.ID.IsZero)
}

// IsScheduled reports whether the recipe has scheduled backups.
func (p Parts) IsScheduled() bool { return !p.Backups.IsZero() || !p.ScheduledBackup.IsZero() }

// ServesOnlyBackups reports whether the database works without one of its outputs, which only its backups or their proofs need.
func ServesOnlyBackups(id core.ID, outputs []core.ID) bool {
	switch KindOf(id) {
	case scheduledBackupKind, objectStoreKind:
		return true
	case cronJobKind, configMapKind, schema.GroupKind{Kind: "PersistentVolumeClaim"}:
		return isNamedAfterServer(id, product.Backup, outputs) || isNamedAfterServer(id, product.Verify, outputs)
	}
	return false
}

func isNamedAfterServer(id core.ID, role product.Role, outputs []core.ID) bool {
	server, ok := role.ServerOf(id.Name())
	return ok && slices.ContainsFunc(outputs, func(other core.ID) bool { return other.Name() == server && KindOf(other) == statefulSetKind })
}

// KindOf returns the kind of an object in a namespace. It is zero for any other id.
func KindOf(id core.ID) schema.GroupKind {
	if !strings.EqualFold(id.Plane.Type, "kubernetes") || len(id.Scopes) != 1 || len(id.Types) != 1 {
		return schema.GroupKind{}
	}
	return schema.GroupKind{Group: id.APIGroup(), Kind: id.Types[0].Type}
}

// OutputsOf returns the ids of the outputs that a resource of the API lists, in their order. An invalid one is zero.
func OutputsOf(r *arm.Resource) []core.ID {
	status, _ := r.Properties["status"].(map[string]any)
	outputs, _ := status["outputResources"].([]any)
	ids := make([]core.ID, len(outputs))
	for i, output := range outputs {
		ids[i], _ = core.ParseID(core.StringAt(output, "id"))
	}
	return ids
}
