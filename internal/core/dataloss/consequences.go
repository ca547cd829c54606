package dataloss

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Consequence is an object that Kubernetes deletes because of an update.
type Consequence struct {
	// ID is that of the updated object if the update deletes the object itself.
	ID core.ID
	// Why is worded to follow "because".
	Why string
	// Potential means that the deletion depends on a value that the update leaves open.
	Potential bool
}

// maxConsequences limits the objects that are listed for one update, whose replicas may be any number.
const maxConsequences = 1000

// Consequences returns what Kubernetes deletes when a live object gets new values. after is the result of a dry run, or else what is
// known of the new object. unknown lists the JSON pointers of the values that are not known yet.
func Consequences(id core.ID, before, after map[string]any, unknown []string) []Consequence {
	if !strings.EqualFold(id.Plane.Type, "kubernetes") || before == nil {
		return nil
	}
	u := update{before, after, unknown}
	switch kind := KindOf(id, ""); {
	case kind == StatefulSet:
		return u.claimsScaledAway(id)
	case kind.Operator != nil:
		return u.instancesScaledAway(id, kind)
	case strings.EqualFold(id.Type(), "core/PersistentVolume"):
		const policy = "/spec/persistentVolumeReclaimPolicy"
		if text(before, "/status/phase") == "Released" && text(before, policy) != "Delete" && u.mayBecome(policy, "Delete") {
			return []Consequence{{id, "it has no PVC and gets the reclaim policy Delete", text(after, policy) == ""}}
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
	return core.Errorf(core.CodeDeletionRefused, "Kubernetes would delete %s and its data because %s, but %s: revert the change, "+
		"or change the deletion policy", c.ID.Name(), c.Why, retention).WithTarget(c.ID.String())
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

// claimsScaledAway returns the claims of the pods that a StatefulSet no longer has after the update, if its policy deletes them.
func (u update) claimsScaledAway(set core.ID) (all []Consequence) {
	const policy, replicas, start = "/spec/persistentVolumeClaimRetentionPolicy/whenScaled", "/spec/replicas", "/spec/ordinals/start"
	templates := claimTemplates(u.before)
	if len(templates) == 0 || !u.mayBecome(policy, "Delete") {
		return nil
	}
	first, count := number(u.before, start, 0), number(u.before, replicas, 1)
	if text(u.before, policy) != "Delete" { // The new policy also applies to the pods that are still being scaled away.
		count = max(count, number(u.before, "/status/replicas", 0))
	}
	keptFrom, kept := number(u.after, start, 0), number(u.after, replicas, 1)
	open := u.isUnknown(replicas) || u.isUnknown(start)
	if open {
		kept = 0
	}
	potential := open || text(u.after, policy) == "" || text(u.after, replicas) == ""
	for ordinal := first; ordinal < first+count && len(all) < maxConsequences; ordinal++ {
		if keptFrom <= ordinal && ordinal < keptFrom+kept {
			ordinal = keptFrom + kept - 1
			continue
		}
		for _, template := range templates {
			name := fmt.Sprintf("%s-%s-%d", core.StringAt(template, "metadata", "name"), set.Name(), ordinal)
			claim := claimBeside(set, name)
			all = append(all, Consequence{claim, "StatefulSet " + set.Name() + " is scaled down with whenScaled: Delete", potential})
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
		all = append(all, Consequence{claimBeside(id, name), why, potential})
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
