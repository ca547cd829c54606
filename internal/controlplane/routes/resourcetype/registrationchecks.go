package resourcetype

import (
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/change/cascade"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// withPreconditions checks the preconditions of a change to a registration before it calls h. Registrations
// have no ETags, so only "*" can match.
func (s *API) withPreconditions(h armhttp.Handler) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		switch p := r.Preconditions(); {
		case p.IfMatch != "" && p.IfMatch != "*":
			return core.Errorf(core.CodePrecondition, "registrations have no ETag for If-Match to match: omit the header or send *")
		case p.IfMatch == "*" && r.Method != http.MethodDelete && !s.isRegistered(r):
			return core.Errorf(core.CodePrecondition, "%s does not exist, but the request requires an existing resource (If-Match: *)", r.URL.Path)
		case p.IfNoneMatch == "*" && s.isRegistered(r):
			return core.Errorf(core.CodePrecondition, "%s already exists, but the request requires a new resource (If-None-Match: *)", r.URL.Path)
		}
		return h(w, r)
	}
}

// isRegistered reports whether the provider, location, type or API version that a request names exists.
func (s *API) isRegistered(r *armhttp.Request) bool {
	m, found := s.Types.Manifest(r.Vars["namespace"])
	if found && r.Vars["location"] != "" {
		_, found = findLocation(m, r.Vars["location"])
	} else if found {
		_, found = findIn(m, targetOf(r))
	}
	return found
}

// targetOf returns the provider, type or API version that a request names.
func targetOf(r *armhttp.Request) cascade.Target {
	return cascade.Target{Namespace: r.Vars["namespace"], Type: r.Vars["type"], Version: r.Vars["version"]}
}

// findIn returns t as the manifest spells it, or false if the manifest is nil or does not contain t.
func findIn(m *manifest.Manifest, t cascade.Target) (cascade.Target, bool) {
	if m == nil {
		return t, false
	}
	if t.Type == "" {
		return cascade.Target{Namespace: m.Namespace}, true
	}
	name, typ, err := findType(m, t.Type)
	if err == nil && t.Version != "" {
		t.Version, _, err = findVersion(m, name, typ, t.Version)
	}
	return cascade.Target{Namespace: m.Namespace, Type: name, Version: t.Version}, err == nil
}

// unregister deletes a provider, a type or an API version. With cascade=true it also deletes their resources.
func (s *API) unregister(w http.ResponseWriter, r *armhttp.Request) error {
	t := targetOf(r)
	if cascade.Requested(r) {
		m, err := s.Manifests.storedManifest(r.Context(), t.Namespace)
		if err != nil {
			return err
		}
		if stored, ok := findIn(m, t); ok {
			return s.Cascades.Start(w, r, stored)
		}
	}
	found, err := s.Manifests.remove(r.Context(), t, wantsForce(r))
	if err == nil && !found && s.isBuiltin(t) {
		return core.Errorf(core.CodeConflict, "%s is built in and cannot be deleted", t).WithTarget(t.Namespace)
	}
	return armhttp.WriteDeleteResult(w, found, err)
}

// isBuiltin reports whether t is or contains a built-in type or an alias of one.
func (s *API) isBuiltin(t cascade.Target) bool {
	if t.Type == "" {
		return s.aliasSummary(t.Namespace) != nil || slices.ContainsFunc(s.Types.Types(), func(name string) bool {
			namespace, _, _ := strings.Cut(name, "/")
			return strings.EqualFold(namespace, t.Namespace) && s.Types.Builtin(name)
		})
	}
	name, _ := s.Types.Canonical(t.Namespace + "/" + t.Type)
	if t.Version != "" {
		if _, err := s.Types.Lookup(name, t.Version); err != nil {
			return false
		}
	}
	return s.Types.Builtin(name)
}
