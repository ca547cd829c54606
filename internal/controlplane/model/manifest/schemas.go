package manifest

import (
	"encoding/json"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/text/document"
)

// Schemas holds schemas as they were registered, keyed by "Namespace/type@version".
type Schemas map[string]json.RawMessage

// SchemasOf returns the schemas of manifests, also under the aliases of their types.
func SchemasOf(manifests ...*Manifest) Schemas {
	all := Schemas{}
	for _, m := range manifests {
		for name, t := range m.Types {
			for version, a := range t.APIVersions {
				all[m.Namespace+"/"+name+"@"+version] = a.Schema
				for _, alias := range t.Aliases {
					all[alias+"@"+version] = a.Schema
				}
			}
		}
	}
	return all
}

// AliasNamespace is the namespace of the aliases of built-in types.
const AliasNamespace = "Applications.Link"

// BuiltinSchemas returns at least the built-in schemas of a namespace, and all for the empty namespace. Unlike
// [Builtin], it reads only the files that it needs.
func BuiltinSchemas(namespace string) (Schemas, error) {
	entries, err := builtinFiles.ReadDir("builtin")
	if err != nil {
		return nil, err
	}
	all, file := Schemas{}, strings.ReplaceAll(namespace, ".", "-")+".yaml"
	for _, e := range entries {
		if namespace == "" || strings.EqualFold(namespace, AliasNamespace) || strings.EqualFold(e.Name(), file) {
			data, err := builtinFiles.ReadFile("builtin/" + e.Name())
			if err != nil {
				return nil, err
			}
			doc, _ := decode(data) // The tests parse every built-in manifest.
			maps.Copy(all, SchemasOf((&parser{builtin: true, uncompiled: true}).manifest(doc)))
		}
	}
	return all, nil
}

// Compile compiles a registered schema together with the properties that all types have.
func Compile(registered json.RawMessage) (*schema.Schema, error) {
	var own map[string]any
	if len(registered) > 0 {
		if err := document.Unmarshal(registered, &own); err != nil {
			return nil, err
		}
	}
	merged, _ := withCommon(own, sharedCommon(), true)
	return schema.CompileValue(merged)
}
