package resourcetype

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// locations returns the location that a manifest names, or "global". Locations do not affect routing: every
// type is served everywhere. When a client registers a location, its types are validated, but only its name and
// address are stored.

func locations(m *manifest.Manifest) []string {
	if len(m.Location) == 0 {
		return []string{globalLocation}
	}
	return slices.Sorted(maps.Keys(m.Location))
}

const globalLocation = "global"

// findLocation looks up a location case-insensitively and returns its stored name.
func findLocation(m *manifest.Manifest, name string) (string, bool) {
	for _, known := range append(locations(m), globalLocation) {
		if strings.EqualFold(known, name) {
			return known, true
		}
	}
	return "", false
}

func locationResource(m *manifest.Manifest, name string) wire.Resource {
	types := map[string]any{}
	for name, t := range m.Types {
		versions := map[string]any{}
		for v := range t.APIVersions {
			versions[v] = map[string]any{}
		}
		types[name] = map[string]any{"apiVersions": versions}
	}
	properties := map[string]any{"resourceTypes": types}
	if address := m.Location[name]; address != "" {
		properties["address"] = address
	}
	return registeredResource("resourceProviders/locations", providerID(m.Namespace, "locations", name), name, properties)
}

func (s *API) listLocations(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := s.find(r.Vars["namespace"])
	if err != nil {
		return err
	}
	var out []wire.Resource
	for _, name := range locations(m) {
		out = append(out, locationResource(m, name))
	}
	return armhttp.WriteList(w, out)
}

func (s *API) getLocation(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := s.find(r.Vars["namespace"])
	if err != nil {
		return err
	}
	name, ok := findLocation(m, r.Vars["location"])
	if !ok {
		return notRegistered("location", r.Vars["location"], "; available locations: "+strings.Join(locations(m), ", "))
	}
	return armhttp.WriteJSON(w, http.StatusOK, locationResource(m, name))
}

func (s *API) putLocation(w http.ResponseWriter, r *armhttp.Request) error {
	body, err := armhttp.ReadPutAtPath(w, r, s.Types)
	if err != nil {
		return err
	}
	m, err := s.find(r.Vars["namespace"])
	if err != nil {
		return err
	}
	types, _ := body.Properties["resourceTypes"].(map[string]any)
	for name, v := range types {
		found, t, err := findType(m, name)
		if err != nil {
			return err
		}
		listed, _ := v.(map[string]any)
		versions, _ := listed["apiVersions"].(map[string]any)
		for version := range versions {
			if _, _, err := findVersion(m, found, t, version); err != nil {
				return err
			}
		}
	}
	if _, known := findLocation(m, r.Vars["location"]); !known {
		address, _ := body.Properties["address"].(string)
		_, err := s.editManifest(r, func(m *manifest.Manifest) error {
			if m.Location == nil {
				m.Location = map[string]string{}
			}
			m.Location[r.Vars["location"]] = address
			return nil
		})
		if err != nil {
			return err
		}
	}
	return s.getLocation(w, r)
}

func (s *API) deleteLocation(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := s.find(r.Vars["namespace"])
	if err != nil {
		return armhttp.WriteDeleteResult(w, false, nil)
	}
	name, ok := findLocation(m, r.Vars["location"])
	switch {
	case !ok:
		return armhttp.WriteDeleteResult(w, false, nil)
	case len(m.Location) == 0 || !slices.Contains(locations(m), name):
		return core.Errorf(core.CodeConflict, "location %q serves all types and cannot be deleted: delete the types instead", name)
	}
	_, err = s.Manifests.edit(r.Context(), m.Namespace, false, func(_ *revision, m *manifest.Manifest) (*manifest.Manifest, error) {
		if m != nil {
			delete(m.Location, name)
		}
		return m, nil
	})
	return armhttp.WriteDeleteResult(w, true, err)
}
