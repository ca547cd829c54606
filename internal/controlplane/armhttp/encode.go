package armhttp

import (
	"encoding/json"

	wire "github.com/radial-project/radial/api/arm"
)

// appendJSON appends the [json.Marshal] encoding of v to b. Graph nodes are encoded without reflection, because
// a graph can have tens of thousands of them and they contain only short strings.
func appendJSON(b []byte, v any) ([]byte, error) {
	if node, ok := v.(wire.GraphResource); ok {
		return appendNode(b, &node), nil
	}
	raw, err := json.Marshal(v)
	return append(b, raw...), err
}

func appendNode(b []byte, n *wire.GraphResource) []byte {
	b = appendString(append(b, `{"id":`...), n.ID)
	b = appendString(append(b, `,"name":`...), n.Name)
	b = appendString(append(b, `,"type":`...), n.Type)
	b = appendString(append(b, `,"provisioningState":`...), n.ProvisioningState)
	b = appendList(append(b, `,"connections":`...), n.Connections, func(b []byte, c *wire.GraphConnection) []byte {
		b = appendString(append(b, `{"id":`...), c.ID)
		b = appendString(append(b, `,"direction":`...), c.Direction)
		if c.Kind != "" {
			b = appendString(append(b, `,"kind":`...), c.Kind)
		}
		if c.Name != "" {
			b = appendString(append(b, `,"name":`...), c.Name)
		}
		return append(b, '}')
	})
	b = appendList(append(b, `,"outputResources":`...), n.OutputResources, func(b []byte, o *wire.GraphOutput) []byte {
		b = appendString(append(b, `{"id":`...), o.ID)
		b = appendString(append(b, `,"type":`...), o.Type)
		b = appendString(append(b, `,"name":`...), o.Name)
		return append(b, '}')
	})
	if n.Health != "" {
		b = appendString(append(b, `,"health":`...), n.Health)
	}
	if n.HealthReason != "" {
		b = appendString(append(b, `,"healthReason":`...), n.HealthReason)
	}
	return append(b, '}')
}

// appendList appends a JSON array, or null for a nil slice.
func appendList[T any](b []byte, list []T, appendItem func([]byte, *T) []byte) []byte {
	if list == nil {
		return append(b, `null`...)
	}
	b = append(b, '[')
	for i := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendItem(b, &list[i])
	}
	return append(b, ']')
}

// appendString appends a JSON string. It falls back to [json.Marshal] if s may need escaping.
func appendString(b []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			raw, _ := json.Marshal(s) // A string always encodes.
			return append(b, raw...)
		}
	}
	return append(append(append(b, '"'), s...), '"')
}
