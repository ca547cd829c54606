package promises

import (
	"slices"

	"github.com/radial-project/radial/test/promises/oracle"
)

const deletedPath = systemPath + "/deletedResources"

// entryWith returns the name of the entry that has a volume, or an empty string.
func (r *run) entryWith(s *site, volume string) string {
	type entry struct {
		Name    string
		Volumes []struct{ Name string }
	}
	for _, e := range about[entry](r, s, deletedPath) {
		if slices.Contains(e.Volumes, struct{ Name string }{volume}) {
			return e.Name
		}
	}
	return ""
}

// checkRecovery checks that the volumes which a site has lost since a snapshot still exist, and that Radial offers them.
func (r *run) checkRecovery(s *site, before oracle.Snapshot) {
	for _, key := range oracle.LostVolumes(before, s.seen) {
		if s.remains.Of(key) == oracle.PlainDeployment {
			continue
		}
		volume := before.Objects[key].Volume
		if obstacle := r.poll(func() string {
			if kept, err := r.reader.KeepsVolume(r.t.Context(), volume); !kept {
				r.check(err)
				r.end(oracle.Violation{Promise: oracle.Recovery, Subject: key, Text: "has lost its volume for good"})
			}
			return when(r.entryWith(s, volume) == "", "has lost a volume that is not in the list")
		}); obstacle != "" {
			r.end(oracle.Violation{Promise: oracle.Recovery, Subject: key, Text: obstacle})
		}
	}
}

// planUndelete applies to an item whose removal deletes its volume and its password.
func planUndelete(p place) bool {
	return healthy(p) && !touched(p) && p.item.driver.recipe != "" && p.item.described() && p.site.approval == "None" && !p.site.retain &&
		!p.item.has("stateless", "keep", "retain", "hook") && !p.owner.design.detach && p.site.restless() == ""
}

// undelete removes an item by mistake, declares it again, and brings its data back. The argument names a program to kill meanwhile.
func (r *run) undelete(p place) {
	s, o, whole, before := p.site, p.owner, p.owner.design, p.site.seen
	name := p.Item + when(p.item.driver.name == "nested", "-inner")
	claim, login := "PersistentVolumeClaim/"+name+"-data", "Secret/"+name+"-login"
	o.design = whole.without(p.Item)
	r.release(o)
	o.design = whole
	r.release(o)
	volume := before.Objects[claim].Volume
	entry := r.entryWith(s, volume)
	if entry == "" { // The claim has stayed, or was not bound yet. Otherwise checkRecovery has ended the run.
		return
	}
	var answer printed
	user := s.user
	if o.way.manifests { // A tenant has no role in the group of a namespace's Recipes.
		user = Root
	}
	if command := func() { answer = r.radial(user, "recovery", "undelete", entry) }; p.Arg == "" {
		command()
	} else {
		r.killDuring(p, command) // Its answer may be lost, so only the cluster tells.
	}
	r.awaitConnections(o)
	displaced := s.seen
	s.seen = r.snapshot(s)
	switch now := s.seen.Objects; {
	case now[claim].Volume != volume, answer.code != 0 && p.Arg == "":
		r.end(oracle.Violation{Promise: oracle.Recovery, Subject: claim, Text: "does not get its volume back: " + answer.outcome().message})
	case now[login].Fields[oracle.PasswordField] != before.Objects[login].Fields[oracle.PasswordField]:
		r.end(oracle.Violation{Promise: oracle.Recovery, Subject: login, Text: "does not get the password of its data back"})
	}
	r.count("undeletions with the driver %s", p.item.driver.name)
	r.checkRecovery(s, displaced)
	r.release(o)
}
