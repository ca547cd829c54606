package discovery

import (
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/entrypoint"
	"github.com/radial-project/radial/internal/core"
)

// These sentences say why findings may be incomplete.
const (
	stillReading   = "Radial is still reading its settings."
	unreadWorkload = "Radial cannot read it from its cluster. It keeps trying."
	overLimit      = "The server has reached its limit for finding edges, so it has not examined all of its addresses."
	unreadTargets  = "Radial has not read all Services and workloads to which its addresses may lead."
)

// Findings say where the addresses of one workload lead, for every viewer. They are immutable. Nil findings are those of a workload
// that has not been read yet.
type Findings struct {
	addresses []finding
	// gap says what could not be examined of the workload and its own namespace.
	gap string
	// unsure has, for each namespace that was asked for a name, the resources there to which edges may be missing.
	unsure [][]*core.ID
	// entryPoints is the only field that a resource without an adopted workload can have.
	entryPoints []arm.EntryPoint
}

// finding says where one address leads.
type finding struct {
	place   string
	targets []*core.ID
	// private is true if the route passes an alias in a third namespace, which a viewer must not learn of.
	private bool
	// external is the host outside the cluster that the address leads to, and fallback the one that it would lead to if the other
	// namespaces had no Services.
	external, fallback endpoint
}

type endpoint struct {
	host string
	port int
}

func (f *Findings) equal(other *Findings) bool {
	return f.gap == other.gap && slices.EqualFunc(f.unsure, other.unsure, slices.Equal) &&
		slices.EqualFunc(f.entryPoints, other.entryPoints, entrypoint.Equal) &&
		slices.EqualFunc(f.addresses, other.addresses, func(a, b finding) bool {
			return a.place == b.place && a.private == b.private && a.external == b.external && a.fallback == b.fallback &&
				slices.Equal(a.targets, b.targets)
		})
}

// Viewer says which resources somebody may know of.
type Viewer struct {
	// SeesAll is true for a viewer who may know of every namespace. Sees is then not called. ReadsAll is true if the viewer may
	// also know to which external hosts the Services of other namespaces lead.
	SeesAll, ReadsAll bool
	Sees              func(core.ID) bool
}

func (v Viewer) sees(id *core.ID) bool { return v.SeesAll || v.Sees(*id) }

// Sight is what one viewer sees of [Findings].
type Sight struct {
	// Edges has one edge for each target, and ExternalHosts each host once. The latter lack the field From.
	Edges         []arm.TopologyEdge
	ExternalHosts []arm.ExternalHost
	// Incomplete says why both may lack entries.
	Incomplete string
}

// For returns what a viewer sees. The caller must also check whether the viewer may inspect the workload before it shows the hosts.
func (f *Findings) For(v Viewer) Sight {
	if f == nil {
		return Sight{Incomplete: stillReading}
	}

	s := Sight{Incomplete: f.gap}
	if s.Incomplete == "" && slices.ContainsFunc(f.unsure, func(ids []*core.ID) bool { return slices.ContainsFunc(ids, v.sees) }) {
		s.Incomplete = unreadTargets
	}

	linked, listed := map[*core.ID]bool{}, map[endpoint]bool{{}: true}
	for _, a := range f.addresses {
		external := a.fallback
		if v.ReadsAll {
			external = a.external
		}

		for _, target := range a.targets {
			if (a.private && !v.SeesAll) || !v.sees(target) {
				continue
			}
			external = endpoint{}
			if !linked[target] {
				linked[target] = true
				s.Edges = append(s.Edges, arm.TopologyEdge{To: target.String(), Kind: arm.EdgeFound, FoundIn: a.place})
			}
		}

		if !listed[external] {
			listed[external] = true
			s.ExternalHosts = append(s.ExternalHosts, arm.ExternalHost{Host: external.host, Port: external.port, FoundIn: a.place})
		}
	}
	return s
}
