package promises

import (
	"maps"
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
		if s.remains.Of(key) == oracle.PlainDeployment || s.expiring {
			continue
		}
		volume := before.Objects[key].Volume
		if obstacle := r.poll(func() string {
			if !r.keepsVolume(volume) {
				r.end(oracle.Violation{Promise: oracle.Recovery, Subject: key, Text: "has lost its volume for good"})
			}
			return when(r.entryWith(s, volume) == "", "has lost a volume that is not in the list")
		}); obstacle != "" {
			r.end(oracle.Violation{Promise: oracle.Recovery, Subject: key, Text: obstacle})
		}
		s.recoverable[volume] = key
	}
}

// planUndelete applies to an item whose removal deletes its volume and its password.
func planUndelete(p place) bool {
	return healthy(p) && !touched(p) && p.item.driver.hasData() && p.item.described() &&
		!p.item.has("stateless", "keep", "retain", "hook") && !p.owner.design.detach && p.site.restless() == ""
}

// undelete removes an item by mistake, declares it again, and brings its data back. The argument names a program to kill meanwhile.
func (r *run) undelete(p place) {
	s, before := p.site, p.site.seen
	r.approving = true

	retains := s.retain
	if retains { // The loss precedes the policy.
		s.retain = false
		r.configure(s)
	}
	r.removeAndRestore(p)
	if retains {
		s.retain = true
		r.configure(s)
	}

	user := s.user
	if p.owner.way.manifests { // A tenant has no role in the group of a namespace's Recipes.
		user = Root
	}
	r.bringBack(p, user, before)
}

// bringBack undeletes the volume and the password that an item had in a snapshot.
func (r *run) bringBack(p place, user string, before oracle.Snapshot) {
	s, o := p.site, p.owner
	claim, login := p.item.dataKeys()
	volume := before.Objects[claim].Volume
	entry := r.entryWith(s, volume)
	if entry == "" { // The claim has stayed, or was not bound yet. Otherwise checkRecovery has ended the run.
		return
	}
	var answer printed
	r.approvals = nil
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
	if s.approval != "None" {
		r.report(r.approvedPlans().CheckLosses(displaced, map[string]oracle.Action{claim: oracle.Replaced})...)
	}

	maps.DeleteFunc(s.recoverable, func(volume, key string) bool { return s.seen.Objects[key].Volume == volume })
	r.count("undeletions with the driver %s", p.item.driver.name)
	r.checkRecovery(s, displaced)
	r.release(o)
}
