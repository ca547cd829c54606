package armhttp

import (
	"encoding/json"
	"slices"
	"strconv"

	wire "github.com/radial-project/radial/api/arm"
)

// appendJSON appends the [json.Marshal] encoding of v to b. Resources, their decoded properties and graph nodes are
// encoded without reflection, because a list or a graph can have tens of thousands of them.
func appendJSON(b []byte, v any) ([]byte, error) {
	switch v := v.(type) {
	case nil:
		return append(b, `null`...), nil
	case string:
		return appendString(b, v), nil
	case bool:
		return strconv.AppendBool(b, v), nil
	case map[string]any:
		return appendObject(b, v)
	case []any:
		return appendArray(b, v)
	case *wire.Resource:
		return appendResource(b, v)
	case *wire.GraphResource:
		return appendNode(b, v), nil
	}
	raw, err := json.Marshal(v)
	return append(b, raw...), err
}

func appendObject[T any](b []byte, object map[string]T) (_ []byte, err error) {
	if object == nil {
		return append(b, `null`...), nil
	}
	keys := make([]string, 0, 16)
	for key := range object {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	b = append(b, '{')
	for i, key := range keys {
		if i > 0 {
			b = append(b, ',')
		}
		if b, err = appendJSON(append(appendString(b, key), ':'), object[key]); err != nil {
			return nil, err
		}
	}
	return append(b, '}'), nil
}

func appendArray(b []byte, items []any) (_ []byte, err error) {
	b = appendList(b, items, func(b []byte, item *any) []byte {
		if err == nil {
			b, err = appendJSON(b, *item)
		}
		return b
	})
	return b, err
}

// appendResource copies r.SystemData unchanged, so it must be the output of [json.Marshal].
func appendResource(b []byte, r *wire.Resource) (_ []byte, err error) {
	b = append(b, '{')
	for _, field := range [][2]string{{`"id":`, r.ID}, {`"name":`, r.Name}, {`"type":`, r.Type}, {`"location":`, r.Location}} {
		if field[1] != "" {
			b = append(appendString(append(b, field[0]...), field[1]), ',')
		}
	}
	if r.Tags != nil {
		b, _ = appendObject(append(b, `"tags":`...), r.Tags) // Strings always encode.
		b = append(b, ',')
	}
	if len(r.SystemData) > 0 {
		b = append(append(append(b, `"systemData":`...), r.SystemData...), ',')
	}
	b, err = appendObject(append(b, `"properties":`...), r.Properties)
	if err == nil && r.Owner != nil {
		b, err = appendJSON(append(b, `,"owner":`...), r.Owner)
	}
	return append(b, '}'), err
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

// needsEscape marks the bytes that [json.Marshal] may not copy unchanged into a string.
var needsEscape = func() (table [256]bool) {
	for c := range table {
		table[c] = c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&'
	}
	return table
}()

// appendString appends a JSON string. It falls back to [json.Marshal] if s may need escaping.
func appendString(b []byte, s string) []byte {
	for i := range len(s) {
		if needsEscape[s[i]] {
			raw, _ := json.Marshal(s) // A string always encodes.
			return append(b, raw...)
		}
	}
	return append(append(append(b, '"'), s...), '"')
}
