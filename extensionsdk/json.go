package extensionsdk

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
)

// Unmarshal decodes a single JSON value into v, which points to one of this package's types or to a map.
// Integers become int64 and other numbers float64, so that large numeric identifiers do not lose precision.
func Unmarshal(raw []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	if err := d.Decode(v); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the JSON value")
	}
	switch v := v.(type) {
	case *map[string]any:
		convertNumbers(*v)
	case *Specification:
		convertNumbers(v.Properties, v.Config)
	case *Reference:
		convertNumbers(v.Identifiers, v.Config)
	case *Resource:
		convertNumbers(v.Identifiers, v.Properties, v.Config)
		v.Error.convertNumbers()
	case *Operation:
		convertNumbers(v.Handle, v.Identifiers)
		v.Error.convertNumbers()
	case *Error:
		v.convertNumbers()
	}
	return nil
}

func (e *Error) convertNumbers() {
	if e != nil {
		convertNumbers(e.Inner)
	}
}

func convertNumbers(maps ...map[string]any) {
	for _, m := range maps {
		for k, v := range m {
			m[k] = convertValue(v)
		}
	}
}

func convertValue(v any) any {
	switch v := v.(type) {
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		f, _ := v.Float64()
		return f
	case map[string]any:
		convertNumbers(v)
	case []any:
		for i := range v {
			v[i] = convertValue(v[i])
		}
	}
	return v
}
