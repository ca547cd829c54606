package armhttp

import (
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Handler serves a request. A returned error is written as the error response.
type Handler func(w http.ResponseWriter, r *Request) error

// Routes maps paths to endpoints of type E. A pattern is a path without the prefix. Literal segments are
// case-insensitive, which net/http's patterns do not support. {name} matches one segment, and a trailing
// {name...} matches one or more. The first matching pattern wins, so add specific patterns before general ones.
type Routes[E any] struct {
	routes []route[E]
}

type route[E any] struct {
	pattern  string
	segments []string
	methods  map[string]E
}

// Handle adds a route. The keys of methods are HTTP methods, such as "GET".
func (rs *Routes[E]) Handle(pattern string, methods map[string]E) {
	rt := route[E]{pattern: pattern, methods: methods}
	if pattern = strings.Trim(pattern, "/"); pattern != "" { // The empty pattern matches the prefix itself.
		rt.segments = strings.Split(pattern, "/")
	}
	rs.routes = append(rs.routes, rt)
}

// List returns every route as "METHOD pattern", sorted.
func (rs *Routes[E]) List() []string {
	var all []string
	for _, rt := range rs.routes {
		for method := range rt.methods {
			all = append(all, method+" "+rt.pattern)
		}
	}
	slices.Sort(all)
	return all
}

// Find returns the endpoint for r and sets r.Vars and r.Pattern. It returns NotFound if no route matches the
// path, and MethodNotAllowed with the allowed methods if the route does not support the method.
func (rs *Routes[E]) Find(r *Request) (E, []string, error) {
	var zero E
	for _, rt := range rs.routes {
		vars, ok := rt.match(r.Segments)
		if !ok {
			continue
		}
		h, ok := rt.methods[r.Method]
		if !ok && r.Method == http.MethodHead {
			h, ok = rt.methods[http.MethodGet]
		}
		if !ok {
			allowed := make([]string, 0, len(rt.methods))
			for _, m := range []string{"GET", "PUT", "PATCH", "POST", "DELETE"} {
				if _, ok := rt.methods[m]; ok {
					allowed = append(allowed, m)
				}
			}
			return zero, allowed, core.Errorf(core.CodeMethodNotAllowed, "The request method '%s' is invalid. It may be one of %s.",
				r.Method, strings.Join(allowed, ", "))
		}
		r.Vars, r.Pattern = vars, rt.pattern
		return h, nil, nil
	}
	return zero, nil, core.Errorf(core.CodeNotFound, "The request '%s %s' is invalid.", r.Method, r.URL.Path)
}

// match returns the route's variables if it matches the segments. It compares literal segments first, so that a
// mismatch does not allocate.
func (rt route[E]) match(segments []string) (map[string]string, bool) {
	if len(segments) < len(rt.segments) || len(segments) > len(rt.segments) && !strings.HasSuffix(rt.pattern, "...}") {
		return nil, false
	}
	for i, want := range rt.segments {
		if want[0] != '{' && !strings.EqualFold(want, segments[i]) {
			return nil, false
		}
	}
	vars := map[string]string{}
	for i, want := range rt.segments {
		if rest, ok := strings.CutSuffix(want, "...}"); ok {
			vars[rest[1:]] = strings.Join(segments[i:], "/")
		} else if want[0] == '{' {
			vars[want[1:len(want)-1]] = segments[i]
		}
	}
	return vars, true
}
