package terraform

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
)

const (
	resultOutput = "result"
	// derivedOutput reports which outputs, and under resultValues which entries of result.values, are derived from a
	// sensitive value. Only a root module must declare such outputs as sensitive.
	derivedOutput = "_radial_sensitive"
	resultValues  = "result.values"
)

// rootOutputs passes on the module's outputs. All are sensitive, so that the program never prints them.
func rootOutputs(m *module.Module) object {
	outputs, derived := object{}, object{}
	for name := range m.Outputs {
		outputs[name] = object{"value": "${" + modulePrefix + name + "}", "sensitive": true}
		derived[name] = "${issensitive(jsonencode(" + modulePrefix + name + "))}"
	}
	if _, ok := m.Outputs[resultOutput]; ok {
		derived[resultValues] = "${try({for k, v in nonsensitive(sensitive(" + modulePrefix + resultOutput + ")).values : " +
			"k => issensitive(jsonencode(v))}, {})}"
	}
	outputs[derivedOutput] = object{"value": derived, "sensitive": true}
	return outputs
}

// readResult converts the outputs in a state to the recipe's result.
func readResult(state []byte, m *module.Module, def recipe.Definition) (recipe.Result, error) {
	var s struct {
		Outputs map[string]struct {
			Value any `json:"value"`
		} `json:"outputs"`
	}
	if document.Unmarshal(state, &s) != nil {
		return recipe.Result{}, core.Errorf(core.CodeRecipeOutputs, "recipe %q (%s) wrote no readable state", def.Name, def.Path)
	}
	derived, _ := s.Outputs[derivedOutput].Value.(object)
	var outputs []recipe.OutputValue
	for _, name := range slices.Sorted(maps.Keys(m.Outputs)) {
		outputs = append(outputs, recipe.OutputValue{Name: name, Value: s.Outputs[name].Value, Secure: m.Outputs[name] || derived[name] == true})
	}
	result, err := recipe.ResultFromOutputs(outputs, def)
	sensitive, hasResult := m.Outputs[resultOutput]
	if err != nil || !hasResult || len(def.Outputs) > 0 {
		return result, err
	}
	values, _ := derived[resultValues].(object)
	for _, name := range slices.Sorted(maps.Keys(result.Values)) {
		if values[name] == true {
			return recipe.Result{}, core.Errorf(core.CodeRecipeOutputs, "recipe %q (%s): result.values.%s is derived from a sensitive value "+
				"and would be shown in plain text: move it to result.secrets, or wrap it in nonsensitive()", def.Name, def.Path, name).
				WithTarget("outputs." + resultOutput)
		}
	}
	if !sensitive && len(result.Secrets) > 0 {
		result.Warnings = []string{fmt.Sprintf(`the output "result" has secrets (%s): Radial seals them, but other users of the module `+
			"will see them unless it sets sensitive = true", strings.Join(slices.Sorted(maps.Keys(result.Secrets)), ", "))}
	}
	return result, nil
}
