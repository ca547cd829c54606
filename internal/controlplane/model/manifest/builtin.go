package manifest

import (
	"embed"
	"fmt"
	"slices"
	"strings"
	"sync"
)

//go:embed builtin/*.yaml
var builtinFiles embed.FS

// Builtin returns the manifests of the built-in types. They are parsed only once, and only the tests check their schemas.
func Builtin() []*Manifest { return append([]*Manifest(nil), loadBuiltin()...) }

// IsBuiltinNamespace reports whether a namespace has a built-in type, or an alias of one.
func IsBuiltinNamespace(namespace string) bool {
	r := NewRegistry(loadBuiltin()...)
	return slices.ContainsFunc(r.snapshot.Load().namesAndAliases(), func(name string) bool {
		own, _, _ := strings.Cut(name, "/")
		return strings.EqualFold(own, namespace)
	})
}

var loadBuiltin = sync.OnceValue(func() []*Manifest {
	entries, err := builtinFiles.ReadDir("builtin")
	if err != nil {
		panic(err) // The directory is embedded, so this cannot happen.
	}
	var out []*Manifest
	for _, e := range entries {
		data, err := builtinFiles.ReadFile("builtin/" + e.Name())
		if err != nil {
			panic(err)
		}
		m, err := (&parser{builtin: true, uncompiled: true}).parse(data)
		if err != nil {
			panic(fmt.Sprintf("built-in manifest %s: %v", e.Name(), err)) // The tests parse every built-in manifest.
		}
		out = append(out, m)
	}
	return out
})
