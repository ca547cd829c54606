package promises

import (
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/test/promises/oracle"
)

// placements are the arguments of the verb place. Without a word, the pods get a new label.
//
//	wrong   selects nodes that do not exist, and undoes that rollout at once
//	late    undoes it after its first attempt has ended, while a controller may be trying again
var placements = []string{"", "wrong", "late"}

func planPlacement(p place) bool {
	return p.item.driver.bundled != "" && planUndelete(p) && !p.site.isTroubled()
}

// placeDatabases rolls out a placement for the recipe of an item, whose pods restart with their volumes and passwords.
func (r *run) placeDatabases(p place) {
	s, before := p.site, p.site.seen
	r.approving = true
	rollout := func(args ...string) printed {
		recipe := []string{"default", "-e", s.environment, "--resource-type", p.item.driver.bundled}
		return r.radial(s.governor(), slices.Concat([]string{"recipe", "rollout"}, args, recipe)...)
	}

	if p.Arg == "" {
		r.must(rollout("-p", fmt.Sprintf(`pod={"labels": {"step": "n%d"}}`, len(r.result.Steps))))
	} else {
		r.misplace(p, rollout)
	}

	r.judge(s, nil)
	r.checkUndone(p, before)
	r.count("placements of the driver %s%s", p.item.driver.name, when(p.Arg != "", " that were undone"))
}

// misplace strands a database with a rollout. The undo must succeed, and must not end before the servers are back.
func (r *run) misplace(p place, rollout func(args ...string) printed) {
	s := p.site
	start := []string{"--no-wait", "-p", `pod={"nodeSelector": {"pool": "none"}}`}
	started := rollout(start...)
	if plan := planName.FindStringSubmatch(started.err); plan != nil { // Without waiting, the command does not outlast an approval.
		r.decide(plan[1])
		started = rollout(start...)
	}
	r.must(started)

	r.eventually("the restart of a server", func() string { return when(len(busyServers(r.look(s))) == 0, "every server is ready") })
	if p.Arg == "late" {
		for _, op := range about[operation](r, s, operationsPath+"?live=true") {
			r.radial(Root, "operation", "cancel", op.Name) // It may have ended meanwhile.
		}
	}

	if undo := rollout("undo"); undo.code != 0 {
		r.end(oracle.Violation{Promise: oracle.WayOn, Text: "the undo of a wrong placement fails: " + undo.outcome().message})
	}
	for _, key := range busyServers(r.look(s)) {
		r.end(oracle.Violation{Promise: oracle.Truth, Subject: key, Text: "is not ready although its placement is reported as undone"})
	}
}

func busyServers(s oracle.Snapshot) []string {
	return slices.DeleteFunc(s.Busy(), func(key string) bool { return !strings.HasPrefix(key, "StatefulSet/") })
}
