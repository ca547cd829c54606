package recipetest

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/text/document"
)

// readTypes loads the built-in types and those of the file's manifest. The only type of a manifest is the file's default.
func (f *File) readTypes() error {
	f.types = manifest.NewRegistry(manifest.Builtin()...)
	if f.Manifest == "" {
		return nil
	}
	path := filepath.FromSlash(strings.ReplaceAll(f.Manifest, `\`, "/"))
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(f.path), path)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("manifest: %w (paths are relative to the test file)", err)
	}
	m, err := manifest.Parse(raw)
	if err != nil {
		return fmt.Errorf("manifest: %s: %w", f.Manifest, err)
	}
	f.types.Set(m)
	var names []string
	for _, name := range slices.Sorted(maps.Keys(m.Types)) {
		names = append(names, m.Namespace+"/"+name)
	}
	if len(names) == 1 {
		f.Type = cmp.Or(f.Type, names[0])
	}
	if _, known := f.types.Canonical(f.Type); !known {
		return fmt.Errorf("type: set it to one of the manifest's types: %s", strings.Join(names, ", "))
	}
	return nil
}

// schemaOf returns the schema of a type's default version, or nil for a type that only a server knows.
func (f *File) schemaOf(resourceType string) *schema.Schema {
	if version, err := f.types.Default(resourceType); err == nil {
		return version.Schema
	}
	return nil
}

// applyTypes gives the resource and its connections the defaults of their types, and checks the resource's properties.
//
// A file without a manifest may name only the properties and fields that its recipe reads, and the server may have another
// type of that name. So violations are only warnings there, although a case may expect them as its error.
func (in *instance) applyTypes() (warnings []string, invalid error) {
	c := &in.test.Context
	for name, connection := range c.Connections {
		if s := in.file.schemaOf(connection.Type); s != nil {
			connection.Properties = withDefaults(s, connection.Properties)
			c.Connections[name] = connection
		}
	}
	s := in.file.schemaOf(in.file.Type)
	if s == nil {
		return nil, nil
	}
	c.Properties = withDefaults(s, c.Properties)
	request, err := document.ToObject(c.Properties)
	if err != nil {
		return nil, err
	}
	request["environment"], request["application"] = "", "" // A case names them beside its properties.
	s.DropReadOnly(request, nil)
	if err = s.Validate(request); err == nil {
		return nil, nil
	}
	for _, d := range core.AsError(err).Details {
		if in.file.Manifest == "" {
			warnings = append(warnings, "the server would refuse the properties: "+d.Message)
		}
	}
	return warnings, fmt.Errorf("the server would refuse the properties of this %s: %w", in.file.Type, err)
}

// secretProperties names the sensitive properties of the case's connections, as the server does.
func (in *instance) secretProperties() map[string][]string {
	all := map[string][]string{}
	for name, connection := range in.test.Context.Connections {
		s := in.file.schemaOf(connection.Type)
		for _, property := range slices.Sorted(maps.Keys(connection.Properties)) {
			if s != nil && s.Sensitive(property) && connection.Properties[property] != nil {
				all[name] = append(all[name], property)
			}
		}
	}
	return all
}

func withDefaults(s *schema.Schema, properties map[string]any) map[string]any {
	if properties == nil {
		properties = map[string]any{}
	}
	s.ApplyDefaults(properties)
	return properties
}
