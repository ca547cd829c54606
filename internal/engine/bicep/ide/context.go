package ide

import (
	"sync"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// A recipe declares its context as "param context object", so the checker knows nothing about it. This file has the type that
// the editor assumes for it. It causes no diagnostics.

// maxContextSteps limits the accesses and variables between a value and the context.
const maxContextSteps = 32

// contextPart returns the type of the part of a recipe's context that n reads, or nil if it reads none.
func contextPart(m *semantic.Model, n syntax.Node, steps int) types.Type {
	if steps == maxContextSteps {
		return nil
	}
	switch n := n.(type) {
	case *syntax.Paren:
		return contextPart(m, n.X, steps+1)
	case *syntax.NonNull:
		return contextPart(m, n.X, steps+1)
	case *syntax.Binary:
		if n.Op == syntax.Coalesce {
			return contextPart(m, n.X, steps+1)
		}
	case *syntax.Member:
		return contextField(contextPart(m, n.X, steps+1), n.Name.Name)
	case *syntax.Index:
		name, _ := syntax.StringValue(n.Index) // A computed name selects one of the connections.
		return contextField(contextPart(m, n.X, steps+1), name)
	case *syntax.Ref:
		switch s := m.SymbolOf(n); {
		case s == nil:
		case s.Kind == semantic.KindParam && s.Name == "context" && isUntypedObject(s.Type):
			return contextType()
		case s.Kind == semantic.KindVariable && s.Model == m && s.Value != nil:
			return contextPart(m, s.Value, steps+1)
		}
	}
	return nil
}

func contextField(parent types.Type, name string) types.Type {
	if parent == nil {
		return nil
	}
	return propertyType(readableObjects(parent), name)
}

func isUntypedObject(t types.Type) bool {
	return t != nil && len(readableObjects(t)) > 0 && len(readableProperties(t)) == 0
}

// contextType has the fields of the context that package recipe builds.
var contextType = sync.OnceValue(func() types.Type {
	field := func(name string, t types.Type, description string) types.Property {
		return types.Property{Name: name, Type: t}.Described(description)
	}
	text := func(name, description string) types.Property { return field(name, types.String, description) }
	object := func(fields ...types.Property) types.Type {
		return &types.ObjectType{Name: "object", Properties: fields}
	}
	mapOf := func(t types.Type) types.Type { return &types.ObjectType{Name: "object", Additional: t} }
	named := object(text("id", ""), text("name", ""))
	reference := object(text("source", "An ID whose last segment is the name of the Secret."), text("key", "The key in that Secret."))
	connection := object(text("id", ""), text("name", ""), text("type", ""),
		field("properties", mapOf(types.Any), "The properties and computed values. Secrets are among them only if the registration asks."),
		field("secrets", mapOf(reference), "References to the secrets of the connected resource."))
	owner := object(text("apiVersion", ""), text("kind", ""), text("name", ""), text("uid", ""), field("controller", types.Bool, ""))
	return object(
		field("resource", object(text("id", ""), text("name", ""), text("type", ""),
			field("properties", mapOf(types.Any), "The properties, with sensitive values in plain text."),
			field("connections", mapOf(connection), "The connected resources, by the name of the connection."),
			field("secretProperties", mapOf(types.Any), "The properties that belong only in a Secret, by the name of the connection."),
		), "The resource that the recipe provisions."),
		field("application", named, "The resource's application. Its fields are empty if there is none."),
		field("environment", named, "The resource's environment."),
		field("runtime", object(field("kubernetes", object(
			text("namespace", "The namespace for the recipe's objects."), text("environmentNamespace", "The environment's namespace."),
			field("owner", owner, "An owner reference to the object that the resource represents, if there is one."),
		), "")), "Where the application runs."),
		field("azure", object(field("resourceGroup", named, ""), field("subscription", object(text("id", ""), text("subscriptionId", "")), ""),
			text("resourceNameHash", "16 hexadecimal digits for names that must be unique.")), "The environment's scope in Azure, if it has one."),
		field("aws", object(text("account", ""), text("region", "")), "The environment's scope in AWS, if it has one."),
	)
})
