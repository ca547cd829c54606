package semantic

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// The flags of the properties that the language adds to resources and modules.
const (
	knownAtStart   = types.DeployTimeConstant | types.ReadableAtDeployTime
	placementFlags = knownAtStart | types.WriteOnly | types.DisallowAny | types.LoopVariant | types.System
)

var dependsOnProperty = types.Property{
	Name:  "dependsOn",
	Type:  &types.ArrayType{Item: &types.ScopeType{ScopeKinds: types.ScopeResource | types.ScopeModule, Collections: true}},
	Flags: types.WriteOnly | types.DisallowAny | types.System,
}

func field(name string, t types.Ref, flags types.PropertyFlags) types.Property {
	return types.Property{Name: name, Type: t, Flags: flags}
}

// mapObjects returns an edited copy of an object type, or a discriminated type with edited copies of its variants.
func mapObjects(t types.Type, edit func(*types.ObjectType)) types.Type {
	switch t := t.(type) {
	case *types.ObjectType:
		object := t.Clone()
		object.Properties = slices.Clone(t.Properties)
		edit(object)
		return object
	case *types.DiscriminatedType:
		union := *t
		union.Variants = slices.Clone(t.Variants)
		for i, variant := range t.Variants {
			union.Variants[i].Type = mapObjects(variant.Type.Resolve(), edit)
		}
		return &union
	}
	return t
}

// setProperty adds or replaces a property of an object type that is being built.
func setProperty(object *types.ObjectType, p types.Property) {
	object.Properties = append(slices.DeleteFunc(object.Properties, func(old types.Property) bool { return old.Name == p.Name }), p)
}

// scopeParents holds the scope in which each resource type that is itself a scope is created. The language fixes these,
// so they need no type index.
var scopeParents = map[string]types.ScopeKinds{
	"microsoft.management/managementgroups": types.ScopeTenant,
	"microsoft.resources/resourcegroups":    types.ScopeSubscription,
}

// resourceOfNamespace returns a type as a namespace defines it, with the properties that the language adds.
func resourceOfNamespace(untyped *types.ResourceType, namespace *Symbol, use resourceUse) *types.ResourceType {
	resource := *cmp.Or(namespace.Extension.Resource(untyped.String()), untyped)
	azure := namespace.Builtin == "az"
	if !azure {
		resource.Extension = namespace.Name
	}
	if resource.Untyped && azure {
		if scope := scopeParents[strings.ToLower(resource.Name)]; scope != 0 && !use.existing {
			resource.Scopes = scope
		}
		resource.Body = untypedAzureBody(&resource, namespace.Extension == nil && isMicrosoftType(resource.Name))
	} else if resource.Untyped {
		resource.Body = namespace.Extension.Fallback().Body
	} else if azure && hidesDiscriminator(&resource, use) {
		resource.Body = untypedAzureBody(&resource, true)
	}
	resource.Body = mapObjects(resource.Body.Resolve(), func(body *types.ObjectType) {
		if azure {
			completeAzureBody(body, &resource, use)
		} else {
			completeExtensionBody(body)
		}
		if use.existing {
			restrictToIdentity(body, 0)
		}
		if azure || !use.existing {
			setProperty(body, dependsOnProperty)
		}
	})
	if union, ok := resource.Body.(*types.DiscriminatedType); ok && azure {
		union.Flags = 0
	}
	return &resource
}

// hidesDiscriminator reports whether a declaration cannot select a variant of its type: an existing resource gives only
// its name, and the name of a child without a parent includes those of its ancestors.
func hidesDiscriminator(resource *types.ResourceType, use resourceUse) bool {
	union, ok := resource.Body.Resolve().(*types.DiscriminatedType)
	if ok && union.Key == "name" {
		return strings.Count(resource.Name, "/") > 1 && !use.hasParent
	}
	return ok && use.existing
}

func completeExtensionBody(body *types.ObjectType) {
	for i := range body.Properties {
		p := &body.Properties[i]
		if p.Flags&types.Required == 0 {
			continue
		}
		if p.Flags&types.Identifier != 0 {
			p.Flags |= types.System | types.LoopVariant
		}
		if p.Flags&types.DeployTimeConstant != 0 {
			p.Flags |= types.ReadableAtDeployTime
		}
	}
}

// maxIdentityDepth is how deep in a body the properties that identify a resource are looked for.
const maxIdentityDepth = 3

// restrictToIdentity makes all properties read-only except those by which an existing resource is found.
func restrictToIdentity(body *types.ObjectType, depth int) {
	for i := range body.Properties {
		p := &body.Properties[i]
		if p.Flags&types.Identifier == 0 {
			p.Flags = p.Flags&^types.Required | types.ReadOnly
		} else if depth < maxIdentityDepth {
			p.Type = mapObjects(p.Type.Resolve(), func(part *types.ObjectType) { restrictToIdentity(part, depth+1) })
		}
	}
}

func completeAzureBody(body *types.ObjectType, resource *types.ResourceType, use resourceUse) {
	child := strings.Count(resource.Name, "/") > 1
	for i := range body.Properties {
		switch p := &body.Properties[i]; p.Name {
		case "name":
			p.Flags |= knownAtStart | types.System | types.LoopVariant | types.Identifier
			if child && !use.hasParent {
				p.Type = types.String // The name includes those of the ancestors, so its own constraints do not apply.
			}
		case "id", "type", "apiVersion":
			p.Flags |= knownAtStart | types.System
		case "asserts", "extendedLocation", "identity", "kind", "location", "managedBy", "managedByExtended",
			"placement", "plan", "sku", "tags", "zones":
			if !use.existing {
				p.Flags |= types.DeployTimeConstant
			}
		}
	}
	if !resource.Untyped {
		addUndeclaredEnvelope(body)
	}
	scopes := resource.Scopes
	if !use.existing {
		scopes &= types.ScopeResource | types.ScopeTenant
	}
	if scopes != 0 {
		setProperty(body, field("scope", &types.ScopeType{ScopeKinds: scopes}, placementFlags|types.Identifier))
	}
	if child && !use.nested {
		parent := &types.ResourceType{Name: resource.Name[:strings.LastIndexByte(resource.Name, '/')], Body: types.Object}
		setProperty(body, field("parent", parent, placementFlags|types.Identifier))
	}
	if strings.EqualFold(resource.Name, "Microsoft.Resources/deployments") {
		setProperty(body, field("resourceGroup", types.String, types.DeployTimeConstant|types.System))
		setProperty(body, field("subscriptionId", types.String, types.DeployTimeConstant|types.System))
	}
}

// addUndeclaredEnvelope lets a published type take the common properties that it lacks with a warning, and no others.
func addUndeclaredEnvelope(body *types.ObjectType) {
	body.Flags = 0
	declared := body.Names(0)
	for _, p := range strictEnvelope() {
		if !slices.Contains(declared, p.Name) {
			body.Properties = append(body.Properties, field(p.Name, p.Type, types.Fallback))
		}
	}
}

// untypedAzureBody returns the properties that any Azure resource may have. A lenient body only warns about others:
// the published type, which is absent here, may well declare them.
func untypedAzureBody(resource *types.ResourceType, lenient bool) types.Type {
	body := &types.ObjectType{Name: resource.String()}
	envelope := strictEnvelope
	if lenient {
		body.Flags, envelope = types.WarnOnPropertyMismatch, lenientEnvelope
	}
	body.Properties = slices.Concat([]types.Property{
		field("name", types.String, types.Required),
		field("id", types.String, types.ReadOnly),
		field("type", types.StringLiteral(resource.Name), types.ReadOnly),
		field("apiVersion", types.StringLiteral(resource.Version), types.ReadOnly),
	}, envelope())
	return body
}

var (
	strictEnvelope  = sync.OnceValue(func() []types.Property { return azureEnvelope(0, 0) })
	lenientEnvelope = sync.OnceValue(func() []types.Property {
		properties := azureEnvelope(types.WarnOnMismatch, types.AllowNull|types.KeepsValue)
		for i, p := range properties {
			// Azure's resource contract has scale and managedByExtended, but hardly any published type declares them.
			if p.Name == "scale" || p.Name == "managedByExtended" {
				properties[i].Flags |= types.Fallback
			}
		}
		return append(properties,
			field("etag", types.String, types.AllowNull), field("systemData", types.Object, types.ReadOnly))
	})
)

// azureEnvelope returns the optional top-level properties of Azure's resource contract.
func azureEnvelope(flags types.Flags, optional types.PropertyFlags) []types.Property {
	text := &types.StringType{Flags: flags}
	texts := &types.ArrayType{Item: text, Flags: flags}
	some := func(t types.Type, names ...string) (properties []types.Property) {
		for _, name := range names {
			properties = append(properties, field(name, t, optional))
		}
		return properties
	}
	required := func(t types.Type, name string) []types.Property {
		return []types.Property{field(name, t, types.Required)}
	}
	object := func(name string, properties ...[]types.Property) []types.Property {
		return some(&types.ObjectType{Name: name, Properties: slices.Concat(properties...), Flags: flags}, name)
	}
	dictionary := func(name string, value types.Ref) []types.Property {
		return some(&types.ObjectType{Name: name, Additional: value, AdditionalFlags: optional, Flags: flags}, name)
	}
	return slices.Concat(
		some(types.Object, "properties", "plan"),
		some(text, "location", "kind", "managedBy", "eTag"),
		some(texts, "zones", "managedByExtended"),
		dictionary("tags", text),
		dictionary("asserts", types.Bool),
		object("sku", some(text, "name", "tier", "size", "family", "model"), some(types.Int, "capacity")),
		object("scale", required(types.Int, "capacity"), some(types.Int, "minimum", "maximum")),
		object("extendedLocation", required(text, "type"), some(text, "name")),
		object("placement", required(text, "zonePlacementPolicy"), some(texts, "includeZones", "excludeZones")),
		object("identity", required(text, "type"), some(text, "principalId", "tenantId"), some(texts, "identityIds"),
			some(types.Object, "delegatedResources"),
			dictionary("userAssignedIdentities", object("identity", some(text, "principalId", "clientId"))[0].Type)),
	)
}

// inputsProperty returns a write-only object property, which is required if one of its own properties is.
func inputsProperty(name string, properties []types.Property) types.Property {
	flags := types.WriteOnly
	for _, p := range properties {
		flags |= p.Flags & types.Required
	}
	return field(name, &types.ObjectType{Name: name, Properties: properties}, flags)
}

func paramsProperty(target *Model) types.Property {
	params := make([]types.Property, len(target.Params))
	for i, s := range target.Params {
		if s.Required() {
			params[i] = field(s.Name, s.Type, types.WriteOnly|types.Required)
		} else {
			params[i] = field(s.Name, types.Nullable(s.Type), types.WriteOnly)
		}
		params[i].Source = s
	}
	return inputsProperty("params", params)
}

var deploymentNameType = &types.StringType{Length: types.Between(1, 64), Pattern: `^[-\w.()[:^ascii:]]+$`}

// moduleType returns the type of the modules that deploy a file.
func (c *checker) moduleType(target *Model) *types.ModuleType {
	if t := c.moduleTypes[target]; t != nil {
		return t
	}
	outputs := &types.ObjectType{Name: "outputs"}
	for _, s := range target.Outputs {
		outputs.Properties = append(outputs.Properties, types.Property{Name: s.Name, Type: s.Type, Flags: types.ReadOnly, Source: s})
	}
	scope := field("scope", &types.ScopeType{ScopeKinds: target.TargetScope}, placementFlags)
	if target.TargetScope != c.TargetScope {
		scope.Flags |= types.Required
	}
	identity := &types.ObjectType{Name: "identity", Properties: []types.Property{
		field("type", oneOfStrings("None", "UserAssigned"), types.Required),
		field("userAssignedIdentities", types.Object, 0),
	}}
	body := &types.ObjectType{Name: "module", Properties: []types.Property{
		field("name", deploymentNameType, knownAtStart|types.LoopVariant),
		field("outputs", outputs, types.ReadOnly),
		field("identity", identity, types.DeployTimeConstant),
		paramsProperty(target), scope, dependsOnProperty,
	}}
	if c.Config.Features[featureExtensionConfigs] {
		body.Properties = append(body.Properties, inputsProperty("extensionConfigs", target.extensionInputs()))
	}
	c.moduleTypes[target] = &types.ModuleType{ScopeKinds: target.TargetScope, Body: body}
	return c.moduleTypes[target]
}

func oneOfStrings(values ...string) types.Type {
	members := make([]types.Type, len(values))
	for i, value := range values {
		members[i] = types.StringLiteral(value)
	}
	return types.Union(members...)
}

// extensionInputs returns the configuration that the user of a file can give to each of its extensions. The properties
// that the file sets itself are optional.
func (m *Model) extensionInputs() []types.Property {
	var inputs []types.Property
	for _, s := range m.Namespaces {
		config := s.Extension.Config()
		if config == nil || s.Decl == nil {
			continue
		}
		defaults, ok := m.TypeOf(s.Value).(*types.ObjectType)
		if !ok {
			defaults = &types.ObjectType{}
		}
		if union, ok := config.(*types.DiscriminatedType); ok {
			if tag, ok := defaults.Tag(union.Key); ok && union.Variant(tag) != nil {
				config = mapObjects(union.Variant(tag), func(variant *types.ObjectType) {
					variant.Properties = slices.DeleteFunc(variant.Properties, func(p types.Property) bool { return p.Name == union.Key })
				})
			}
		}
		flags := types.WriteOnly
		config = mapObjects(config, func(object *types.ObjectType) {
			for i, p := range object.Properties {
				if defaults.Property(p.Name) != nil {
					object.Properties[i].Flags &^= types.Required
				}
				flags |= object.Properties[i].Flags & types.Required
			}
		})
		inputs = append(inputs, field(s.Name, config, flags))
	}
	return inputs
}
