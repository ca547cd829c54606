package paramfile

import (
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/template"
)

// Overrides are values that replace or add assignments of a .bicepparam file. The zero value has none.
type Overrides struct{ values *template.Object }

// ParseOverrides reads a JSON object of values by parameter name. Its errors quote no value, which may be a secret.
func ParseOverrides(text string) (Overrides, error) {
	if strings.TrimSpace(text) == "" {
		return Overrides{}, nil
	}
	parsed, err := template.ParseValue(text)
	values, ok := parsed.(*template.Object)
	if err != nil || !ok {
		return Overrides{}, errors.New(`it must be a JSON object of values by name, such as {"size": 2}`)
	}
	for i, name := range values.Keys() {
		if !syntax.IsIdentifier(name) {
			return Overrides{}, fmt.Errorf("its key number %d is not the name of a parameter", i+1)
		}
	}
	return Overrides{values}, nil
}

// IsEmpty reports whether there is no value.
func (o Overrides) IsEmpty() bool { return o.values == nil || o.values.Len() == 0 }

// Apply returns the source of a .bicepparam file with the values. Every line keeps its number, and new assignments
// follow the last. A file with syntax errors is returned as it is, so that the compiler reports them.
func (o Overrides) Apply(source []byte) []byte {
	file := syntax.Parse("main.bicepparam", source)
	if o.IsEmpty() || file.Diagnostics.HasErrors() {
		return source
	}
	missing := map[string]any{}
	for name, value := range o.values.All() {
		missing[name] = value
	}
	var text []byte
	copied := 0
	for _, d := range file.Decls {
		assignment, ok := d.(*syntax.ParamAssignment)
		if !ok {
			continue
		}
		if value, ok := missing[assignment.Name.Name]; ok {
			span := assignment.Value.Span()
			breaks := file.Lines().Position(span.End).Line - file.Lines().Position(span.Start).Line
			text = fmt.Append(text, file.Text[copied:span.Start], literal(value), strings.Repeat("\n", breaks))
			copied = span.End
			delete(missing, assignment.Name.Name)
		}
	}
	text = append(text, file.Text[copied:]...)
	for name, value := range o.values.All() {
		if _, ok := missing[name]; ok {
			text = fmt.Appendf(text, "\nparam %s = %s", name, literal(value))
		}
	}
	return text
}
