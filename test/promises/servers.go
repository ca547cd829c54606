package promises

import (
	"strconv"

	"github.com/radial-project/radial/test/promises/oracle"
)

// planServerLoss applies to a bundled database that nothing repairs by itself. With the argument remove, its owner then drops it.
func planServerLoss(p place) bool {
	if !planUndelete(p) || p.item.driver.bundled == "" || p.site.drift == "repair" {
		return false
	}
	return p.Arg != "remove" || planRemove(p)
}

// serverOf returns the StatefulSet of an item as kubectl names it.
func (r *run) serverOf(p place) string {
	return "statefulset/" + r.serverName(p.item.driver, p.owner.resourceID(p.item))
}

// stopServer scales a database to zero and back, as a team does at night.
func (r *run) stopServer(p place) {
	s, server := p.site, r.serverOf(p)
	before := s.seen
	r.kubectl(s, "scale", server, "--replicas=0")
	r.checkVolumesRemain(p, before, "is scaled to zero")

	r.kubectl(s, "scale", server, "--replicas="+strconv.Itoa(use{item: p.item}.shards()))
	s.seen = r.snapshot(s)
	r.checkUndone(p, before)
}

// deleteServer deletes the StatefulSet of a database. Then a repair brings the database back, or its removal takes the volumes too.
func (r *run) deleteServer(p place) {
	s, before := p.site, p.site.seen
	r.kubectl(s, "delete", r.serverOf(p), "--cascade=foreground")
	r.checkVolumesRemain(p, before, "is deleted")

	r.approving = true
	if p.Arg == "remove" {
		r.release(p.owner)
		return
	}
	r.repairDrift(p)
	r.checkUndone(p, before)
}

func (r *run) checkVolumesRemain(p place, before oracle.Snapshot, what string) {
	p.site.seen = r.snapshot(p.site)
	for _, key := range oracle.LostVolumes(before, p.site.seen) {
		r.end(oracle.Violation{Promise: oracle.Data, Subject: key, Text: "is lost when its StatefulSet " + what})
	}
	r.count("databases whose StatefulSet %s", what)
}
