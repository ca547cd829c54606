package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file chooses among the volumes of a PVC that was lost more than once between two runs. Radial never reads a volume, so it cannot
// tell the one with the data from an empty successor.

// chooseForClaims returns one of the available volumes for each claim that has no operator: the one that the operation holds, the
// named one, or the only one.
func (r *Record) chooseForClaims(volumes []Volume, named []string, operation string) (s Selection) {
	for _, v := range Choose(volumes, operation) {
		own := volumesOfClaim(volumes, v.ClaimRef())
		wanted := slices.DeleteFunc(slices.Clone(own), func(v Volume) bool { return !slices.Contains(named, v.Name) })
		switch {
		case v.IsHeldBy(operation), len(own) == 1:
			s.Returning = append(s.Returning, v)
		case len(wanted) == 1:
			s.Returning = append(s.Returning, wanted[0])
		default:
			return Selection{Obstacle: fmt.Sprintf("PVC %s has %d kept volumes, and Radial cannot tell which has the data that you need. "+
				"Choose one with %s", v.ClaimRef(), len(own), strings.Join(r.commandsFor(volumes), " or "))}
		}
	}
	return s
}

func volumesOfClaim(volumes []Volume, at Ref) []Volume {
	return slices.DeleteFunc(slices.Clone(volumes), func(v Volume) bool { return v.ClaimRef() != at })
}

// commandsFor returns the undeletion of each volume whose claim has several, the oldest first. A command also names the volumes of other
// such claims that were lost at the nearest time, because the replicas of a database must come from the same loss.
func (r *Record) commandsFor(volumes []Volume) (commands []string) {
	several := slices.DeleteFunc(slices.Clone(volumes), func(v Volume) bool { return len(volumesOfClaim(volumes, v.ClaimRef())) == 1 })
	slices.SortFunc(several, func(a, b Volume) int {
		return cmp.Or(strings.Compare(a.Claim.String(), b.Claim.String()), a.Created.Compare(b.Created), strings.Compare(a.Name, b.Name))
	})

	offered := map[string]bool{}
	for _, v := range several {
		if offered[v.Name] {
			continue
		}
		command := "radial recovery undelete " + r.Name
		for _, chosen := range lostWith(v, several) {
			command += " --volume " + chosen.Name
			offered[chosen.Name] = true
		}
		times := "created " + v.Created.UTC().Format(time.RFC3339)
		if !v.Marks.Lost.IsZero() {
			times += ", deleted " + v.Marks.Lost.UTC().Format(time.RFC3339)
		}
		commands = append(commands, "`"+command+"` ("+times+")")
	}
	return commands
}

// lostWith returns a volume, and for each other claim the volume whose loss is nearest to its own.
func lostWith(v Volume, volumes []Volume) []Volume {
	distance := func(other Volume) time.Duration { return other.Marks.Lost.Sub(v.Marks.Lost).Abs() }
	nearestFirst := func(a, b Volume) int { return cmp.Compare(distance(a), distance(b)) }

	chosen := []Volume{v}
	for _, other := range slices.SortedStableFunc(slices.Values(volumes), nearestFirst) {
		if len(volumesOfClaim(chosen, other.ClaimRef())) == 0 {
			chosen = append(chosen, other)
		}
	}
	return chosen
}

// WithoutOutdatedReplicas returns the volumes among which a run chooses without a request. If only replicas have several, as after they
// were rebuilt, those are their last ones.
func (r *Record) WithoutOutdatedReplicas(volumes []Volume, operation string) []Volume {
	volumes = slices.DeleteFunc(slices.Clone(volumes), func(v Volume) bool { return !v.Released && !v.IsHeldBy(operation) })
	own := r.VolumesOwnedBy("", volumes)
	if slices.ContainsFunc(own, func(v Volume) bool { return !r.IsReplica(v) && len(volumesOfClaim(own, v.ClaimRef())) > 1 }) {
		return volumes
	}

	ofOperators := slices.DeleteFunc(volumes, func(v Volume) bool { return r.ClaimOf(v).CustomResource == "" })
	return append(Choose(own, operation), ofOperators...)
}
