package schema

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// compileKeyword compiles a schema that consists of one keyword. Only the library's compiler can create its enums
// and formats.
func compileKeyword(keyword string, value any) *jsonschema.Schema {
	const url = "radial:///schema" // Nothing is loaded from it.
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	c.AssertFormat()
	_ = c.AddResource(url, map[string]any{keyword: value}) // The compiler has no other resource.
	return c.MustCompile(url)
}

// enumTemplates maps a sorted list of JSON types to an enum that has values of exactly those types.
var enumTemplates sync.Map

// newEnum returns the enum of values. Apart from its values, an enum depends only on their types.
func newEnum(values []any) *jsonschema.Enum {
	var names []string
	for _, v := range values {
		if name := typeName(v); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	key := strings.Join(names, ",")
	template, ok := enumTemplates.Load(key)
	if !ok {
		compiled := *compileKeyword("enum", values).Enum
		compiled.Values = nil
		template, _ = enumTemplates.LoadOrStore(key, compiled)
	}
	enum := template.(jsonschema.Enum)
	enum.Values = values
	return &enum
}

// libraryFormats holds the formats of JSON Schema that have been used, by name.
var libraryFormats sync.Map

// findFormat returns a format of OpenAPI 3 or JSON Schema, or nil for an unknown one, which is only documentation.
func findFormat(name string) *jsonschema.Format {
	if check := formats[name]; check != nil {
		return &jsonschema.Format{Name: name, Validate: check}
	}
	if known, ok := libraryFormats.Load(name); ok {
		return known.(*jsonschema.Format)
	}
	format := compileKeyword("format", name).Format
	if format != nil {
		libraryFormats.Store(name, format)
	}
	return format
}

// formats are the formats that OpenAPI 3 adds to JSON Schema.
var formats = map[string]func(any) error{
	"int32": func(v any) error { return checkIntegerRange(v, math.MinInt32, math.MaxInt32) },
	"int64": func(v any) error { return checkIntegerRange(v, math.MinInt64, math.MaxInt64) },
	"byte": func(v any) error {
		if s, ok := v.(string); ok {
			_, err := base64.StdEncoding.DecodeString(s)
			return err
		}
		return nil
	},
}

// checkIntegerRange checks that v, if it is a number, is an integer in [lower, upper].
func checkIntegerRange(v any, lower, upper int64) error {
	var r *big.Rat
	switch v := v.(type) {
	case json.Number:
		f, err := v.Float64()
		if err != nil || math.Abs(f) > 1e30 { // Avoid expanding numbers such as 1e999999999.
			return fmt.Errorf("not in range")
		}
		r, _ = new(big.Rat).SetString(string(v))
	case float64:
		r = new(big.Rat).SetFloat64(v)
	case int:
		r = new(big.Rat).SetInt64(int64(v))
	case int64:
		r = new(big.Rat).SetInt64(v)
	default:
		return nil
	}
	if r == nil || !r.IsInt() || r.Cmp(new(big.Rat).SetInt64(lower)) < 0 || r.Cmp(new(big.Rat).SetInt64(upper)) > 0 {
		return fmt.Errorf("not in range")
	}
	return nil
}
