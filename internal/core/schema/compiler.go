package schema

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"math/big"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// documentURL names the translated document. Nothing is loaded from it.
const documentURL = "radial:///schema"

// newCompiler returns a compiler that checks the formats of OpenAPI 3 and JSON Schema, ignores other formats, and
// loads no file or URL.
func newCompiler() *jsonschema.Compiler {
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	c.UseLoader(jsonschema.SchemeURLLoader{})
	c.AssertFormat()
	for name, check := range formats {
		c.RegisterFormat(&jsonschema.Format{Name: name, Validate: check})
	}
	return c
}

// compileValidators sets the validator of root and of every node that it uses.
func compileValidators(root *node) error {
	t, c := translate(root), newCompiler()
	if err := c.AddResource(documentURL, map[string]any{"$defs": t.defs}); err != nil {
		return err
	}
	// The time of one call grows with the square of the subschemas that are new to the compiler, so the innermost come first.
	for _, v := range t.order {
		validator, err := c.Compile(documentURL + t.locations[v])
		if err != nil {
			return err
		}
		if v.form == closed || v.node.validator == nil {
			v.node.validator = validator
		}
	}
	return nil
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
