package promises

import (
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/radial-project/radial/test/promises/oracle"
)

// startLimit ends the wait for the start of a request, which may have nothing to do.
const startLimit = 20 * time.Second

// begin sends an owner's design, and returns once it has an operation or a plan. The returned function waits for the end of its command.
func (r *run) begin(o *owner) (wait func()) {
	s := o.site
	earlier := r.operations(s)
	o.noteRequest()
	r.record("# Nobody waits for the next request.")

	sender := r.Suite.newRun()
	sender.model = r.model
	sender.hasty, sender.once = true, true

	// Only a command outlasts its request. It gets a copy of the owner, which the next request changes.
	isCommand := o.way.preview != nil
	if isCommand {
		o = new(*o)
		o.sent = maps.Clone(o.sent)
	}

	ended := make(chan Result, 1)
	send := func() { ended <- sender.guard(func() { o.way.send(sender, o) }) }
	if isCommand {
		go send()
	} else {
		send()
	}

	for start := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		over := len(ended) > 0 && (!o.way.controlled || time.Since(start) > startLimit)
		started := slices.ContainsFunc(r.operations(s), func(op operation) bool { return !slices.Contains(earlier, op) })
		if over || started || len(r.waitingPlans(s)) > 0 {
			break
		}
	}

	return func() { r.include(<-ended) }
}

// include adds the result of a request that nobody has waited for.
func (r *run) include(other Result) {
	r.record("# The request that nobody waited for was:\n%s", other.Transcript)
	r.check(other.Err)

	for _, failure := range other.Failures {
		r.result.Failures = append(r.result.Failures, r.place.Verb+failure)
	}
	if other.Failed() {
		panic(ended{})
	}
}

// planInterruption plans the edit or the removal with which a step of the verb overlap or cancel ends.
func planInterruption(p place) bool {
	switch {
	case !healthy(p) || !p.item.described():
		return false
	case p.Arg == "remove":
		return planRemove(p)
	case p.Arg == "revert":
		return true
	case p.Arg == "other":
		other := p.owner.neighbor()
		return other != nil && planEdit(p) && planEdit(place{owner: other, item: other.design.items[0]})
	}
	return planEdit(p)
}

// neighbor returns another owner in the same site whose last request has succeeded, or nil.
func (o *owner) neighbor() *owner {
	for _, other := range o.site.sortedOwners() {
		if other != o && healthy(place{owner: other}) {
			return other
		}
	}
	return nil
}

// overlap sends an edit, and a second request while the first one runs or waits for approval. The second is another edit, the item's
// removal, the return to the last design, or an edit by another owner.
func (r *run) overlap(p place) {
	o, other := p.owner, p.owner.neighbor()
	last := o.design
	if p.Arg != "other" {
		p.item.version += 2
		o.design = o.applied.with(p.item)
	}

	wait := r.begin(o)
	if len(about[operation](r, p.site, operationsPath+"?live=true")) > 0 {
		r.count("requests that began during an operation")
	}

	o.design = last
	r.overlapping, r.approving = true, true
	if p.Arg != "other" {
		r.release(o)
		wait()
		return
	}

	r.attempt(other)
	wait()
	r.overlapping = true
	r.release(o)
	r.release(other)
}

// cancel sends an edit or a removal, cancels its operations, and then sends it again.
func (r *run) cancel(p place) {
	o := p.owner
	wait := r.begin(o)
	for _, op := range about[operation](r, p.site, operationsPath+"?live=true") {
		switch status, text := r.request(o.operator(), http.MethodPost, operationsPath+"/"+op.Name+"/cancel", nil); status {
		case http.StatusAccepted:
			r.count("operations that were canceled")
		case http.StatusConflict: // It has ended.
		default:
			r.end(oracle.Violation{Promise: oracle.WayOn, Text: "an operation cannot be canceled: " + text})
		}
	}
	wait()

	o.state = failed
	o.retries++
	r.judge(p.site, nil)

	r.overlapping = true // What has ended in time can still cause a refresh.
	r.release(o)
}
