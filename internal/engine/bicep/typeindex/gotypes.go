package typeindex

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// goTypes is the [Source] that derives resource types from the Go types of Kubernetes objects. These do not say
// reliably which fields are required, so only metadata.name is.
type goTypes struct {
	kinds map[string]reflect.Type
	refs  sync.Map // types.Ref by reflect.Type
}

// FromGoTypes returns the extension "kubernetes" for structs that are keyed by names such as "apps/Deployment@v1".
func FromGoTypes(kinds map[string]reflect.Type) *Extension {
	return Kubernetes(&Extension{source: &goTypes{kinds: kinds}})
}

// Names implements [Source].
func (g *goTypes) Names() []string { return slices.Collect(maps.Keys(g.kinds)) }

// Resource implements [Source].
func (g *goTypes) Resource(name string) (*types.ResourceType, error) {
	for known, kind := range g.kinds {
		if strings.EqualFold(known, name) {
			return newResource(known, g.body(kind)), nil
		}
	}
	return nil, nil
}

func (g *goTypes) body(kind reflect.Type) types.Type {
	body := &types.ObjectType{Name: kind.Name(), Properties: g.fields(kind)}
	for i := range body.Properties {
		switch p := &body.Properties[i]; p.Name {
		case "apiVersion", "kind", "status":
			p.Flags = types.ReadOnly
		case "metadata":
			if metadata, ok := p.Type.Resolve().(*types.ObjectType); ok {
				p.Type, p.Flags = withIdentity(metadata), types.Required|identifier
			}
		}
	}
	return body
}

// withIdentity returns a copy of the type of metadata in which name and namespace identify the object.
func withIdentity(metadata *types.ObjectType) types.Type {
	metadata = metadata.Clone()
	metadata.Properties = slices.Clone(metadata.Properties)
	for i := range metadata.Properties {
		switch p := &metadata.Properties[i]; p.Name {
		case "name":
			p.Flags = types.Required | types.DeployTimeConstant | types.Identifier
		case "namespace":
			p.Flags |= types.Identifier
		}
	}
	return metadata
}

func (g *goTypes) fields(t reflect.Type) (properties []types.Property) {
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "" && field.Anonymous && field.Type.Kind() == reflect.Struct {
			properties = append(properties, g.fields(field.Type)...)
		} else if name != "" && name != "-" {
			properties = append(properties, property(name, g.ref(field.Type), 0))
		}
	}
	return properties
}

func (g *goTypes) ref(t reflect.Type) types.Ref {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	ref, ok := g.refs.Load(t)
	if !ok {
		ref, _ = g.refs.LoadOrStore(t, lazy(func() types.Type { return g.build(t) }))
	}
	return ref.(types.Ref)
}

func (g *goTypes) build(t reflect.Type) types.Type {
	if reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return types.Any // Quantities, times and ports that may be names have their own encoding.
	}
	switch t.Kind() {
	case reflect.String:
		return types.String
	case reflect.Bool:
		return types.Bool
	case reflect.Int, reflect.Int32, reflect.Int64:
		return types.Int
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return types.String
		}
		return types.ArrayOf(g.ref(t.Elem()))
	case reflect.Map:
		return &types.ObjectType{Name: "object", Additional: g.ref(t.Elem())}
	case reflect.Struct:
		return &types.ObjectType{Name: t.Name(), Properties: g.fields(t)}
	}
	return types.Any
}
