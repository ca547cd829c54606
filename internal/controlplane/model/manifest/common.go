package manifest

import (
	"encoding/json"
	"sync"
)

// Capabilities of a type.
const (
	// capabilityManual makes a type inert: its resources are stored and run no
	// recipe.
	capabilityManual = "ManualResourceProvisioning"
	// capabilitySynchronous makes writes of a type complete immediately: PUT returns 200 and starts no
	// operation.
	capabilitySynchronous = "SynchronousProvisioning"
	// capabilityRecipes is how Radius' older manifests ask for what is now the default. It is accepted, and not stored.
	capabilityRecipes = "SupportsRecipes"
)

var capabilities = []string{capabilityManual, capabilitySynchronous}

// commonProperties declares the properties that every type has. They are merged into every schema.
const commonProperties = `{
  "environment": {"type": "string", "description": "ID of the environment."},
  "application": {"type": "string", "description": "ID of the application. Omit it if the resource belongs only to an environment."},
  "connections": {
    "type": "object",
    "description": "Connections to other resources, keyed by name.",
    "additionalProperties": {
      "type": "object",
      "properties": {
        "source": {"type": "string", "description": "ID of the connected resource."},
        "disableDefaultEnvVars": {"type": "boolean", "description": "Do not set environment variables for this connection."}
      },
      "required": ["source"]
    }
  },
  "codeReference": {"type": "string", "description": "URL of the resource's source code."},
  "recipe": {
    "type": "object",
    "description": "The recipe that provisions the resource.",
    "properties": {
      "name": {"type": "string", "description": "Name of one of the environment's recipes for the type. Defaults to 'default'."},
      "parameters": {"type": "object", "description": "Parameters that override those of the recipe and the environment."},
      "recipeStatus": {"type": "string", "readOnly": true}
    }
  },
  "resourceProvisioning": {
    "type": "string", "enum": ["recipe", "manual"],
    "description": "recipe (the default) runs the registered recipe; manual skips it and uses the specified values."
  },
  "resources": {
    "type": "array",
    "description": "The underlying resources of a manually provisioned resource.",
    "items": {"type": "object", "properties": {"id": {"type": "string"}}, "required": ["id"]}
  }
}`

// reserved maps the names that a schema may not declare to the reason.
var reserved = map[string]string{
	"status":               "it is set by the server",
	"provisioningState":    "it is set by the server",
	"recipe":               "every type has it",
	"resourceProvisioning": "every type has it",
	"resources":            "every type has it",
}

// anyValue is the schema that accepts any JSON value.
const anyValue = `{
  "anyOf": [
    {"type": "string", "nullable": true}, {"type": "number"}, {"type": "boolean"}, {"type": "object"},
    {"type": "array", "items": {"$ref": "#/$defs/anyValue"}}
  ]
}`

// defaultSchema applies to a type that declares no schema. It accepts any property.
const defaultSchema = `{"type": "object", "additionalProperties": {"$ref": "#/$defs/anyValue"}, "$defs": {"anyValue": ` + anyValue + `}}`

// mustDecode decodes one of the JSON constants above into a new map.
func mustDecode(text string) map[string]any {
	var m map[string]any
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		panic(err) // The input is a constant, so this cannot happen.
	}
	return m
}

// sharedCommon returns the decoded commonProperties. They must not be modified.
var sharedCommon = sync.OnceValue(func() map[string]any { return mustDecode(commonProperties) })

// IsCommon reports whether every type has a property. Only requests and the server set those, never the result of a recipe.
func IsCommon(property string) bool {
	return sharedCommon()[property] != nil || reserved[property] != ""
}

// withCommon returns schema with the common properties merged in, and the errors in its own declarations, keyed
// by property name. If the schema declares a common property itself, its declaration takes precedence.
func withCommon(schema, common map[string]any, builtin bool) (map[string]any, map[string]string) {
	if len(schema) == 0 {
		schema = mustDecode(defaultSchema)
	}
	errs := map[string]string{}
	out := make(map[string]any, len(schema))
	for k, v := range schema {
		out[k] = v
	}
	own, ok := schema["properties"].(map[string]any)
	if !ok && schema["properties"] != nil {
		return out, errs // The schema compiler reports this error.
	}
	props := make(map[string]any, len(own)+len(common))
	for name, s := range own {
		props[name] = s
		if builtin {
			continue
		}
		if reason, ok := reserved[name]; ok {
			errs[name] = "may not be declared: " + reason
			continue
		}
		m, _ := s.(map[string]any)
		switch name {
		case "environment", "application", "codeReference":
			if m["type"] != "string" {
				errs[name] = "must be of type string, as in every type"
			}
		case "connections":
			if _, isMap := m["additionalProperties"].(map[string]any); m["type"] != "object" || !isMap {
				errs[name] = "must be a map (type object with additionalProperties), as in every type"
			}
		default:
			continue
		}
		if m["x-radius-sensitive"] == true || m["readOnly"] == true {
			errs[name] = "may be neither sensitive nor read-only, because Radial needs its value"
		}
	}
	for name, s := range common {
		if _, declared := props[name]; !declared {
			props[name] = s
		}
	}
	out["properties"] = props
	return out, errs
}
