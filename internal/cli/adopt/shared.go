package adopt

import (
	"cmp"
	"slices"

	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/core/workload"
)

// This file says which addresses are a workload's own, as the server will once the namespace is adopted.

// group identifies the resource group of a workload or a Recipe.
type group struct{ environment, application string }

// holders returns the compared lists of the workloads. Those that the options leave out count too, because adopting a few workloads at
// a time must not make shared settings their own.
func (ns Namespace) holders(o Options) map[Object]*address.Holder {
	groups := map[Object]group{}
	for _, w := range ns.Workloads {
		if w.skipReason() == "" {
			a := newAdoption(ns, w, o)
			groups[a.Object] = group{a.environment(), a.Application}
		}
	}

	holders, members := map[Object]*address.Holder{}, map[group][]*address.Holder{}
	for _, w := range ns.Workloads {
		in, counts := groups[w.object()]
		if !counts {
			continue
		}

		h := &address.Holder{Technology: address.ServerTechnology(workload.KindNamed(w.Kind), &w.Template.Spec)}
		for c := range w.settings().Candidates(ns.read) {
			h.Add(c, ns.countedService(c, in, groups))
		}
		holders[w.object()], members[in] = h, append(members[in], h)
	}

	for _, all := range members {
		address.Compare(all)
	}
	return holders
}

// countedService returns the name of the Service that an address leads to, if that has a target in the namespace and in a group.
func (ns Namespace) countedService(c address.Candidate, in group, groups map[Object]group) string {
	d := ns.resolve(c.Host)
	if d.service == nil || d.home.Name != ns.Name || !c.Means(d.service) {
		return ""
	}

	counts := slices.ContainsFunc(d.backends, func(w Workload) bool { return groups[w.object()] == in })
	if r := d.recipe(); r != nil {
		environment := cmp.Or(r.Spec.Environment, ns.PinnedEnvironment, defaultEnvironment)
		counts = in == group{environment, cmp.Or(r.Spec.Application, ns.TeamApplication, ns.Name)}
	}
	if !counts {
		return ""
	}
	return d.target.Name
}
