package render

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// This file keeps each generated value in the place where it has ended up. The key of a call is only a first guess at its value,
// because a change of the chart or of its values can move calls. If the guess would move a value, the chart is rendered with new values
// alone, which shows where each call leads. Each call then gets the stored value of that place.

// maxRounds limits the renderings of an assignment. Each can settle one more link of a chain such as key, authority and certificate.
const maxRounds = 6

// rendering is the result of executing a chart's templates once.
type rendering struct {
	objects, hooks []wire.Manifest
	// unread is as in [wire.Response].
	unread []string
	// used holds the result of each call of a random function, with its places in this rendering.
	used map[string]wire.Generated
	// calls holds the description of each call of a random function, by the call's key.
	calls map[string]string
	// present holds the decoded objects, and then those that the chart has looked up.
	present []map[string]any
}

// executeFunc renders a chart with the results that some of its calls are to have. It returns those that were used even with an error.
type executeFunc func(known map[string]wire.Generated, seed []byte) (rendering, error)

// renderInPlace returns a rendering in which the stored values of a release are in their places.
func renderInPlace(rel wire.Release, execute executeFunc) (rendering, error) {
	seed := seedBeside(rel.Seed, rel.Generated)
	guess, err := execute(rel.Generated, seed)
	if err != nil || !movesValues(guess.used, rel.Generated) {
		return guess, err
	}
	a := assignment{
		stored: maps.Clone(rel.Generated), namespace: rel.Namespace, results: map[string]wire.Generated{}, taken: map[string]bool{},
	}
	for range maxRounds {
		next, err := execute(a.results, seed)
		if err != nil {
			break // The chart refuses other values than it has, and its preview shows what the guess changes.
		}
		if !a.extend(next) {
			return next, nil
		}
	}
	return guess, nil
}

// seedBeside derives a new seed from seed and the stored values. The stored values may have been generated from the same seed, and must not
// be generated a second time.
func seedBeside(seed []byte, stored map[string]wire.Generated) []byte {
	if len(stored) == 0 {
		return seed
	}
	h := sha256.New()
	h.Write(seed)
	for _, key := range slices.Sorted(maps.Keys(stored)) {
		h.Write(stored[key].Value)
	}
	return h.Sum(nil)
}

// movesValues reports whether a stored value has other places than before, or another value has taken one of them.
func movesValues(used, stored map[string]wire.Generated) bool {
	for key, call := range used {
		was, known := stored[key]
		switch {
		case known && len(was.Places) == 0 && isOtherCall(call, was):
			return true
		case len(call.Places) == 0, known && slices.Equal(call.Places, was.Places):
			continue
		case known && len(was.Places) > 0:
			return true
		}
		for _, other := range stored {
			if suits(call, other) && slices.ContainsFunc(call.Places, func(p string) bool { return slices.Contains(other.Places, p) }) {
				return true
			}
		}
	}
	return false
}

// suits reports whether a call could have returned a stored value. One from 0.3.0 has no kind, and counts if it is a plain text.
func suits(call, stored wire.Generated) bool {
	if stored.Kind != "" {
		return call.Kind == stored.Kind
	}
	var text string
	return slices.Contains(slices.Collect(maps.Values(textKinds)), call.Kind) && json.Unmarshal(stored.Value, &text) == nil &&
		!strings.Contains(text, "\n") && !strings.Contains(text, "$2a$")
}

// isOtherCall reports whether a stored value comes from another action of a file that has not changed since.
func isOtherCall(call, stored wire.Generated) bool {
	file, _, _ := strings.Cut(call.Site, ":")
	return call.Site != stored.Site && strings.HasPrefix(stored.Site, file+":")
}

// assignment gives stored values to the calls of a chart.
type assignment struct {
	stored    map[string]wire.Generated
	namespace string
	// results holds the value of each call that has been decided, and taken the stored values among them.
	results map[string]wire.Generated
	taken   map[string]bool
}

// extend decides the new calls of a rendering, and reports whether any of them must return another value than it has.
func (a *assignment) extend(r rendering) (changed bool) {
	if len(r.used) == 0 {
		return false
	}
	a.inferKinds(r)
	held := a.held(r)
	present := slices.AppendSeq(slices.Clone(held), maps.Values(r.used))
	give := func(key string, g wire.Generated) {
		a.results[key], a.taken[string(g.Value)], changed = g, true, true
	}
	var open []string
	for _, key := range slices.Sorted(maps.Keys(r.used)) {
		if _, decided := a.results[key]; decided {
			continue
		}
		if g, found := a.inPlaceOf(key, r.used[key], present); found {
			give(key, g)
		} else if g, found := a.fromSiteOf(key, r.used); found {
			give(key, g)
		} else {
			open = append(open, key)
		}
	}
	// A call in a new place retains its value if nothing else has it, because its Secret may only have been renamed.
	for _, key := range open {
		call := r.used[key]
		was, known := a.stored[key]
		isHeld := slices.ContainsFunc(held, func(g wire.Generated) bool {
			vacant := func(p string) bool { return slices.Contains(was.Places, p) && !slices.Contains(g.Places, p) }
			return string(g.Value) == string(was.Value) && !slices.ContainsFunc(call.Places, vacant)
		})
		if known && !a.taken[string(was.Value)] && (len(call.Places) == 0 || !isHeld && !isOtherCall(call, was)) {
			give(key, was)
		} else {
			a.results[key] = call
		}
	}
	return changed
}

// inferKinds gives a value from 0.3.0 the kind of a call whose key differs from its own in nothing but the position.
func (a *assignment) inferKinds(r rendering) {
	kinds := map[string]string{}
	for key, call := range r.used {
		kinds[r.calls[key]] = call.Kind
	}
	for description, kind := range kinds {
		for position := 1; ; position++ {
			key := keyOf(description, position)
			g, stored := a.stored[key]
			if !stored {
				break
			}
			g.Kind = cmp.Or(g.Kind, kind)
			a.stored[key] = g
		}
	}
}

// fromSiteOf returns the stored value of a call whose key has changed, if no place of that value is known because it is short or
// the chart disguises it. The call must be the only one of its action, and its file must not have changed.
func (a *assignment) fromSiteOf(key string, calls map[string]wire.Generated) (_ wire.Generated, found bool) {
	ofSite := func(all map[string]wire.Generated) []wire.Generated {
		return slices.DeleteFunc(slices.Collect(maps.Values(all)), func(g wire.Generated) bool {
			return g.Site != calls[key].Site || g.Kind != calls[key].Kind
		})
	}
	stored := ofSite(a.stored)
	if len(stored) != 1 || len(stored[0].Places) > 0 || len(ofSite(calls)) != 1 {
		return wire.Generated{}, false
	}
	return stored[0], true
}

// held returns the stored values that no call has been given and that the chart has found by a lookup, with their present places.
func (a *assignment) held(r rendering) (held []wire.Generated) {
	texts := map[string][]string{}
	for key, g := range a.stored {
		if !a.taken[string(g.Value)] {
			texts[key] = g.Texts()
		}
	}
	rendered := wire.Locate(r.present[:len(r.objects)+len(r.hooks)], a.namespace, texts)
	for key, places := range wire.Locate(r.present, a.namespace, texts) {
		if len(places) > 0 {
			held = append(held, wire.Generated{Value: a.stored[key].Value, Kind: a.stored[key].Kind, Places: rendered[key]})
		}
	}
	return held
}

// holders maps each place to the generated values that are in it. It lists at most two different values for a place.
func holders(all []wire.Generated) map[string][]string {
	values := map[string][]string{}
	for _, g := range all {
		for _, p := range g.Places {
			if len(values[p]) < 2 && !slices.Contains(values[p], string(g.Value)) {
				values[p] = append(values[p], string(g.Value))
			}
		}
	}
	return values
}

// inPlaceOf returns the stored value that has had most of a call's places. A place that has had or has several values of the call's kind
// proves nothing.
func (a *assignment) inPlaceOf(key string, call wire.Generated, present []wire.Generated) (best wire.Generated, found bool) {
	var candidates []wire.Generated
	for _, storedKey := range slices.Sorted(maps.Keys(a.stored)) {
		if g := a.stored[storedKey]; storedKey == key || suits(call, g) {
			candidates = append(candidates, g)
		}
	}
	before := holders(candidates)
	now := holders(slices.DeleteFunc(slices.Clone(present), func(g wire.Generated) bool { return !suits(call, g) }))
	most := 0
	for _, g := range candidates {
		shared := 0
		for _, p := range call.Places {
			if len(now[p]) == 1 && len(before[p]) == 1 && before[p][0] == string(g.Value) {
				shared++
			}
		}
		if shared > most {
			best, most = g, shared
		}
	}
	return best, most > 0
}
