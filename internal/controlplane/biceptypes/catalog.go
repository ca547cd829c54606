// Package biceptypes chooses the types of the Bicep extensions that need no configuration: "radius", "kubernetes"
// and "az".
package biceptypes

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

// Catalog says where the types of extensions come from. The zero value has the built-in types of Radial and of
// Kubernetes, and none for Azure.
type Catalog struct {
	// Registered reads the types of a control plane.
	Registered Lookup
	// Files maps the name of an extension to a file that replaces its types: an index, the folder of one, or an
	// archive. The file of "radius" may also be a manifest, which adds to the built-in types.
	Files map[string]string
}

// Extension returns the extension with a name, or nil if there is none. The result does not see types that are
// registered after its first use, so each compilation asks again.
func (c Catalog) Extension(name string) (*typeindex.Extension, error) {
	switch file := c.Files[name]; {
	case file != "":
		e, err := openFile(name, file)
		if err != nil {
			return nil, fmt.Errorf("cannot read the types of the extension %s from %s: %w", name, file, err)
		}
		return e, nil
	case name == "kubernetes":
		return builtinKubernetes(), nil
	case name == "radius" && c.Registered != nil:
		return radius(c.Registered), nil
	case name == "radius":
		return builtinRadius(), nil
	}
	return nil, nil
}

func openFile(name, file string) (*typeindex.Extension, error) {
	if name == "radius" && IsManifest(file) {
		m, err := ReadManifest(file)
		if err != nil {
			return nil, err
		}
		return radius(withBuiltin(m)), nil
	}
	e, err := openIndex(file)
	if err == nil && name == "kubernetes" {
		e = typeindex.Kubernetes(e)
	}
	return e, err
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

// ReadManifest reads and validates a manifest of resource types.
func ReadManifest(file string) (*manifest.Manifest, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return manifest.Parse(text)
}

var builtinRadius = sync.OnceValue(func() *typeindex.Extension { return radius(manifest.BuiltinSchemas) })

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
