package dataloss

import (
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// The retention policy Delete lets Kubernetes delete the PVCs of a StatefulSet that anybody stops or deletes. A StatefulSet with the
// policy Retain and these annotations loses its PVCs only to Radial, which previews that, and asks for approval.

// DeleteClaimsKey, with the value `true`, makes Radial delete the PVCs when it deletes the StatefulSet, even if that has already gone.
//
//radial:annotation on StatefulSets in recipes; by users
const DeleteClaimsKey = "radapp.io/delete-pvcs"

// DeclaredReplicasKey repeats the number of replicas that the recipe declares. With `radapp.io/delete-pvcs`, the run that lowers it
// deletes the PVCs of the removed replicas. Scaling deletes none.
//
//radial:annotation on StatefulSets in recipes; by users
const DeclaredReplicasKey = "radapp.io/declared-replicas"

// RemovedReplicaKey holds the uid of a PVC whose replica a run removes, so that the next attempt deletes the PVC after an interruption.
//
//radial:annotation on PVCs of StatefulSets; by the server
const RemovedReplicaKey = "radapp.io/removed-replica"

const (
	whenDeletedPointer = "/spec/persistentVolumeClaimRetentionPolicy/whenDeleted"
	whenScaledPointer  = "/spec/persistentVolumeClaimRetentionPolicy/whenScaled"
)

func annotationPointer(key string) string {
	return "/metadata/annotations/" + strings.ReplaceAll(key, "/", "~1")
}

// RadialDeletesClaims reports whether a StatefulSet has the annotation [DeleteClaimsKey].
func RadialDeletesClaims(set map[string]any) bool {
	return core.StringAt(set, "metadata", "annotations", DeleteClaimsKey) == "true"
}

// KubernetesDeletesClaims reports whether the retention policy of a StatefulSet deletes PVCs when it is deleted, or scaled down.
func KubernetesDeletesClaims(set map[string]any) (whenDeleted, whenScaled bool) {
	if len(claimTemplates(set)) == 0 {
		return false, false
	}
	return text(set, whenDeletedPointer) == "Delete", text(set, whenScaledPointer) == "Delete"
}

// ClaimsGoWith reports whether the PVCs of a StatefulSet are deleted when Radial deletes it.
func ClaimsGoWith(set map[string]any) bool {
	return RadialDeletesClaims(set) || text(set, whenDeletedPointer) == "Delete"
}

// DeclaredReplicas returns the value of [DeclaredReplicasKey], or 0 if Radial deletes no PVC of a removed replica.
func DeclaredReplicas(set map[string]any) int64 {
	if !RadialDeletesClaims(set) {
		return 0
	}
	return max(number(set, annotationPointer(DeclaredReplicasKey), 0), 0)
}

// IsOfRemovedReplica reports whether a PVC has the annotation [RemovedReplicaKey]. That of a restored copy does not count.
func IsOfRemovedReplica(uid string, annotations map[string]string) bool {
	return uid != "" && annotations[RemovedReplicaKey] == uid
}
