// Package biceptypes chooses the types of the Bicep extensions that need no configuration: "radius", "kubernetes"
// and "az".
package biceptypes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

// Builtin returns the extension "radius" or "kubernetes" with the types in this program, and nil for other names.
func Builtin(name string) (*typeindex.Extension, error) {
	switch name {
	case "kubernetes":
		return builtinKubernetes(), nil
	case "radius":
		return builtinRadius(), nil
	}
	return nil, nil
}

// WithSchemas is like [Builtin], but "radius" has the types whose schemas a function like [Lookup] returns.
func WithSchemas(name string, lookup func(namespace string) (map[string]json.RawMessage, error)) (*typeindex.Extension, error) {
	if name != "radius" {
		return Builtin(name)
	}
	return Radius(func(namespace string) (manifest.Schemas, error) { return lookup(namespace) }), nil
}

// WithRegistry returns a function like [Builtin] for which "radius" has the current types of a registry.
func WithRegistry(registry *manifest.Registry) func(name string) (*typeindex.Extension, error) {
	return func(name string) (*typeindex.Extension, error) {
		return WithSchemas(name, func(string) (map[string]json.RawMessage, error) {
			return manifest.SchemasOf(registry.Manifests()...), nil
		})
	}
}

// Open reads the types of an extension from an index, the folder of one, an archive or a manifest. For "radius", a
// manifest adds to the built-in types.
func Open(name, file string) (e *typeindex.Extension, err error) {
	if IsManifest(file) {
		e, err = openManifest(name, file)
	} else if e, err = openIndex(file); name == "kubernetes" {
		e = typeindex.Kubernetes(e)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the types in %s: %w", file, err)
	}
	return e, nil
}

func openIndex(file string) (*typeindex.Extension, error) {
	if info, err := os.Stat(file); err != nil {
		return nil, err
	} else if info.IsDir() {
		file = filepath.Join(file, "index.json")
	}
	if strings.EqualFold(filepath.Ext(file), ".json") {
		return typeindex.Open(os.DirFS(filepath.Dir(file)), filepath.Base(file))
	}
	archive, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return typeindex.OpenArchive(archive)
}

// IsManifest reports whether a file has the name of a manifest of resource types, as opposed to an index.
func IsManifest(file string) bool {
	extension := strings.ToLower(filepath.Ext(file))
	return extension == ".yaml" || extension == ".yml"
}

func openManifest(name, file string) (*typeindex.Extension, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	m, err := manifest.Parse(text)
	if err != nil {
		return nil, err
	}
	if name == "radius" {
		return Radius(withBuiltin(m)), nil
	}
	return fromManifest(m), nil
}

var builtinRadius = sync.OnceValue(func() *typeindex.Extension { return Radius(manifest.BuiltinSchemas) })

// builtinKubernetes has the kinds of the Kubernetes client that the programs contain anyway.
var builtinKubernetes = sync.OnceValue(func() *typeindex.Extension {
	kinds := map[string]reflect.Type{}
	for kind, t := range scheme.Scheme.AllKnownTypes() {
		if t.NumField() > 1 && t.Field(1).Type == reflect.TypeFor[metav1.ObjectMeta]() {
			kinds[cmp.Or(kind.Group, "core")+"/"+kind.Kind+"@"+kind.Version] = t
		}
	}
	return typeindex.FromGoTypes(kinds)
})
