package server

import (
	"cmp"
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/manifest"
)

// readPut returns the body of a PUT and checks that it matches the resource in the path.
func readPut(w http.ResponseWriter, r *armhttp.Request, types *manifest.Registry) (wire.Put, error) {
	put, err := armhttp.ReadPut(w, r)
	if err != nil {
		return put, err
	}
	return put, checkIdentity(w, r, armhttp.Identity{ID: put.ID, Name: put.Name, Type: put.Type}, types)
}

// readProperties is [readPut] for registrations, whose properties have a fixed shape.
func readProperties[P any](w http.ResponseWriter, r *armhttp.Request, types *manifest.Registry) (P, error) {
	body, err := armhttp.ReadEnvelope[struct {
		armhttp.Identity
		Properties P `json:"properties"`
	}](w, r)
	if err == nil {
		err = checkIdentity(w, r, body.Identity, types)
	}
	return body.Properties, err
}

// checkIdentity warns about a body that identifies a different resource than the path. Either may use a type alias.
func checkIdentity(w http.ResponseWriter, r *armhttp.Request, identity armhttp.Identity, types *manifest.Registry) error {
	if identity == (armhttp.Identity{}) {
		return nil
	}
	id, err := r.ID()
	if err != nil {
		return err
	}
	identity.Check(w, id, func(a, b string) bool {
		canonicalA, _ := types.Canonical(a)
		canonicalB, _ := types.Canonical(b)
		return strings.EqualFold(cmp.Or(canonicalA, a), cmp.Or(canonicalB, b))
	})
	return nil
}

// writeList writes an unpaginated list, encoding one item at a time.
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
