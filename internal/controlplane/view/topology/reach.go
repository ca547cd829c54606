package topology

import "slices"

// reach tracks the members of a graph and all keys that can be reached from them, while edges and members change. The
// work for a change depends on the edges that it touches and on the keys outside the members that lead to them, but
// not on the number of members. The zero value is empty.
type reach struct {
	vertices map[string]*vertex
	// suspects have lost an edge or their membership since the last call of prune.
	suspects []*vertex
}

// vertex is a key of a [reach]. It need not name anything that exists.
type vertex struct {
	key string
	// node belongs to the caller.
	node   *node
	member bool
	// targets and users are the ends of the outgoing and the incoming edges, with one entry for each edge.
	targets, users []*vertex
}

// set replaces the membership and the edges of a key, and returns its vertex. It returns nil and does nothing for a
// key that is neither a member nor reached. The caller must look up the targets that have become reached, and set them.
func (r *reach) set(key string, member bool, targets []string) (v *vertex, reached []string) {
	if v = r.vertices[key]; v == nil && !member {
		return nil, nil
	} else if v == nil {
		v = r.add(key)
	}
	if v.member && !member {
		r.suspects = append(r.suspects, v)
	}
	v.member = member
	if slices.EqualFunc(v.targets, targets, func(t *vertex, key string) bool { return t.key == key }) {
		return v, nil
	}
	r.unlink(v)
	v.targets = make([]*vertex, len(targets))
	for i, key := range targets {
		t := r.vertices[key]
		if t == nil {
			t, reached = r.add(key), append(reached, key)
		}
		v.targets[i], t.users = t, append(t.users, v)
	}
	return v, reached
}

func (r *reach) add(key string) *vertex {
	if r.vertices == nil {
		r.vertices = map[string]*vertex{}
	}
	v := &vertex{key: key}
	r.vertices[key] = v
	return v
}

// unlink removes the outgoing edges of a vertex.
func (r *reach) unlink(v *vertex) {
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

// prune removes and returns the vertices that no member reaches any longer.
func (r *reach) prune() (removed []*vertex) {
	for len(r.suspects) > 0 {
		v := r.suspects[len(r.suspects)-1]
		if r.suspects = r.suspects[:len(r.suspects)-1]; r.vertices[v.key] != v {
			continue
		}
		for _, lost := range v.unreached() {
			delete(r.vertices, lost.key)
			r.unlink(lost)
			removed = append(removed, lost)
		}
	}
	r.suspects = nil
	return removed
}

// unreached searches backwards from v. It returns nil if it finds a member, and otherwise all vertices that it has
// visited, which may form cycles.
func (v *vertex) unreached() []*vertex {
	if v.member {
		return nil
	}
	visited, seen := []*vertex{v}, map[*vertex]bool{v: true}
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
