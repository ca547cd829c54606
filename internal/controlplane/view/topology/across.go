package topology

// This file lets one watch across a cluster feed the watches of the same kind in its namespaces, which are its parts. Nodes
// depend on the parts either way, so they show the same, and the objects of all other namespaces are dropped as they arrive.

import "k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

// minParts is the number of namespaces from which a kind is watched across the cluster. For fewer, that would mostly read
// the objects of others. The kinds of owners are always watched so, in order to find the objects that are not registered.
const minParts = 10

// isRefused reports whether a watch across the cluster is forbidden or exceeds a limit. Each namespace then needs a watcher of its own.
func (w *watch) isRefused() bool { return w.state == forbidden || w.state == overLimit }

// feederOf returns the watch across the cluster that can feed the watch with the key s, or nil.
func (m *model) feederOf(s watchKey) *watch {
	if across := m.watches[s.acrossCluster()]; s.namespace != "" && across != nil && across.stop != nil && !across.isRefused() {
		return across
	}
	return nil
}

// partsOf returns the parts of a watch by namespace, whether it feeds them yet or not. It omits those that exceed a limit.
func (m *model) partsOf(across *watch) map[string]*watch {
	if !across.watchKey.across {
		return nil
	}
	parts := map[string]*watch{}
	for s, w := range m.watches {
		if s.namespace != "" && s.acrossCluster() == across.watchKey && w.isActive() {
			parts[s.namespace] = w
		}
	}
	return parts
}

// feed makes a watch wait for its objects from the one across the cluster.
func (m *model) feed(part, across *watch) {
	part.fed = true
	if m.markStarting(part); across.state == unreachable {
		m.setState(part, unreachable)
	}
	across.signalParts()
}

// signalParts tells a watch across the cluster to look for parts whose objects it has not listed yet. It does nothing for other watches.
func (w *watch) signalParts() {
	select {
	case w.newParts <- struct{}{}:
	default:
	}
}

// fillParts gives each part the objects that a list across the cluster has found in its namespace, and stops the part's own watcher.
func (m *model) fillParts(l *listing) {
	for namespace, part := range l.parts {
		if part.stop != nil {
			part.stop()
			part.stop, m.watchesChanged = nil, true
		}
		part.fed, part.filled = true, true
		incomplete := tenants{}
		if tenant := namespaceTenant(part.watchKey.cluster, namespace); l.incomplete.has(tenant) {
			incomplete.add(tenant)
		}
		m.setObjects(part, l.objects[part], incomplete)
		m.setState(part, synced)
	}
}

// releaseParts makes the parts that a watch feeds start watchers of their own with the next publication.
func (m *model) releaseParts(across *watch) {
	for _, part := range m.partsOf(across) {
		if part.fed {
			part.fed, part.filled, m.watchesChanged = false, false, true
			m.setObjects(part, nil, nil)
			m.setState(part, starting)
		}
	}
}

// place returns the watch that is to hold an object which w has read, or nil if none needs it, with its key and its summary.
// The key is empty if no watch can have the object. part is the part for the object's namespace, or nil. A watch across the
// cluster holds only the objects that ask to be registered.
func (w *watch) place(u *unstructured.Unstructured, part *watch) (holder *watch, key string, o *object) {
	s := w.watchKey
	if s.across {
		if s = s.in(u.GetNamespace()); part == nil && !s.isOwners() {
			return nil, "", nil
		}
	}
	key, o = s.keyOf(u.GetNamespace(), u.GetName()), summarize(s, u)
	if w.watchKey.across && o.registration == nil {
		return part, key, o
	}
	return w, key, o
}

// owner returns a workload or a Recipe as the watches have it, or nil.
func (m *model) owner(s watchKey, key string) *object {
	for _, w := range []*watch{m.watches[s.acrossCluster()], m.watches[s]} {
		if w != nil && w.objects[key] != nil {
			return w.objects[key]
		}
	}
	return nil
}
