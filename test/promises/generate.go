package promises

import (
	"math/rand/v2"
	"slices"
)

// Profile says what histories are made of.
type Profile struct {
	// Steps is the number of steps after the first items and settings.
	Steps int
	// Without names the verbs, ways in, drivers and arguments that histories leave out.
	Without []string
	// First has the steps with which every history begins, such as settings. Without does not apply to them.
	First History
	// Calm leaves out the rough verbs, the bundled databases, and registrations after a change by hand or a failure. Adding to those
	// does not change the history of a seed.
	Calm bool
	// Upgrade puts the step upgrade somewhere after the first items and settings.
	Upgrade bool
}

// generator draws the steps of one history.
type generator struct {
	*rand.Rand
	profile Profile
	model   *model
	history History
	// ways and drivers are the few that this history uses, so that its steps meet on the same items.
	ways, drivers []string
	verbs         []*verb
}

// Generate returns the history of a seed. Each history uses only some of the ways, drivers and verbs, which differ with the seed.
func Generate(seed uint64, p Profile) History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), profile: p, model: newModel("")}
	for _, d := range drivers {
		if p.Calm && d.bundled != "" {
			g.profile.Without = append(slices.Clone(g.profile.Without), d.name)
		}
	}

	for len(g.ways) == 0 || !g.combine() {
		g.ways, g.drivers = g.some(wayNames(), 2), g.some(driverNames(), 2)
	}
	for _, v := range verbs {
		if (p.Calm && v.rough) || v.alone || v.name == "upgrade" {
			continue
		}
		if (v.name == "edit" || v.name == "undelete" || g.IntN(4) > 0) && !slices.Contains(p.Without, v.name) {
			g.verbs = append(g.verbs, slices.Repeat([]*verb{v}, v.weight)...)
		}
	}
	g.begin()
	first := len(g.history)
	for end, tries := len(g.history)+p.Steps, 0; len(g.history) < end && tries < 100*p.Steps; tries++ {
		if v := g.nextVerb(); v.name != "cascade" || len(g.history) == end-1 { // It ends the history of its site.
			g.step(v)
		}
	}

	if p.Upgrade {
		at := first + g.IntN(len(g.history)-first+1)
		return slices.Insert(g.history, at, Step{Verb: "upgrade"})
	}
	return g.history
}

func pick[T any](g *generator, choices []T) T { return choices[g.IntN(len(choices))] }

// some returns up to n of the names that the profile allows.
func (g *generator) some(all []string, n int) []string {
	all = slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(g.profile.Without, name) })
	g.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(n, len(all))]
}

// combine reports whether the first way can carry all drivers.
func (g *generator) combine() bool {
	first := ways[slices.Index(wayNames(), g.ways[0])]
	return !slices.ContainsFunc(g.drivers, func(name string) bool { return !first.carries(driverNamed(name)) })
}

// try appends a step if it applies and the profile allows it.
func (g *generator) try(s Step) bool {
	v := verbNamed(s.Verb)
	p, exists := g.model.locate(v, s)
	if exists && g.profile.Calm && s.Verb == "register" && p.site.isTroubled() {
		return false
	}

	excluded := slices.Contains(g.profile.Without, s.Verb) || slices.Contains(g.profile.Without, s.Arg)
	if !exists || excluded && !slices.Contains(g.profile.First, s) || !v.plan(p) {
		return false
	}
	g.history = append(g.history, s)
	return true
}

// begin adds the first items, one of them under the same name in the other site, and then some settings.
func (g *generator) begin() {
	if g.IntN(2) == 0 {
		g.try(Step{Verb: "tenants"})
	} else if !g.profile.Calm && g.IntN(2) == 0 {
		g.try(Step{Verb: "teams"})
	}
	for _, s := range g.profile.First {
		g.try(s)
	}
	for i, d := range g.drivers {
		g.try(Step{Verb: "add", Site: "a", Owner: g.ways[0], Item: itemNames[i], Arg: d})
	}
	if g.IntN(3) == 0 {
		g.try(Step{Verb: "add", Site: "b", Owner: g.ways[0], Item: itemNames[0], Arg: g.drivers[0]})
	}
	for _, setting := range []struct {
		step    Step
		percent int
	}{
		{Step{Verb: "implicit", Site: "a", Owner: g.ways[0]}, 40},
		{Step{Verb: "approval", Site: "a", Arg: pick(g, []string{"Destructive", "Destructive", "All"})}, 40},
		{Step{Verb: "retention", Site: "a"}, 15},
		{Step{Verb: "mode", Site: "a", Arg: "repair"}, 20},
	} {
		if g.IntN(100) < setting.percent {
			g.try(setting.step)
		}
	}
}

// followers has what people tend to do next. The generator mostly takes one of them.
var followers = map[string][]string{
	"hand":   {"check", "check", "repair", "repair", "check-stack", "repair-stack", "edit", "again"},
	"remove": {"restore", "revert", "approve", "reject", "toggle", "edit"},
	"delete": {"revert", "approve", "reject"},
	"repair": {"edit"},
}

func (g *generator) nextVerb() *verb {
	last := g.history[len(g.history)-1]
	if last.Arg == "broken" && g.IntN(2) == 0 {
		return verbNamed("revert")
	}
	if next := followers[last.Verb]; len(next) > 0 && g.IntN(4) > 0 {
		return verbNamed(pick(g, next))
	}
	return pick(g, g.verbs)
}

// step tries a few places and arguments for a verb. It prefers those of the last step, so that the steps meet.
func (g *generator) step(v *verb) {
	last := g.history[len(g.history)-1]
	for range 30 {
		s := Step{Verb: v.name, Site: "a"}
		if len(g.model.sites["b"].used) > 0 && g.IntN(6) == 0 {
			s.Site = "b"
		}
		near := last.Owner != "" && g.IntN(3) > 0
		if near {
			s.Site = last.Site
		}
		if v.scope >= ofOwner {
			if s.Owner = pick(g, g.ways); near {
				s.Owner = last.Owner
			}
			s.Item = g.itemFor(v, s, when(near, last.Item))
		}
		switch {
		case v.name == "add" || v.name == "reuse" || v.name == "register" || v.name == "rollout":
			s.Arg = pick(g, g.drivers)
		case v.name == "move":
			s.Arg = pick(g, g.ways) + pick(g, []string{"", "2"})
		case len(v.args) > 0:
			s.Arg = pick(g, v.args)
		}
		if g.try(s) {
			return
		}
	}
}

// itemFor returns a new name for a step that adds an item, and for other steps one of the owner's items, if they need one.
func (g *generator) itemFor(v *verb, s Step, preferred string) string {
	site := g.model.sites[s.Site]
	d := site.owner(s.Owner).design
	switch {
	case v.name == "add" && len(d.items) < 3:
		return itemNames[min(len(site.used), len(itemNames)-1)]
	case v.scope != ofItem || len(d.items) == 0:
		return ""
	case d.index(preferred) >= 0:
		return preferred
	}
	return pick(g, d.items).name
}
