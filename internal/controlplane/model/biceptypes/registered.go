package biceptypes

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// Lookup returns at least the schemas of a namespace, whose case does not matter, and all for the empty namespace.
type Lookup func(namespace string) (manifest.Schemas, error)

func withBuiltin(m *manifest.Manifest) Lookup {
	return func(namespace string) (manifest.Schemas, error) {
		all, err := manifest.BuiltinSchemas(namespace)
		if err == nil {
			maps.Copy(all, manifest.SchemasOf(m))
		}
		return all, err
	}
}

// fromManifest returns an extension with only the types of a manifest, under the name that Radius' tools give it.
func fromManifest(m *manifest.Manifest) *typeindex.Extension {
	name := "radius" + strings.ToLower(strings.ReplaceAll(m.Namespace, ".", ""))
	return typeindex.New(name, "0.0.1", &source{lookup: func(string) (manifest.Schemas, error) { return manifest.SchemasOf(m), nil }})
}

// Radius returns the extension "radius". It caches what it looks up, so each compilation needs its own.
func Radius(lookup Lookup) *typeindex.Extension {
	e := typeindex.New("Radius", "latest", &source{lookup: lookup})
	e.Registered = true
	return e
}

// source is the [typeindex.Source] for registered types. It looks up each namespace once.
type source struct {
	lookup     Lookup
	namespaces sync.Map // func() (manifest.Schemas, error) by lowercase namespace
}

func (s *source) schemas(namespace string) (manifest.Schemas, error) {
	read, _ := s.namespaces.LoadOrStore(strings.ToLower(namespace), sync.OnceValues(func() (manifest.Schemas, error) {
		return s.lookup(namespace)
	}))
	return read.(func() (manifest.Schemas, error))()
}

// Resource implements [typeindex.Source].
func (s *source) Resource(name string) (*types.ResourceType, error) {
	namespace, _, _ := strings.Cut(name, "/")
	if strings.Count(namespace, ".") != 1 || isNative(name) {
		return nil, nil
	}
	all, err := s.schemas(namespace)
	for known, schema := range all {
		if strings.EqualFold(known, name) {
			openAPI, err := json.Marshal((&manifest.APIVersion{Schema: schema}).OpenAPI("#"))
			if err != nil {
				return nil, err
			}
			return typeindex.FromSchema(known, openAPI)
		}
	}
	return nil, err
}

// Names implements [typeindex.Source].
func (s *source) Names() []string {
	all, _ := s.schemas("") // Resource reports the failures of the lookup.
	return slices.DeleteFunc(slices.Collect(maps.Keys(all)), isNative)
}

// isNative reports whether templates declare a type without an extension, as they do for deployments.
func isNative(name string) bool {
	return strings.HasPrefix(strings.ToLower(name), "microsoft.resources/")
}
