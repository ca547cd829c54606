package recipe

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// resultOutput is the output that contains a recipe's values, secrets and resources.
const resultOutput = "result"

// OutputValue is an evaluated output of a template, in any language.
type OutputValue struct {
	Name   string
	Value  any
	Secure bool
}

// ResultFromOutputs converts a template's outputs to a recipe result. It uses the definition's output mapping
// if there is one, and otherwise the "result" output. Without either, secure outputs become secrets and the
// others become values.
func ResultFromOutputs(outputs []OutputValue, def Definition) (Result, error) {
	res := Result{Values: map[string]any{}, Secrets: map[string]any{}}
	if len(def.Outputs) > 0 {
		err := mapOutputs(&res, outputs, def)
		return res, err
	}
	for _, o := range outputs {
		if strings.EqualFold(o.Name, resultOutput) {
			err := readResult(&res, o, def)
			return res, err
		}
	}
	for _, o := range outputs {
		if o.Secure {
			res.Secrets[o.Name] = o.Value
		} else {
			res.Values[o.Name] = o.Value
		}
	}
	return res, nil
}

func readResult(res *Result, o OutputValue, def Definition) error {
	invalid := func(format string, args ...any) error {
		return core.Errorf(core.CodeRecipeOutputs, "recipe %q (%s): the output %q %s", def.Name, def.Path, o.Name, fmt.Sprintf(format, args...)).
			WithTarget("outputs." + o.Name)
	}
	fields, ok := o.Value.(map[string]any)
	if !ok {
		return invalid("must be an object with values, secrets and resources")
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		v := fields[name]
		if v == nil {
			continue
		}
		switch name {
		case "values", "secrets":
			m, ok := v.(map[string]any)
			if !ok {
				return invalid("has %s that are not an object", name)
			}
			if name == "values" {
				res.Values = m
			} else {
				res.Secrets = m
			}
		case "resources":
			list, ok := v.([]any)
			if !ok {
				return invalid("has resources that are not an array")
			}
			for _, e := range list {
				text, ok := e.(string)
				if !ok {
					return invalid("has resources that are not all strings")
				}
				if _, err := core.ParseID(text); err != nil {
					return invalid("has an entry in resources that is not a resource ID")
				}
				res.Resources = append(res.Resources, text)
			}
		default:
			return invalid("has an unknown field %q (allowed: values, secrets, resources)", name)
		}
	}
	for name := range res.Secrets {
		if _, duplicate := res.Values[name]; duplicate {
			return invalid("has %q both as a value and as a secret", name)
		}
	}
	return nil
}

// mapOutputs copies outputs to res according to the definition's mapping. A secure output always becomes a
// secret, even if it is mapped to a value.
func mapOutputs(res *Result, outputs []OutputValue, def Definition) error {
	copyOutput := func(name string, from any, secret bool) error {
		text, ok := from.(string)
		for _, o := range outputs {
			if !ok || !strings.EqualFold(o.Name, text) {
				continue
			}
			if secret || o.Secure {
				res.Secrets[name] = o.Value
			} else {
				res.Values[name] = o.Value
			}
			return nil
		}
		return core.Errorf(core.CodeRecipeOutputs, "recipe %q (%s): the pack maps %q to the output %v, which the template does not have",
			def.Name, def.Path, name, from).WithTarget("outputs." + name)
	}
	for name, from := range def.Outputs {
		secrets, nested := from.(map[string]any)
		if !nested || name != "secrets" {
			if err := copyOutput(name, from, false); err != nil {
				return err
			}
			continue
		}
		for name, from := range secrets {
			if err := copyOutput(name, from, true); err != nil {
				return err
			}
		}
	}
	return nil
}
