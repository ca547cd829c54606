package promises

import (
	"maps"
	"net/http"
	"slices"

	"github.com/radial-project/radial/test/promises/oracle"
)

// undoneEdits are the arguments of the verb undo. Without one, an item is removed. With the name of a program, that is also killed during
// the edit and during its undoing. With stateless, only the volume is removed.
var undoneEdits = []string{"", "server", "controller", "stateless"}

func planUndo(p place) bool {
	return planUndelete(p) && !p.site.retain && (p.Arg != "stateless" || slices.Contains(p.item.driver.options, p.Arg))
}

// undo checks the rule for data: after an edit and its undoing, an item has its volume and its password, and so have its workloads.
func (r *run) undo(p place) {
	s, o := p.site, p.owner
	before, whole := s.seen, o.design
	edited := whole.without(p.Item)
	if p.Arg == "stateless" {
		edited = whole
		edited.items = slices.Clone(whole.items)
		it := &edited.items[slices.IndexFunc(whole.items, func(it item) bool { return it.name == p.Item })]
		it.options = append(slices.Clone(it.options), p.Arg)
	}

	r.keepData(s, true)
	for _, o.design = range []design{edited, whole} {
		if p.Arg == "server" || p.Arg == "controller" {
			r.killDuring(p, func() { r.release(o) })
		} else {
			r.release(o)
		}
	}
	r.keepData(s, false) // The other verbs expect an item that returns to start empty.

	switch claim, login := p.item.dataKeys(); {
	case before.Objects[claim].Volume == "": // The claim was not bound yet.
	case s.seen.Objects[claim].Volume != before.Objects[claim].Volume:
		r.end(oracle.Violation{Promise: oracle.Recovery, Subject: claim, Text: "does not get its volume back when the edit is undone"})
	case s.seen.Objects[login].Fields[oracle.PasswordField] != before.Objects[login].Fields[oracle.PasswordField]:
		r.end(oracle.Violation{Promise: oracle.Recovery, Subject: login, Text: "does not get its password back when the edit is undone"})
	}
	maps.DeleteFunc(s.recoverable, func(volume, key string) bool { return s.seen.Objects[key].Volume == volume })
	r.count("undone edits with the driver %s", p.item.driver.name)
}

func (r *run) keepData(s *site, on bool) {
	r.approving = true
	r.mustWrite(http.MethodPatch, s.environment, object{"properties": object{"recovery": object{"keepData": on}}})
}
