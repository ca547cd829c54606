package promises

import (
	"strings"

	"github.com/radial-project/radial/test/promises/oracle"
)

// recipeName returns the name of an item's Recipe after some renames. Its resource and its objects keep the item's name.
func recipeName(item string, renames int) string { return item + strings.Repeat("-next", renames) }

// objectName returns the present name of an item's Recipe or workload.
func (o *owner) objectName(it item) string { return recipeName(it.name, o.site.renames[it.name]) }

func planContinue(p place) bool {
	return p.owner.way.manifests && p.item.driver.hasData() && !p.site.isTroubled() && (p.Arg != "back" || p.site.renames[p.Item] > 0)
}

// continueRecipe renames a Recipe with spec.continues, or takes the last rename back. Nothing else may change.
func (r *run) continueRecipe(p place) {
	s, o := p.site, p.owner
	before, former := s.seen, o.objectName(p.item)
	if p.Arg == "back" {
		s.renames[p.Item]--
	} else {
		s.renames[p.Item]++
	}

	r.approving = true
	r.declare(s, o.manifests()...)
	r.kubectl(s, "delete", "recipes", former, "--wait=false")
	r.awaitRemoval(s, "recipes", former)
	r.release(o)
	r.report(oracle.Unchanged(oracle.Data, before, s.seen, "the rename of a Recipe")...)
}
