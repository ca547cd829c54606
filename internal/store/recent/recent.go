// Package recent provides a map that remembers only its newest keys.
package recent

// Map holds a limited number of entries and forgets the one whose key was added first. It is not safe for concurrent
// use.
type Map[V any] struct {
	size    int
	keys    []string
	next    int
	entries map[string]V
}

// NewMap returns a Map of at most size entries.
func NewMap[V any](size int) *Map[V] { return &Map[V]{size: size, entries: map[string]V{}} }

// Put sets the value of a key.
func (m *Map[V]) Put(key string, v V) {
	switch _, known := m.entries[key]; {
	case known:
	case len(m.keys) < m.size:
		m.keys = append(m.keys, key)
	default:
		delete(m.entries, m.keys[m.next])
		m.keys[m.next], m.next = key, (m.next+1)%m.size
	}
	m.entries[key] = v
}

// Get returns the value of a key and whether the map has it.
func (m *Map[V]) Get(key string) (V, bool) {
	v, ok := m.entries[key]
	return v, ok
}

// Clear removes all entries and frees their memory.
func (m *Map[V]) Clear() { *m = *NewMap[V](m.size) }
