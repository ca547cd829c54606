package topology

import "slices"

// liveState is what the watches know about one object.
type liveState struct {
	// known is false if the objects of the scope are not available. Otherwise object is nil if it does not exist.
	known  bool
	object *object
	health health
	// version changes with the object and its events.
	version string
	warning string
}

// read records that the node depends on another key.
func (b builder) read(key string) { b.node.inputs = append(b.node.inputs, key) }

// use records that the node depends on the objects of a scope, and returns their watch. The kinds of owners are
// watched across the cluster where that is allowed, in order to find the objects that are not registered.
func (b builder) use(s scope, trusted bool) *watch {
	use := func(s scope) *watch {
		w := b.m.watchOf(s, trusted)
		if !slices.Contains(b.node.watches, w) {
			b.node.watches = append(b.node.watches, w)
		}
		return w
	}
	if s.isOwners() {
		if w := use(s.acrossCluster()); w.state != forbidden {
			return w
		}
	}
	return use(s)
}

// live returns the state of an object, with that of its pods.
func (b builder) live(s scope, key string, trusted bool) liveState {
	w := b.use(s, trusted)
	var pods *watch
	if s.namespace != "" && s.hasPods() {
		pods = b.use(s.pods(), trusted)
	}
	if s.namespace != "" && trusted {
		b.use(s.events(), true)
	}
	if w.state != synced {
		return liveState{health: unreadHealth(w), warning: w.warning()}
	}
	state := liveState{known: true, object: w.objects[key]}
	if state.object == nil && w.mayLack(s.namespace) {
		return liveState{health: unknown("It exceeds the limit of watched objects."), warning: overLimitWarning}
	}
	if state.object == nil {
		return state
	}
	state.health, state.version = state.object.health, state.object.version+"/"+b.m.events[key]
	if pods == nil {
		return state
	}
	state.warning = pods.warning()
	if failing := pods.failing[key]; len(failing) > 0 && pods.state == synced {
		pod := pods.objects[failing[0]]
		state.health, state.version = withFailingPod(state.health, pod), state.version+"/"+pod.version
	}
	return state
}
