package server

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/manifest"
)

func (s *registrationAPI) listSummaries(w http.ResponseWriter, _ *armhttp.Request) error {
	var out []wire.Provider
	for _, m := range s.types.Manifests() {
		out = append(out, summarise(m))
	}
	// Namespaces of nothing but other names are answered when asked for, but not
	// listed: a client that lists the resources of every type would see each twice.
	slices.SortFunc(out, func(a, b wire.Provider) int { return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	return writeList(w, out)
}

func (s *registrationAPI) getSummary(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := s.find(r.Vars["namespace"])
	if err == nil {
		return armhttp.WriteJSON(w, http.StatusOK, summarise(m))
	}
	if a := s.aliasSummary(r.Vars["namespace"]); a != nil {
		return armhttp.WriteJSON(w, http.StatusOK, a)
	}
	return err
}

func summarise(m *manifest.Manifest) wire.Provider {
	out := wire.Provider{Name: m.Namespace, Locations: map[string]map[string]any{}, ResourceTypes: map[string]wire.ResourceType{}}
	for _, name := range locations(m) {
		out.Locations[name] = map[string]any{}
	}
	for name, t := range m.Types {
		versions := map[string]wire.APIVersion{}
		for v, a := range t.APIVersions {
			versions[v] = wire.APIVersion{Schema: a.Schema}
		}
		out.ResourceTypes[name] = wire.ResourceType{
			APIVersions: versions, DefaultAPIVersion: t.Default(), Capabilities: t.Capabilities, Description: t.Description,
			IconHash: iconHash(t),
		}
	}
	return out
}

// aliasSummary is the summary of a namespace that holds only other names of
// types: the clients of an older release ask by it. nil when there is none.
func (s *registrationAPI) aliasSummary(namespace string) *wire.Provider {
	var out *wire.Provider
	for alias, canonical := range s.types.Aliases() {
		ns, name, _ := strings.Cut(alias, "/")
		if !strings.EqualFold(ns, namespace) {
			continue
		}
		own, short, _ := strings.Cut(canonical, "/")
		m, ok := s.types.Manifest(own)
		if !ok || m.Types[short] == nil {
			continue
		}
		if out == nil {
			out = &wire.Provider{Name: ns, Locations: map[string]map[string]any{"global": {}}, ResourceTypes: map[string]wire.ResourceType{}}
		}
		out.ResourceTypes[name] = summarise(m).ResourceTypes[short]
	}
	return out
}

// iconHash names an icon by its content; "" for none.
func iconHash(t *manifest.Type) string {
	if t.Icon == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(t.Icon))
	return hex.EncodeToString(sum[:])
}

// getIcon answers a type's icon under the hash that the type names: what a
// client has kept under a hash is right for ever. The document came from
// whoever registered the type, so that a browser that is sent here runs none
// of its scripts and loads nothing for it.
func (s *registrationAPI) getIcon(w http.ResponseWriter, r *armhttp.Request) error {
	m, name, t, err := s.findType(r)
	if err != nil {
		return err
	}
	hash := iconHash(t)
	if hash == "" || !strings.EqualFold(hash, r.Vars["hash"]) {
		return notRegistered("icon", r.Vars["hash"], " for "+m.Namespace+"/"+name)
	}
	h := w.Header()
	h.Set("Content-Type", "image/svg+xml")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; sandbox")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "private, max-age=31536000, immutable")
	h.Set("ETag", `"`+hash+`"`)
	_, _ = w.Write([]byte(t.Icon)) // a client that went away is no fault of ours
	return nil
}
