package paramfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/template"
)

// Placeholders holds a value to start from for parameters of a template.
type Placeholders struct {
	root, values *template.Object
	// budget is the number of values that may still be made, because types that use each other can multiply.
	budget int
}

// NewPlaceholders reads a compiled template. It includes the parameters that have no default or, if all is set, also
// the others. A placeholder is the default if that is a constant, and otherwise the simplest value of the type.
func NewPlaceholders(compiled []byte, all bool) (*Placeholders, error) {
	root, err := template.ReadFile(compiled)
	if err != nil {
		return nil, err
	}
	p := &Placeholders{root: template.Field[*template.Object](root), values: template.NewObject()}
	for name, declaration := range template.Field[*template.Object](root, "parameters").All() {
		written, hasDefault := template.Field[*template.Object](declaration).Get("defaultValue")
		if hasDefault && !all {
			continue
		}
		value, isConstant := constant(written)
		if p.budget = 1000; !hasDefault || !isConstant {
			value = p.simplest(declaration)
		}
		p.values.Set(name, value)
	}
	return p, nil
}

// constant returns the value that JSON of a template stands for, and whether it has no expression.
func constant(value any) (_ any, ok bool) {
	switch v := value.(type) {
	case string:
		if !strings.HasPrefix(v, "[") || !strings.HasSuffix(v, "]") {
			return v, true
		}
		return v[1:], strings.HasPrefix(v, "[[")
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			if items[i], ok = constant(item); !ok {
				return nil, false
			}
		}
		return items, true
	case *template.Object:
		object := template.NewObject()
		for key, item := range v.All() {
			name, fixed := constant(key)
			if item, ok = constant(item); !ok || !fixed {
				return nil, false
			}
			object.Set(name.(string), item)
		}
		return object, true
	}
	return value, true
}

// simplest returns the first allowed value of a type, or else its empty value with the required properties.
func (p *Placeholders) simplest(schema any) any {
	if p.budget--; p.budget < 0 || template.Field[bool](schema, "nullable") {
		return nil
	}
	if reference := template.Field[string](schema, "$ref"); reference != "" {
		return p.simplest(template.Field[any](p.root, strings.Split(reference, "/")[1:]...))
	}
	for _, variant := range template.Field[*template.Object](schema, "discriminator", "mapping").All() {
		return p.simplest(variant)
	}
	kind := strings.TrimPrefix(strings.ToLower(template.Field[string](schema, "type")), "secure")
	if allowed := template.Field[[]any](schema, "allowedValues"); len(allowed) > 0 && kind != "array" {
		value, _ := constant(allowed[0])
		return value
	}
	switch kind {
	case "int":
		return template.Field[int64](schema, "minValue")
	case "bool":
		return false
	case "array":
		return []any{}
	case "object":
		object := template.NewObject()
		for name, property := range template.Field[*template.Object](schema, "properties").All() {
			if value := p.simplest(property); value != nil {
				object.Set(name, value)
			}
		}
		return object
	}
	return ""
}

// JSON returns a parameters file. All that the existing file has, if there is one, is preserved.
func (p *Placeholders) JSON(existing []byte) ([]byte, error) {
	file := template.NewObject()
	file.Set("$schema", "https://schema.management.azure.com/schemas/2015-01-01/deploymentParameters.json#")
	file.Set("contentVersion", "1.0.0.0")
	if len(bytes.TrimSpace(existing)) > 0 {
		read, err := template.ReadFile(existing)
		if file = template.Field[*template.Object](read); err != nil || file == nil || template.Field[any](file, "resources") != nil {
			return nil, errors.New("it is not a parameters file in JSON")
		}
	}
	parameters, added := cmp.Or(template.Field[*template.Object](file, "parameters"), template.NewObject()), false
	for name, value := range p.values.All() {
		if _, ok := parameters.Get(name); !ok {
			entry := template.NewObject()
			entry.Set("value", value)
			parameters.Set(name, entry)
			added = true
		}
	}
	if !added && len(bytes.TrimSpace(existing)) > 0 {
		return existing, nil
	}
	file.Set("parameters", parameters)
	return json.MarshalIndent(file, "", "  ")
}

// Bicep returns a .bicepparam file for the template at the relative path using. If there is an existing file, it is
// that file followed by the assignments that it lacks.
func (p *Placeholders) Bicep(using string, existing []byte) ([]byte, error) {
	file := syntax.Parse("main.bicepparam", existing)
	if file.Diagnostics.HasErrors() {
		return nil, errors.New("it is not a valid .bicepparam file")
	}
	assigned := map[string]bool{}
	for _, d := range file.Decls {
		if assignment, ok := d.(*syntax.ParamAssignment); ok {
			assigned[assignment.Name.Name] = true
		}
	}
	var text []byte
	if strings.TrimSpace(file.Text) != "" {
		text = []byte(strings.TrimRight(file.Text, "\n") + "\n")
	}
	if len(file.Decls) == 0 {
		text = fmt.Appendf(text, "using %s\n\n", syntax.Quote(using))
	}
	for name, value := range p.values.All() {
		if !assigned[name] {
			text = fmt.Appendf(text, "param %s = %s\n", name, literal(value))
		}
	}
	return text, nil
}
