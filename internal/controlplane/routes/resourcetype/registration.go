// Package resourcetype registers resource types. It stores their manifests, serves them, and keeps the registry of each process current.
package resourcetype

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/cascade"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// API serves resource providers and their types, API versions and locations. Writes return 200 with
// provisioningState Succeeded, which ARM pollers treat as complete.
type API struct {
	Types     *manifest.Registry
	Manifests *Manifests
	Cascades  *cascade.Service
	// described belongs to the OpenAPI document that was built last.
	described atomic.Pointer[describedTypes]
}

func registeredResource(kind, id, name string, properties map[string]any) wire.Resource {
	properties["provisioningState"] = string(core.StateSucceeded)
	return wire.Resource{ID: id, Name: name, Type: "System.Resources/" + kind, Properties: properties}
}

// Providers.

func providerResource(m *manifest.Manifest) wire.Resource {
	properties := map[string]any{}
	if m.Description != "" {
		properties["description"] = m.Description
	}
	r := registeredResource("resourceProviders", providerID(m.Namespace), m.Namespace, properties)
	r.Location, r.Tags = "global", map[string]string{} // Some clients do not expect null.
	return r
}

func (s *API) listProviders(w http.ResponseWriter, _ *armhttp.Request) error {
	var out []wire.Resource
	for _, m := range s.Types.Manifests() {
		out = append(out, providerResource(m))
	}
	return armhttp.WriteList(w, out)
}

func (s *API) getProvider(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := s.find(r.Vars["namespace"])
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, providerResource(m))
}

func (s *API) putProvider(w http.ResponseWriter, r *armhttp.Request) error {
	body, err := armhttp.ReadPutAtPath(w, r, s.Types)
	if err != nil {
		return err
	}
	_, err = s.editProvider(r, r.Vars["namespace"], func(_ *revision, m *manifest.Manifest) error {
		if d, ok := body.Properties["description"].(string); ok {
			m.Description = d
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.getProvider(w, r)
}

// editProvider changes the manifest of a namespace, which it creates if necessary.
func (s *API) editProvider(r *armhttp.Request, namespace string, change func(*revision, *manifest.Manifest) error) ([]string, error) {
	if m, ok := s.Types.Manifest(namespace); ok {
		namespace = m.Namespace
	}
	return s.Manifests.edit(r.Context(), namespace, wantsForce(r), func(e *revision, m *manifest.Manifest) (*manifest.Manifest, error) {
		if m == nil {
			m = emptyManifest(namespace)
		}
		return m, change(e, m)
	})
}

func emptyManifest(namespace string) *manifest.Manifest {
	return &manifest.Manifest{Namespace: namespace, Types: map[string]*manifest.Type{}}
}

// registered is the answer to a write of a registration.
type registered struct {
	wire.Resource
	Warnings []string `json:"warnings,omitempty"`
}

// wantsForce reports whether a request has force=true, which replaces a schema or a default version whatever that does to resources.
func wantsForce(r *armhttp.Request) bool { return strings.EqualFold(r.Query("force"), "true") }

// Whole manifests. These routes are Radial's addition to the Radius API.

func (s *API) getManifest(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := s.find(r.Vars["namespace"])
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, m)
}

// readManifest returns the manifest in the body of a request.
func readManifest(w http.ResponseWriter, r *armhttp.Request) (*manifest.Manifest, error) {
	body, err := armhttp.ReadLarge(w, r, manifest.MaxSize, armhttp.MediaJSON, armhttp.MediaYAML)
	if err != nil {
		return nil, err
	}
	m, err := manifest.Parse(body)
	if err == nil && !strings.EqualFold(m.Namespace, r.Vars["namespace"]) {
		return nil, core.Errorf(core.CodeInvalidContent, "the manifest declares namespace %s, but was sent to %s", m.Namespace,
			r.Vars["namespace"]).
			WithTarget("namespace")
	}
	return m, err
}

// patchManifest registers the types of a manifest and preserves the namespace's other types and API versions.
func (s *API) patchManifest(w http.ResponseWriter, r *armhttp.Request) error {
	added, err := readManifest(w, r)
	if err != nil {
		return err
	}
	warnings, err := s.editProvider(r, added.Namespace, func(e *revision, m *manifest.Manifest) error {
		kept, err := e.keepDefaults(r.Context(), m, added)
		if err == nil {
			m.Merge(kept)
		}
		return err
	})
	if err != nil {
		return err
	}
	m, err := s.find(added.Namespace)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, registered{providerResource(m), warnings})
}

func (s *API) putManifest(w http.ResponseWriter, r *armhttp.Request) error {
	next, err := readManifest(w, r)
	if err != nil {
		return err
	}
	replace := func(e *revision, stored *manifest.Manifest) (*manifest.Manifest, error) {
		kept, err := e.keepDefaults(r.Context(), stored, next)
		if err != nil {
			return nil, err
		}
		return e.keepUsedVersions(r.Context(), stored, kept)
	}
	warnings, err := s.Manifests.edit(r.Context(), next.Namespace, wantsForce(r), replace)
	if err != nil {
		return err
	}
	m, err := s.find(next.Namespace)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, struct {
		wire.Provider
		Warnings []string `json:"warnings,omitempty"`
	}{s.summarise(m), warnings})
}

// Types.

func typeResource(m *manifest.Manifest, name string, t *manifest.Type) wire.Resource {
	properties := map[string]any{"capabilities": append([]string{}, t.Capabilities...), "defaultApiVersion": t.Default()}
	if t.Description != "" {
		properties["description"] = t.Description
	}
	if hash := iconHash(t); hash != "" {
		properties["iconHash"] = hash
	}
	return registeredResource("resourceProviders/resourceTypes", providerID(m.Namespace, "resourceTypes", name), name, properties)
}

// findType returns the type that a request names and the manifest that contains it.
func (s *API) findType(r *armhttp.Request) (m *manifest.Manifest, name string, t *manifest.Type, err error) {
	if m, err = s.find(r.Vars["namespace"]); err != nil {
		return nil, "", nil, err
	}
	name, t, err = findType(m, r.Vars["type"])
	return m, name, t, err
}

func (s *API) listTypes(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := s.find(r.Vars["namespace"])
	if err != nil {
		return err
	}
	var out []wire.Resource
	for _, name := range slices.Sorted(maps.Keys(m.Types)) {
		out = append(out, typeResource(m, name, m.Types[name]))
	}
	return armhttp.WriteList(w, out)
}

func (s *API) getType(w http.ResponseWriter, r *armhttp.Request) error { return s.writeType(w, r, nil) }

func (s *API) writeType(w http.ResponseWriter, r *armhttp.Request, warnings []string) error {
	m, name, t, err := s.findType(r)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, registered{typeResource(m, name, t), warnings})
}

// editManifest changes the manifest of the namespace that a request names.
func (s *API) editManifest(r *armhttp.Request, change func(m *manifest.Manifest) error) (warnings []string, _ error) {
	ctx := r.Context()
	return s.Manifests.edit(ctx, r.Vars["namespace"], wantsForce(r), func(e *revision, m *manifest.Manifest) (*manifest.Manifest, error) {
		if m == nil {
			// A built-in namespace has no stored manifest until a custom type is added to it.
			builtin, err := s.find(r.Vars["namespace"])
			if err != nil {
				return nil, notRegistered("resource provider", r.Vars["namespace"], ": register it before its types")
			}
			m = emptyManifest(builtin.Namespace)
		}
		if err := change(m); err != nil {
			return nil, err
		}
		return e.keepDefaults(ctx, m, m)
	})
}

func (s *API) putType(w http.ResponseWriter, r *armhttp.Request) error {
	p, err := readProperties[struct {
		Capabilities      []string `json:"capabilities"`
		DefaultAPIVersion string   `json:"defaultApiVersion"`
		Description       string   `json:"description"`
		Icon              string   `json:"icon"`
	}](w, r, s.Types)
	if err != nil {
		return err
	}
	warnings, err := s.editManifest(r, func(m *manifest.Manifest) error {
		_, t, err := findType(m, r.Vars["type"])
		if err != nil {
			t = &manifest.Type{APIVersions: map[string]*manifest.APIVersion{}}
			m.Types[r.Vars["type"]] = t
		}
		t.Capabilities, t.DefaultAPIVersion, t.Description, t.Icon = p.Capabilities, p.DefaultAPIVersion, p.Description, p.Icon
		// Clients register a type before its versions, so the default version starts without a schema.
		if d := p.DefaultAPIVersion; d != "" && t.APIVersions[d] == nil {
			t.APIVersions[d] = &manifest.APIVersion{}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.writeType(w, r, warnings)
}

// API versions.

func versionResource(m *manifest.Manifest, typeName, version string, a *manifest.APIVersion) wire.Resource {
	properties := map[string]any{}
	if len(a.Schema) > 0 {
		properties["schema"] = a.Schema
	}
	if len(a.Capabilities) > 0 {
		properties["capabilities"] = a.Capabilities
	}
	return registeredResource("resourceProviders/resourceTypes/apiVersions",
		providerID(m.Namespace, "resourceTypes", typeName, "apiVersions", version), version, properties)
}

func (s *API) listVersions(w http.ResponseWriter, r *armhttp.Request) error {
	m, name, t, err := s.findType(r)
	if err != nil {
		return err
	}
	var out []wire.Resource
	for _, v := range slices.Sorted(maps.Keys(t.APIVersions)) {
		out = append(out, versionResource(m, name, v, t.APIVersions[v]))
	}
	return armhttp.WriteList(w, out)
}

func (s *API) getVersion(w http.ResponseWriter, r *armhttp.Request) error {
	return s.writeVersion(w, r, nil)
}

func (s *API) writeVersion(w http.ResponseWriter, r *armhttp.Request, warnings []string) error {
	m, name, t, err := s.findType(r)
	if err != nil {
		return err
	}
	version, a, err := findVersion(m, name, t, r.Vars["version"])
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, registered{versionResource(m, name, version, a), warnings})
}

func (s *API) putVersion(w http.ResponseWriter, r *armhttp.Request) error {
	p, err := readProperties[struct {
		Schema       json.RawMessage `json:"schema"`
		Capabilities []string        `json:"capabilities"`
	}](w, r, s.Types)
	if err != nil {
		return err
	}
	if string(p.Schema) == "null" {
		p.Schema = nil
	}
	warnings, err := s.editManifest(r, func(m *manifest.Manifest) error {
		_, t, err := findType(m, r.Vars["type"])
		if err != nil {
			return err
		}
		version, _, err := findVersion(m, r.Vars["type"], t, r.Vars["version"])
		if err != nil {
			version = r.Vars["version"]
		}
		t.APIVersions[version] = &manifest.APIVersion{Schema: p.Schema, Capabilities: p.Capabilities}
		return nil
	})
	if err != nil {
		return err
	}
	return s.writeVersion(w, r, warnings)
}

// providerID returns the ID of a resource provider or of one of its children.
func providerID(namespace string, below ...string) string {
	provider := []string{armhttp.LocalPlane.String(), "providers/System.Resources/resourceProviders", namespace}
	return strings.Join(append(provider, below...), "/")
}

func notRegistered(what, name, where string) error {
	return core.Errorf(core.CodeNotFound, "%s %q is not registered%s", what, name, where).WithTarget(name)
}

// find returns the merged manifest of a namespace: built-in and registered types.
func (s *API) find(namespace string) (*manifest.Manifest, error) {
	if m, ok := s.Types.Manifest(namespace); ok {
		return m, nil
	}
	return nil, notRegistered("resource provider", namespace, "")
}

func findType(m *manifest.Manifest, name string) (string, *manifest.Type, error) {
	if t := m.Types[name]; t != nil {
		return name, t, nil
	}
	for n, t := range m.Types {
		if strings.EqualFold(n, name) {
			return n, t, nil
		}
	}
	return "", nil, notRegistered("resource type", fmt.Sprintf("%s/%s", m.Namespace, name), "")
}

func findVersion(m *manifest.Manifest, typeName string, t *manifest.Type, version string) (string, *manifest.APIVersion, error) {
	for v, a := range t.APIVersions {
		if strings.EqualFold(v, version) {
			return v, a, nil
		}
	}
	return "", nil, notRegistered("API version", version, fmt.Sprintf(" for %s/%s", m.Namespace, typeName))
}

// readProperties is [armhttp.ReadPutAtPath] for registrations, whose properties have a fixed shape.
func readProperties[P any](w http.ResponseWriter, r *armhttp.Request, types *manifest.Registry) (P, error) {
	body, err := armhttp.ReadEnvelope[struct {
		armhttp.Identity
		Properties P `json:"properties"`
	}](w, r)
	if err == nil {
		err = armhttp.CheckIdentity(w, r, body.Identity, types)
	}
	return body.Properties, err
}
