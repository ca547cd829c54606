package recovery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file decides which volumes of an operand return. An operator rewinds every volume to the one that it takes for the primary,
// so only one instance returns, and nothing is guessed.

// selection is the part of an entry's volumes that an undeletion brings back.
type selection struct {
	returning []placedVolume
	// obstacle says why the entry cannot be undeleted as requested, if that is so. It is worded to follow "because".
	obstacle string
}

// selectVolumes chooses among the volumes of a record. named lists those that the request names, and operation may be empty.
func (cs *clusters) selectVolumes(
	ctx context.Context, from *record, volumes []placedVolume, named []string, operation string,
) (selection, error) {
	alive := map[string]bool{}
	for _, o := range from.Operands {
		if len(from.volumesOfOperand(o.UID, volumes)) == 0 {
			continue
		}
		c, err := cs.get(ctx, o.Cluster)
		if err == nil {
			alive[o.UID], err = c.isAlive(ctx, o)
		}
		if err != nil {
			return selection{}, err
		}
	}
	return from.selectVolumes(volumes, alive, named, operation), nil
}

// selectVolumes is [clusters.selectVolumes] with the UIDs of the operands that still exist.
func (r *record) selectVolumes(volumes []placedVolume, alive map[string]bool, named []string, operation string) (s selection) {
	volumes = slices.DeleteFunc(slices.Clone(volumes), func(v placedVolume) bool { return !v.Released && !v.isHeldBy(operation) })
	for _, name := range named {
		if !slices.ContainsFunc(volumes, func(v placedVolume) bool { return v.Name == name && r.claimOf(v).Operand != "" }) {
			return selection{obstacle: fmt.Sprintf("it has no volume %.100q of an operator: see `radial recovery list -o json`", name)}
		}
	}

	s.returning = choose(r.volumesOfOperand("", volumes), operation)
	var running string
	for _, o := range r.Operands {
		own := r.volumesOfOperand(o.UID, volumes)
		wanted := slices.DeleteFunc(slices.Clone(own), func(v placedVolume) bool { return !slices.Contains(named, v.Name) })
		if len(own) == 0 {
			continue
		}
		if alive[o.UID] && len(wanted) == 0 {
			running = o.String() + " still runs, with other volumes. " + r.offer(o, own)
			continue
		}

		chosen := r.selectFor(o, own, wanted)
		if chosen.obstacle != "" {
			return selection{obstacle: chosen.obstacle + ". " + r.offer(o, own)}
		}
		s.returning = append(s.returning, chosen.returning...)
	}
	if len(s.returning) == 0 {
		s.obstacle = running
	}
	return s
}

// selectFor chooses among the available volumes of one operand, of which the request has named some, or none.
func (r *record) selectFor(o operand, available, wanted []placedVolume) selection {
	claims := slices.DeleteFunc(slices.Clone(r.Claims), func(c claim) bool { return c.Operand != o.UID })
	refuse := func(format string) selection { return selection{obstacle: fmt.Sprintf(format, o)} }
	if !o.hasPrimary() {
		switch {
		case len(choose(wanted, "")) < len(recoverable(wanted)):
			return refuse("two of the named volumes are for the same PVC of %s")
		case len(wanted) > 0:
			return selection{returning: wanted}
		case len(claims) > 1:
			return refuse("Radial does not know which volumes the operator of %s needs, or what it does with the others")
		}
		return selection{returning: available}
	}

	instance := o.Primary
	hadReplicas := slices.ContainsFunc(claims, func(c claim) bool { return c.Instance != o.Primary })
	switch {
	case len(wanted) > 0:
		instance = r.claimOf(wanted[0]).Instance
	case instance == "":
		return refuse("Radial does not know which instance of %s was the primary at its deletion")
	case hadReplicas && !o.Final:
		return refuse("Radial has not seen the deletion of %s, so another instance may have become its primary")
	}

	isOther := func(v placedVolume) bool { return r.claimOf(v).Instance != instance }
	returning := slices.DeleteFunc(slices.Clone(available), isOther)
	needed := slices.DeleteFunc(claims, func(c claim) bool { return c.Instance != instance })
	switch {
	case slices.ContainsFunc(wanted, isOther):
		return refuse("only one instance of %s can return, as the operator would rewind the others")
	case len(returning) == 0, len(returning) < len(needed):
		return refuse("a volume of the primary of %s is not in the entry: its pod is still stopping, or it has been undeleted or purged")
	}
	return selection{returning: returning}
}

// primariesHaveReturned reports whether all volumes are those of replicas whose primary's volume has a new claim.
func (cs *clusters) primariesHaveReturned(ctx context.Context, r *record, volumes []placedVolume) bool {
	for _, v := range volumes {
		i := slices.IndexFunc(r.Claims, func(c claim) bool { return c.UID == r.operandOf(v).Primary })
		c, err := cs.get(ctx, v.cluster)
		if i < 0 || err != nil || !r.operandOf(v).Final {
			return false
		}

		primary, err := c.volumes.Read(ctx, r.Claims[i].Volume)
		if err != nil || primary.ClaimUID == r.Claims[i].UID {
			return false
		}
	}
	return true
}

// offer lists the volumes of an operand that a user can choose from.
func (r *record) offer(o operand, volumes []placedVolume) string {
	var choices []string
	byClaim := func(a, b placedVolume) int {
		return cmp.Or(strings.Compare(a.Claim.Name, b.Claim.Name), a.Created.Compare(b.Created))
	}
	for _, v := range slices.SortedFunc(slices.Values(volumes), byClaim) {
		if c := r.claimOf(v); c.Instance != "" && c.Instance != c.UID { // It returns with the main volume of its instance.
			continue
		}
		facts := "PVC " + v.Claim.Name + ", created " + v.Created.Format(time.RFC3339)
		if o.Primary != "" && r.claimOf(v).Instance == o.Primary {
			facts += ", the last known primary"
		}
		choices = append(choices, v.Name+" ("+facts+")")
	}
	if len(choices) == 0 {
		return "See `radial recovery list`"
	}
	return fmt.Sprintf("To choose the data yourself, run `radial recovery undelete %s --volume NAME`, which leaves the other volumes "+
		"untouched: %s", r.name, strings.Join(choices, ", "))
}

// volumesOfOperand returns the volumes of the operand with a UID, or those of none if it is empty.
func (r *record) volumesOfOperand(uid string, volumes []placedVolume) []placedVolume {
	return slices.DeleteFunc(slices.Clone(volumes), func(v placedVolume) bool { return r.claimOf(v).Operand != uid })
}

// operandOf returns the operand that had a volume, which is zero if there was none.
func (r *record) operandOf(v placedVolume) operand {
	return *cmp.Or(r.operandWith(r.claimOf(v).Operand), &operand{})
}

// isSpare reports whether a volume was that of a replica when its operand was last seen.
func (r *record) isSpare(v placedVolume) bool {
	primary := r.operandOf(v).Primary
	return primary != "" && r.claimOf(v).Instance != primary
}

// isUntried reports whether a volume is that of an operator for which Radial promises only to keep it.
func (r *record) isUntried(v placedVolume) bool {
	o := r.operandOf(v)
	return o.UID != "" && !o.hasPrimary()
}
