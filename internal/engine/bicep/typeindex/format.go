package typeindex

import (
	"bytes"
	"errors"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// indexFile is the content of index.json. It points into types files, each of which is an array of [node].
type indexFile struct {
	Resources map[string]pointer `json:"resources"`
	// Functions is keyed by lowercase type and then by lowercase version.
	Functions map[string]map[string][]pointer `json:"resourceFunctions"`
	// NamespaceFunctions are packed with an index, but the compiler does not offer them.
	NamespaceFunctions []pointer `json:"namespaceFunctions,omitempty"`
	Settings           struct {
		Name      string  `json:"name"`
		Version   string  `json:"version"`
		Singleton bool    `json:"isSingleton"`
		Config    pointer `json:"configurationType,omitzero"`
	} `json:"settings"`
	Fallback pointer `json:"fallbackResourceType,omitzero"`
}

// pointer refers to a node: "FILE#/N" in the index, and "#/N" within a types file.
type pointer struct {
	Ref string `json:"$ref"`
}

// node is one type in a types file. Kind selects the fields that apply.
type node struct {
	Kind      string  `json:"$type"`
	Name      string  `json:"name,omitempty"`
	Value     *string `json:"value,omitempty"`
	Sensitive bool    `json:"sensitive,omitempty"`
	Pattern   string  `json:"pattern,omitempty"`
	MinLength *int64  `json:"minLength,omitempty"`
	MaxLength *int64  `json:"maxLength,omitempty"`
	MinValue  *int64  `json:"minValue,omitempty"`
	MaxValue  *int64  `json:"maxValue,omitempty"`
	BuiltIn   int     `json:"kind,omitempty"`

	Item           pointer           `json:"itemType,omitzero"`
	Properties     map[string]member `json:"properties,omitzero"`
	Additional     pointer           `json:"additionalProperties,omitzero"`
	Discriminator  string            `json:"discriminator,omitempty"`
	BaseProperties map[string]member `json:"baseProperties,omitzero"`
	// Elements is an array of pointers in a union, and an object of pointers in a discriminated object.
	Elements any `json:"elements,omitempty"`

	Body           pointer           `json:"body,omitzero"`
	Functions      map[string]member `json:"functions,omitempty"`
	ReadableScopes int               `json:"readableScopes,omitempty"`
	WritableScopes int               `json:"writableScopes,omitempty"`
	// Older indexes have ScopeType, ReadOnlyScopes and Flags instead of the two fields above.
	ScopeType      int `json:"scopeType,omitempty"`
	ReadOnlyScopes int `json:"readOnlyScopes,omitempty"`
	Flags          int `json:"flags,omitempty"`

	Parameters []member `json:"parameters,omitzero"`
	Input      pointer  `json:"input,omitzero"`
	Output     pointer  `json:"output,omitzero"`
}

// member is a property, a function of a resource or a parameter.
type member struct {
	Type        pointer `json:"type"`
	Flags       int     `json:"flags"`
	Description string  `json:"description,omitempty"`
}

// propertyBits and scopeBits give the meaning of each bit of the format's flags, starting with the lowest.
var (
	propertyBits = [...]types.PropertyFlags{types.Required, types.ReadOnly, types.WriteOnly, types.DeployTimeConstant, identifier}
	scopeBits    = [...]types.ScopeKinds{
		types.ScopeTenant, types.ScopeManagementGroup, types.ScopeSubscription, types.ScopeResourceGroup, types.ScopeResource,
	}
)

func decodeBits[T types.PropertyFlags | types.ScopeKinds](bits int, meanings []T) (flags T) {
	for i, meaning := range meanings {
		if bits&(1<<i) != 0 {
			flags |= meaning
		}
	}
	return flags
}

// splitNodes returns the objects of a JSON array without decoding them, because a compilation needs few of them.
func splitNodes(text []byte) (nodes [][]byte, err error) {
	depth, start := 0, 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case '{':
			if depth++; depth == 1 {
				start = i
			}
		case '}':
			if depth--; depth == 0 {
				nodes = append(nodes, text[start:i+1])
			}
		}
	}
	if depth != 0 || !bytes.HasSuffix(bytes.TrimSpace(text), []byte("]")) {
		return nil, errors.New("it is not a JSON array of types")
	}
	return nodes, nil
}
