package dataloss

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Consequence is an object that is deleted because of an update.
type Consequence struct {
	// ID is that of the updated object if the update deletes the object itself.
	ID core.ID
	// By is the program that deletes it, and Why is worded to follow "because".
	By, Why string
	// Potential means that the deletion depends on a value that the update leaves open.
	Potential bool
}

// These are the values of [Consequence].By.
const (
	byKubernetes = "Kubernetes"
	byRadial     = "Radial"
)

// maxConsequences limits the objects that are listed for one update, whose replicas may be any number.
const maxConsequences = 1000

// Consequences returns what is deleted when a live object gets new values. after is the result of a dry run, or else what is
// known of the new object. unknown lists the JSON pointers of the values that are not known yet.
func Consequences(id core.ID, before, after map[string]any, unknown []string) []Consequence {
	if !strings.EqualFold(id.Plane.Type, "kubernetes") || before == nil {
		return nil
	}
	u := update{before, after, unknown}
	switch kind := KindOf(id, ""); {
	case kind == StatefulSet:
		if scaledAway := u.claimsScaledAway(id); len(scaledAway) > 0 {
			return scaledAway
		}
		return u.claimsOfRemovedReplicas(id)
	case kind.Operator != nil:
		return u.instancesScaledAway(id, kind)
	case strings.EqualFold(id.Type(), "core/PersistentVolume"):
		const policy = "/spec/persistentVolumeReclaimPolicy"
		if text(before, "/status/phase") == "Released" && text(before, policy) != "Delete" && u.mayBecome(policy, "Delete") {
			return []Consequence{{id, byKubernetes, "it has no PVC and gets the reclaim policy Delete", text(after, policy) == ""}}
		}
	}
	return nil
}

// Refuse returns the error for an update that is certain to delete objects of a retained resource, or nil. retention says why it is.
func Refuse(consequences []Consequence, retention string) error {
	i := slices.IndexFunc(consequences, func(c Consequence) bool { return !c.Potential })
	if i < 0 || retention == "" {
		return nil
	}
	c := consequences[i]
	return core.Errorf(core.CodeDeletionRefused, "%s would delete %s and its data because %s, but %s: revert the change, "+
		"or change the deletion policy", c.By, c.ID.Name(), c.Why, retention).WithTarget(c.ID.String())
}

type update struct {
	before, after map[string]any
	unknown       []string
}

// isUnknown reports whether the value at a pointer, or a part of it, is not known.
func (u update) isUnknown(pointer string) bool {
	return slices.ContainsFunc(u.unknown, func(p string) bool {
		p = strings.TrimSuffix(p, "/") + "/"
		return strings.HasPrefix(pointer+"/", p) || strings.HasPrefix(p, pointer+"/")
	})
}

// mayBecome reports whether a field may have a value after the update. One that the update omits may belong to another manager.
func (u update) mayBecome(pointer, value string) bool {
	stated := text(u.after, pointer)
	return stated == value || u.isUnknown(pointer) || stated == "" && text(u.before, pointer) == value
}

const replicasPointer, startPointer = "/spec/replicas", "/spec/ordinals/start"

// claimsScaledAway returns the claims of the pods that a StatefulSet no longer has after the update, if its policy deletes them.
func (u update) claimsScaledAway(set core.ID) []Consequence {
	if !u.mayBecome(whenScaledPointer, "Delete") {
		return nil
	}
	count := number(u.before, replicasPointer, 1)
	if text(u.before, whenScaledPointer) != "Delete" { // The new policy also applies to the pods that are still being scaled away.
		count = max(count, number(u.before, "/status/replicas", 0))
	}

	kept := number(u.after, replicasPointer, 1)
	open := u.isUnknown(replicasPointer) || u.isUnknown(startPointer)
	if open {
		kept = 0
	}
	return u.claimsBeyond(set, count, kept, Consequence{
		By: byKubernetes, Why: "StatefulSet " + set.Name() + " is scaled down with whenScaled: Delete",
		Potential: open || text(u.after, whenScaledPointer) == "" || text(u.after, replicasPointer) == "",
	})
}

// RemovedClaims returns the names of the claims that Radial deletes when a live StatefulSet gets new values.
func RemovedClaims(set core.ID, before, after map[string]any) (names []string) {
	for _, c := range (update{before: before, after: after}).claimsOfRemovedReplicas(set) {
		names = append(names, c.ID.Name())
	}
	return names
}

// claimsOfRemovedReplicas returns the claims of the replicas that a recipe no longer declares. The first claim always stays, and so
// does that of a pod which remains.
func (u update) claimsOfRemovedReplicas(set core.ID) []Consequence {
	open := u.isUnknown(annotationPointer(DeclaredReplicasKey))
	if DeclaredReplicas(u.after) == 0 && !open {
		return nil
	}

	count := DeclaredReplicas(u.before)
	if count == 0 && text(u.before, whenScaledPointer) == "Delete" { // The annotations replace this policy in the same update.
		count = number(u.before, replicasPointer, 1)
	}
	kept := max(DeclaredReplicas(u.after), number(u.after, replicasPointer, 1), 1)
	return u.claimsBeyond(set, count, kept, Consequence{
		By: byRadial, Why: "the recipe gives StatefulSet " + set.Name() + " fewer replicas", Potential: open,
	})
}

// claimsBeyond returns a consequence for each claim of count replicas, except for those of the kept ones.
func (u update) claimsBeyond(set core.ID, count, kept int64, c Consequence) (all []Consequence) {
	templates := claimTemplates(u.before)
	if len(templates) == 0 {
		return nil
	}

	first, keptFrom := number(u.before, startPointer, 0), number(u.after, startPointer, 0)
	for ordinal := first; ordinal < first+count && len(all) < maxConsequences; ordinal++ {
		if keptFrom <= ordinal && ordinal < keptFrom+kept {
			ordinal = keptFrom + kept - 1
			continue
		}
		for _, template := range templates {
			c.ID = claimBeside(set, fmt.Sprintf("%s-%s-%d", core.StringAt(template, "metadata", "name"), set.Name(), ordinal))
			all = append(all, c)
		}
	}
	return all
}

// instancesScaledAway returns the claims of the replicas that a custom resource no longer has after the update.
func (u update) instancesScaledAway(id core.ID, kind Kind) (all []Consequence) {
	operand := kind.Operator.Open(u.before)
	instances := operand.InstancesField()
	kept := number(u.after, instances, 1)
	if kept >= number(u.before, instances, 1) {
		return nil
	}

	potential := u.isUnknown(instances) || text(u.after, instances) == ""
	why := kind.GroupKind.Kind + " " + id.Name() + " gets fewer instances"
	for _, name := range operand.ClaimsBeyond(max(int(kept), 1)) {
		all = append(all, Consequence{claimBeside(id, name), byKubernetes, why, potential})
	}
	return all
}

// claimBeside returns the ID of a claim in the namespace of another object.
func claimBeside(other core.ID, name string) core.ID {
	claim := core.KubernetesID(other.Plane.Name, "", "", "PersistentVolumeClaim", name)
	claim.Scopes = other.Scopes
	return claim
}

// text returns the scalar at a pointer, or "" if there is none.
func text(object map[string]any, pointer string) string {
	if value, _, _ := core.LookupPointer(object, pointer); value != nil {
		return fmt.Sprint(value)
	}
	return ""
}

func number(object map[string]any, pointer string, absent int64) int64 {
	n, err := strconv.ParseFloat(text(object, pointer), 64)
	if err != nil {
		return absent
	}
	return int64(n)
}
