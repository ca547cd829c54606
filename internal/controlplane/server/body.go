package server

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// bodyMembers may appear at the top of a resource's body. The second line has
// those of Azure Resource Manager's envelope, which are ignored.
var bodyMembers = []string{
	"properties", "tags", "location", "id", "name", "type", "systemData", "owner", "implicitParents", "replaces",
	"apiVersion", "etag", "extendedLocation", "identity", "kind", "managedBy", "plan", "sku", "zones",
}

// readInto reads the body of a registration, after checking its top-level members.
func (s *Server) readInto(w http.ResponseWriter, r *armhttp.Request, body any) error {
	raw, err := armhttp.ReadBody(w, r, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	if err := s.checkBody(r, raw); err != nil {
		return err
	}
	return armhttp.Decode(raw, body)
}

// checkBody checks the top-level members of a PUT.
func (s *Server) checkBody(r *armhttp.Request, raw []byte) error {
	var members map[string]json.RawMessage
	if err := armhttp.Decode(raw, &members); err != nil {
		return err
	}
	return checkMembers(r, members, s.sameType)
}

// checkMembers refuses a body that has an unknown member or names another
// resource than the request's path. The members may be decoded or raw JSON.
func checkMembers[V any](r *armhttp.Request, members map[string]V, sameType func(a, b string) bool) error {
	naming := map[string]V{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		switch strings.ToLower(name) {
		case "id", "name", "type":
			naming[name] = members[name]
		}
		if !slices.ContainsFunc(bodyMembers, func(known string) bool { return strings.EqualFold(known, name) }) {
			return unknownMember(name)
		}
	}
	if len(naming) == 0 {
		return nil
	}
	raw, err := json.Marshal(naming)
	if err != nil {
		return err
	}
	var identity armhttp.Identity
	if err := armhttp.Decode(raw, &identity); err != nil {
		return err
	}
	id, err := r.ID()
	if err != nil {
		return err
	}
	return identity.Check(id, sameType)
}

func unknownMember(name string) error {
	advice := `a resource's own values go inside "properties"`
	if near := core.Nearest(name, bodyMembers); len(near) > 0 {
		advice = "did you mean " + near[0] + "?"
	}
	return core.Errorf(core.CodeInvalidContent, "the request's body has the unknown member %.80q: %s", name, advice)
}

// sameType reports whether two names, of which either may be an alias, are of one type.
func (s *Server) sameType(a, b string) bool {
	canonicalA, _ := s.types.Canonical(a)
	canonicalB, _ := s.types.Canonical(b)
	return strings.EqualFold(cmp.Or(canonicalA, a), cmp.Or(canonicalB, b))
}

// writeList answers a list without pages, encoding one item at a time.
func writeList[T any](w http.ResponseWriter, items []T) error { return writePage(w, items, "") }

// writePage is [writeList] for one page of a list.
func writePage[T any](w http.ResponseWriter, items []T, nextLink string) error {
	return armhttp.WritePage(w, nextLink, func(yield func(any) error) error {
		for _, item := range items {
			if err := yield(item); err != nil {
				return err
			}
		}
		return nil
	})
}
