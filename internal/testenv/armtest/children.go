package armtest

import (
	"net/http"
	"slices"
	"strings"
)

// childrenOf returns the stored children in one collection of a resource, in the order of their creation.
func (s *Server) childrenOf(p path, collection string) []*resource {
	var children []*resource
	for _, r := range s.resources {
		if strings.EqualFold(r.parent, p.id) && r.is(p.resourceType+"/"+collection) {
			children = append(children, r)
		}
	}
	slices.SortFunc(children, func(a, b *resource) int { return a.number - b.number })
	return children
}

// view returns what a GET of a resource returns: its body, with its children and with what it shows of its parent.
func (s *Server) view(r *resource) object {
	t, body := s.typeOf(r.path), clone(r.body)
	for collection := range t.Children {
		items := []any{}
		for _, child := range s.childrenOf(r.path, collection) {
			items = append(items, s.view(child))
		}
		set(body, "properties."+collection, items)
	}
	if parent := s.find(r.parent); parent != nil {
		for _, member := range t.FromParent {
			set(body, member, s.view(parent)[member])
		}
	}
	return body
}

// itemsOf returns the named items of a list in the properties, and whether the body has the list.
func itemsOf(body object, collection string) (items []object, listed bool) {
	list, listed := at(body, "properties."+collection).([]any)
	for _, v := range list {
		if item, ok := v.(object); ok && textAt(item, "name") != "" {
			items = append(items, item)
		}
	}
	return items, listed
}

// omitted returns the children that a PUT of their parent deletes.
func (s *Server) omitted(p path, body object, apiVersion string) []*resource {
	var children []*resource
	for collection, keptSince := range s.typeOf(p).Children {
		items, listed := itemsOf(body, collection)
		if !listed && keptSince != "" && apiVersion >= keptSince {
			continue
		}
		children = append(children, slices.DeleteFunc(s.childrenOf(p, collection), func(child *resource) bool {
			return slices.ContainsFunc(items, func(item object) bool { return strings.EqualFold(textAt(item, "name"), child.name) })
		})...)
	}
	return children
}

// checkOmitted refuses a PUT that would delete a child that is in use.
func (s *Server) checkOmitted(q request, _ *resource, body object) reply {
	if q.method != http.MethodPut {
		return reply{}
	}
	for _, child := range s.omitted(q.path, body, q.query.Get("api-version")) {
		if refusal := s.checkUnused(child); refusal.refuses() {
			return refusal
		}
	}
	return reply{}
}

// writeChildren makes the children of a resource those that the body of its PUT lists.
func (s *Server) writeChildren(r *resource, apiVersion string, by author) {
	for _, child := range s.omitted(r.path, r.written, apiVersion) {
		s.remove(child.id)
	}
	for collection := range s.typeOf(r.path).Children {
		items, _ := itemsOf(r.written, collection)
		for _, item := range items {
			s.store(parsePath(r.id+"/"+collection+"/"+textAt(item, "name")), clone(item), by)
		}
	}
}

// changeParent gives the parent of a child a new etag if it lists the child.
func (s *Server) changeParent(child path) {
	if parent := s.resources[strings.ToLower(child.parent)]; parent != nil && child.isChild() && len(s.typeOf(parent.path).Children) > 0 {
		parent.body["etag"] = newETag()
	}
}

// Tag sets one tag of a resource and changes nothing else, as if a person had done it. An empty value removes the tag.
// It reports false if the resource has no tags of its own.
func (s *Server) Tag(id, name, value string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.find(id)
	if t := s.typeOf(r.path); !t.tracks(r.path) && t.Tags != KeepsOnlyTags {
		return false
	}
	tags, _ := r.body["tags"].(object)
	tags = clone(tags)
	if tags[name] = value; value == "" {
		delete(tags, name)
	}
	r.body["tags"], r.written["tags"] = tags, tags
	return true
}
