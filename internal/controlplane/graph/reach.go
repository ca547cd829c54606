package graph

import "slices"

// Reach tracks the members of a graph and all keys that can be reached from them, while edges and members change. The
// work for a change depends on the edges that it touches and on the keys outside the members that lead to them, but
// not on the number of members. The zero value is empty.
type Reach[T any] struct {
	vertices map[string]*Vertex[T]
	// suspects have lost an edge or their membership since the last call of Prune.
	suspects []*Vertex[T]
}

// Vertex is a key of a [Reach]. It need not name anything that exists.
type Vertex[T any] struct {
	Key string
	// Value belongs to the caller.
	Value  T
	member bool
	// targets and users are the ends of the outgoing and the incoming edges, with one entry for each edge.
	targets, users []*Vertex[T]
}

// Len returns the number of vertices.
func (r *Reach[T]) Len() int { return len(r.vertices) }

// Get returns the vertex with a key, or nil.
func (r *Reach[T]) Get(key string) *Vertex[T] { return r.vertices[key] }

// All yields the vertices in no particular order.
func (r *Reach[T]) All(yield func(*Vertex[T]) bool) {
	for _, v := range r.vertices {
		if !yield(v) {
			return
		}
	}
}

// Set replaces the membership and the edges of a key, and returns its vertex. It returns nil and does nothing for a
// key that is neither a member nor reached. The caller must look up the targets that have become reached, and set them.
func (r *Reach[T]) Set(key string, member bool, targets []string) (v *Vertex[T], reached []string) {
	if v = r.vertices[key]; v == nil && !member {
		return nil, nil
	} else if v == nil {
		v = r.add(key)
	}
	if v.member && !member {
		r.suspects = append(r.suspects, v)
	}
	v.member = member
	if slices.EqualFunc(v.targets, targets, func(t *Vertex[T], key string) bool { return t.Key == key }) {
		return v, nil
	}
	r.unlink(v)
	v.targets = make([]*Vertex[T], len(targets))
	for i, key := range targets {
		t := r.vertices[key]
		if t == nil {
			t, reached = r.add(key), append(reached, key)
		}
		v.targets[i], t.users = t, append(t.users, v)
	}
	return v, reached
}

func (r *Reach[T]) add(key string) *Vertex[T] {
	if r.vertices == nil {
		r.vertices = map[string]*Vertex[T]{}
	}
	v := &Vertex[T]{Key: key}
	r.vertices[key] = v
	return v
}

// unlink removes the outgoing edges of a vertex.
func (r *Reach[T]) unlink(v *Vertex[T]) {
	for _, t := range v.targets {
		if t.users = without(t.users, v); !t.member {
			r.suspects = append(r.suspects, t)
		}
	}
	v.targets = nil
}

// without removes one occurrence of an element that list has, and changes the order of the others.
func without[T comparable](list []T, element T) []T {
	last := len(list) - 1
	list[slices.Index(list, element)] = list[last]
	return slices.Delete(list, last, last+1)
}

// Prune removes and returns the vertices that no member reaches any longer.
func (r *Reach[T]) Prune() (removed []*Vertex[T]) {
	for len(r.suspects) > 0 {
		v := r.suspects[len(r.suspects)-1]
		if r.suspects = r.suspects[:len(r.suspects)-1]; r.vertices[v.Key] != v {
			continue
		}
		for _, lost := range v.unreached() {
			delete(r.vertices, lost.Key)
			r.unlink(lost)
			removed = append(removed, lost)
		}
	}
	r.suspects = nil
	return removed
}

// unreached searches backwards from v. It returns nil if it finds a member, and otherwise all vertices that it has
// visited, which may form cycles.
func (v *Vertex[T]) unreached() []*Vertex[T] {
	if v.member {
		return nil
	}
	visited, seen := []*Vertex[T]{v}, map[*Vertex[T]]bool{v: true}
	for i := 0; i < len(visited); i++ {
		for _, user := range visited[i].users {
			if user.member {
				return nil
			}
			if !seen[user] {
				seen[user], visited = true, append(visited, user)
			}
		}
	}
	return visited
}
