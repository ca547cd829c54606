package offer

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/recipeschema"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/document"
)

// maxDefault limits the length of a default that is shown.
const maxDefault = 80

// parameter is a field of a Recipe's spec.parameters.
type parameter struct {
	arm.CatalogParameter
	schema schema
}

// parametersOf returns the properties of a type that a Recipe may set, and the parameters of a recipe that no lock covers.
func parametersOf(o outline.Outline, d recipe.Description, locks []string) (all []parameter) {
	required := recipeschema.Required(o)
	for name, property := range o.Properties {
		if property.ReadOnly || slices.Contains([]string{"application", "environment", "recipe"}, name) {
			continue
		}
		s := recipeschema.FromOpenAPI(o, property)
		all = append(all, parameter{schema: s, CatalogParameter: arm.CatalogParameter{
			Name: name, Type: core.StringAt(property.Keywords, "type"), Description: describeValues(s),
			Required: slices.Contains(required, name), Default: shownDefault(name, s["default"], secrecy.Marks{}),
		}})
	}

	locks = slices.Concat(locks, d.Locked)
	for name, raw := range declarationsOf(d) {
		_, isProperty := o.Properties[name]
		if !isProperty && !slices.ContainsFunc(locks, func(lock string) bool { return rule.Locks(lock, name) }) {
			all = append(all, recipeParameter(name, raw, d))
		}
	}
	slices.SortFunc(all, func(a, b parameter) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// usual has the parameters that most teams set. Recipes of any origin share these names.
var usual = []string{"size", "version", "database", "username", "storage", "replicas", "backupSchedule"}

// fewParameters is the number of parameters up to which a reader needs no selection.
const fewParameters = 7

func catalogParameters(all []parameter) (shown []arm.CatalogParameter) {
	for _, p := range all {
		p.Common = len(all) <= fewParameters || p.Required || slices.Contains(usual, p.Name)
		shown = append(shown, p.CatalogParameter)
	}
	return shown
}

func declarationsOf(d recipe.Description) map[string]json.RawMessage {
	declarations := map[string]json.RawMessage{}
	maps.Copy(declarations, d.Optional)
	maps.Copy(declarations, d.Required)
	return declarations
}

// declaration is that of a template's parameter, a module's variable or a chart's value.
type declaration struct {
	Type, Description                        string
	Metadata                                 struct{ Description string }
	DefaultValue                             any
	AllowedValues                            []any
	MinValue, MaxValue, MinLength, MaxLength json.Number
	Secure                                   bool
}

func recipeParameter(name string, raw json.RawMessage, d recipe.Description) parameter {
	var fields declaration
	_ = document.Unmarshal(raw, &fields) // A field of another type stays empty.
	s := schema{}
	if kind := strings.ToLower(d.Kind); kind == "template" || kind == "bicep" { // Terraform and Helm convert values of other types.
		s = fields.constraints()
	}
	if description := cmp.Or(fields.Description, fields.Metadata.Description); description != "" {
		s["description"] = description
	}

	p := parameter{schema: s, CatalogParameter: arm.CatalogParameter{
		Name: name, Type: fields.Type, Description: describeValues(s),
		Required: d.Required[name] != nil, Registered: slices.Contains(d.Registered, name),
	}}
	if !p.Registered && !fields.Secure {
		p.Default = shownDefault(name, fields.DefaultValue, d.Marks)
	}
	if p.Default != "" {
		s["default"] = fields.DefaultValue
	}
	if !p.Required {
		recipeschema.AllowNull(s)
	}
	return p
}

// jsonTypes maps the types of a template's parameters to those of JSON Schema.
var jsonTypes = map[string]string{
	"string": "string", "securestring": "string", "int": "integer", "bool": "boolean", "object": "object", "secureobject": "object",
	"array": "array",
}

// constraints returns what a template demands of a parameter's value.
func (d declaration) constraints() schema {
	s, kind := schema{}, jsonTypes[strings.ToLower(d.Type)]
	if kind != "" {
		s["type"] = kind
	}

	length, allowed := "Length", schema{"enum": d.AllowedValues}
	if kind == "array" {
		length, allowed = "Items", schema{"items": allowed}
	}
	if len(d.AllowedValues) > 0 {
		maps.Copy(s, allowed)
	}
	bounds := map[string]json.Number{"minimum": d.MinValue, "maximum": d.MaxValue, "min" + length: d.MinLength, "max" + length: d.MaxLength}
	for keyword, bound := range bounds {
		if bound != "" {
			s[keyword] = bound
		}
	}
	return s
}

// describeValues returns the description of a schema, followed by the values that it allows.
func describeValues(s schema) string {
	description := core.StringAt(s, "description")
	values, _ := s["enum"].([]any)
	if len(values) == 0 {
		return description
	}
	var texts []string
	for _, v := range values {
		texts = append(texts, connection.Text(v))
	}
	return strings.TrimSpace(description + " One of " + strings.Join(texts, ", ") + ".")
}

// shownDefault returns a default as JSON. It is empty for one that is long, is an expression, or may hold a secret.
func shownDefault(name string, value any, marks secrecy.Marks) string {
	text, _ := value.(string)
	raw, err := json.Marshal(value)
	named := map[string]any{name: value}
	secret := secrecy.Guess{Marks: marks, Named: secrecy.Secret}.Fields(named).With(marks.Tree(named))
	if value == nil || err != nil || len(raw) > maxDefault || strings.HasPrefix(text, "[") || !secret.IsPublic() {
		return ""
	}
	return string(raw)
}
