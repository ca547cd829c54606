package arm

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	lang "github.com/radial-project/radial/internal/engine/template"
)

// maxNameSteps limits the work of reading names, because variables can refer to each other many times or in a circle.
const maxNameSteps = 1 << 20

// ResultNames implements [recipe.Driver]. It follows objects, variables, union and if.
func (d *Driver) ResultNames(ctx context.Context, def recipe.Definition) (recipe.ResultNames, error) {
	content, err := d.fetch(ctx, def)
	if err != nil {
		return recipe.ResultNames{}, err
	}
	template, err := lang.ReadFile(content.Data)
	if err != nil {
		return recipe.ResultNames{}, wrapRecipeError(err, core.CodeRecipeInvalid, def)
	}
	return resultNames(template), nil
}

func resultNames(template any) recipe.ResultNames {
	r := &nameReader{variables: lang.Field[*lang.Object](template, "variables"), steps: maxNameSteps}
	result := lang.Field[*lang.Object](template, "outputs", "result")
	if result == nil {
		names := recipe.NamesOf()
		for name := range lang.Field[*lang.Object](template, "outputs").All() {
			names.Always[name] = true
		}
		return names
	}
	value := lang.Field[any](result, "value")
	return r.names(value, "values").With(r.names(value, "secrets"))
}

// nameReader finds the names of an object's fields without evaluating it. It implements [lang.Translator].
type nameReader struct {
	variables *lang.Object
	steps     int
}

// operand is a part of an expression.
type operand struct {
	// literal is set for a string.
	literal string
	// names returns the names of the operand's fields or, with a field, those of that field.
	names func(field string) recipe.ResultNames
}

func unknownNames(string) recipe.ResultNames { return recipe.ResultNames{Incomplete: true} }

// spend reports whether a step of a size is still within the limit.
func (r *nameReader) spend(size int) bool {
	r.steps -= 100 + size
	return r.steps > 0
}

// names is [operand].names for a value of the template.
func (r *nameReader) names(value any, field string) recipe.ResultNames {
	switch value := value.(type) {
	case nil:
		return recipe.ResultNames{}
	case *lang.Object:
		if field != "" {
			return r.names(lang.Field[any](value, field), "")
		}
		names := recipe.NamesOf()
		for name, v := range value.All() {
			if !r.spend(0) || strings.HasPrefix(name, "[") || strings.EqualFold(name, "copy") {
				names.Incomplete = true
			} else if v != nil {
				names.Always[name] = true
			}
		}
		return names
	case string:
		if r.spend(len(value)) {
			if o, err := lang.Translate[operand](value, r); err == nil {
				return o.names(field)
			}
		}
	}
	return unknownNames(field)
}

func (r *nameReader) Literal(value any) operand {
	text, _ := value.(string)
	return operand{literal: text, names: unknownNames}
}

func (r *nameReader) Access(_, _ operand) operand { return operand{names: unknownNames} }

func (r *nameReader) Call(name string, args []operand) operand {
	return operand{names: func(field string) (names recipe.ResultNames) {
		switch name := strings.ToLower(name); {
		case !r.spend(0):
		case name == "variables" && len(args) == 1:
			if value := lang.Field[any](r.variables, args[0].literal); value != nil {
				return r.names(value, field)
			}
		case name == "if" && len(args) == 3:
			return args[1].names(field).Or(args[2].names(field))
		case name == "union":
			for _, arg := range args {
				if names = names.With(arg.names(field)); !r.spend(len(names.Always)) {
					return unknownNames(field)
				}
			}
			return names
		case name == "createobject":
			return createdNames(args, field)
		}
		return unknownNames(field)
	}}
}

// createdNames is [operand].names for a call of createObject.
func createdNames(args []operand, field string) recipe.ResultNames {
	names := recipe.NamesOf()
	for ; len(args) >= 2; args = args[2:] {
		switch key := args[0].literal; {
		case key == "":
			names.Incomplete = true
		case field == "":
			names.Always[key] = true
		case key == field:
			return args[1].names("")
		}
	}
	return names
}
