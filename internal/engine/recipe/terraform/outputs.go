package terraform

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	resultOutput = "result"
	// derivedOutput reports which outputs are derived from a sensitive value, and under derivedFields which of their fields are, by
	// output and path. Only a root module must declare such outputs as sensitive.
	derivedOutput = "_radial_sensitive"
	derivedFields = ".fields"
	// derivedWhole is true in derivedOutput if the result is computed from a sensitive value as a whole.
	derivedWhole = ".whole"
	// overrideFile is added to the module's directory. The program applies such files in the order of their names.
	overrideFile = "zz_radial_override.tf"
)

const wholeWarning = `the output %q is computed from a sensitive value as a whole, so all its values are stored as secrets. To keep ` +
	"the others public, write it as { values = { NAME = ... } } and pass only single values through functions such as coalesce, one " +
	"or jsondecode. Wrap the sensitive result of a called module in nonsensitive()"

// resultName returns the name of the output that has the recipe's values, in any case, or "" if the result is made in another way.
func resultName(m *module.Module, def recipe.Definition) string {
	for _, name := range slices.Sorted(maps.Keys(m.Outputs)) {
		if strings.EqualFold(name, resultOutput) && len(def.Outputs) == 0 {
			return name
		}
	}
	return ""
}

// rootOutputs passes on the module's outputs. All are sensitive, so that the program never prints them. It refuses a mapping of
// an output that the module does not have.
func rootOutputs(m *module.Module, def recipe.Definition) (object, error) {
	outputs, derived, fields := object{}, object{}, object{}
	for name := range m.Outputs {
		outputs[name] = object{"value": "${" + modulePrefix + name + "}", "sensitive": true}
		derived[name] = "${issensitive(jsonencode(" + modulePrefix + name + "))}"
	}
	for _, mapping := range def.Mappings() {
		name, path, err := mapping.Resolve(slices.Sorted(maps.Keys(m.Outputs)), def)
		if err != nil {
			return nil, err
		} else if path == "" {
			continue
		}
		field := modulePrefix + name
		for step := range strings.SplitSeq(path, ".") {
			field += "[" + quote(step) + "]"
		}
		if fields[name] == nil {
			fields[name] = object{}
		}
		fields[name].(object)[literal(path).(string)] = "${try(issensitive(jsonencode(" + field + ")), true)}"
	}
	if name := resultName(m, def); name != "" {
		result := "nonsensitive(sensitive(" + modulePrefix + name + "))" // The output as a whole is usually sensitive.
		fields[name] = fmt.Sprintf(`${try({for k, v in %[1]s.values : "values.${k}" => issensitive(jsonencode(%[1]s.values[k]))}, {})}`,
			result)
	}
	derived[derivedFields] = fields
	outputs[derivedOutput] = object{"value": derived, "sensitive": true}
	return outputs, nil
}

// watchResult adds derivedWhole to the root's outputs if the module has secret inputs. Many functions move the marks of their
// arguments' parts to the top of their result, where a declared sensitive = true would hide them, so the run overrides that
// declaration. The root still passes the output on as sensitive.
func (j *job) watchResult(outputs object, def recipe.Definition) {
	name, hasSecrets := resultName(j.module, def), j.unmarked != nil
	for _, v := range j.module.Variables {
		hasSecrets = hasSecrets || v.Sensitive
	}
	if name == "" || !hasSecrets || j.module.IsObject(name) {
		return
	}
	outputs[derivedOutput].(object)["value"].(object)[derivedWhole] = "${issensitive(" + modulePrefix + name + ")}"
	if j.module.Outputs[name] {
		j.override = fmt.Appendf(nil, "output %q {\n  sensitive = false\n}\n", name)
	}
}

// outputValues decodes the outputs in a state.
func outputValues(state tfstate.Content) object {
	values := object{}
	for name, output := range state.Outputs {
		var value any
		_ = document.Unmarshal(output.Value, &value) // It is valid JSON, or missing.
		values[name] = value
	}
	return values
}

// readResult converts the values of the root's outputs to the recipe's result.
func readResult(root object, m *module.Module, def recipe.Definition) (recipe.Result, error) {
	derived, _ := root[derivedOutput].(object)
	fieldsByOutput, _ := derived[derivedFields].(object)
	var outputs []recipe.OutputValue
	for _, name := range slices.Sorted(maps.Keys(m.Outputs)) {
		o := recipe.OutputValue{
			Name: name, Value: root[name], Secure: m.Outputs[name] || derived[name] == true, Fields: map[string]bool{},
			Derived: !m.Outputs[name] && derived[name] == true,
		}
		fields, _ := fieldsByOutput[name].(object)
		for path, secret := range fields {
			if secret, known := secret.(bool); known { // A plan may not know it.
				o.Fields[path] = secret || derived[derivedWhole] == true || m.Outputs[name] && len(def.Outputs) > 0
			}
		}
		outputs = append(outputs, o)
	}
	result, err := recipe.ResultFromOutputs(outputs, def)
	name := resultName(m, def)
	if err != nil || name == "" {
		return result, err
	}
	returned, _ := root[name].(object)
	if values, _ := returned["values"].(object); derived[derivedWhole] == true && len(values) > 0 {
		result.Warnings = append(result.Warnings, fmt.Sprintf(wholeWarning, name))
	}
	if secrets, _ := returned["secrets"].(object); !m.Outputs[name] && len(secrets) > 0 {
		result.Warnings = append(result.Warnings, fmt.Sprintf(`the output "result" has secrets (%s): Radial encrypts them, but other users `+
			"of the module will see them unless it sets sensitive = true", strings.Join(slices.Sorted(maps.Keys(secrets)), ", ")))
	}
	return result, nil
}

// plannedResult is like readResult for the values of a plan's outputs. It first gives them the types of decoded JSON.
func plannedResult(values object, m *module.Module, def recipe.Definition) (recipe.Result, error) {
	var root object
	encoded, err := json.Marshal(values)
	if err == nil {
		err = document.Unmarshal(encoded, &root)
	}
	if err != nil {
		return recipe.Result{}, err
	}
	return readResult(root, m, def)
}

// unknownValue stands for a value that only the apply computes.
const unknownValue = "(known after apply)"

// previewOutputs sets the result of a preview. If the plan does not know all of it, it adds a change that says so.
func previewOutputs(preview *recipe.Preview, raw []byte, m *module.Module, def recipe.Definition) error {
	var plan struct {
		Outputs map[string]struct {
			After   any `json:"after"`
			Unknown any `json:"after_unknown"`
		} `json:"output_changes"`
	}
	if document.Unmarshal(raw, &plan) != nil {
		return core.Errorf(core.CodeRecipeDeployment, "the program printed a plan in an unknown format")
	}
	values := object{}
	for name, o := range plan.Outputs {
		values[name] = markUnknown(o.After, o.Unknown)
	}
	if fields, ok := values[resultName(m, def)].(object); ok && slices.Contains(unknownNames(fields), "resources") {
		delete(fields, "resources") // They are neither values nor secrets, and an unknown one is no valid ID.
	}
	result, err := plannedResult(values, m, def)
	if err != nil && len(unknownNames(values)) == 0 {
		return err
	}
	unknown := slices.Concat(unknownNames(result.Values), unknownNames(result.Secrets))
	if err == nil && len(unknown) == 0 {
		preview.Result = &result
		return nil
	}
	if err == nil {
		preview.Names = new(result.Names())
	}
	preview.Changes = append(preview.Changes, change.Change{
		Address: recipe.OutputsAddress, Paths: unknown,
		Action: change.Unknown, Certainty: change.Potential, Reason: change.UnknownValue, Detail: "only the run computes them",
	})
	return nil
}

// markUnknown puts unknownValue into a planned value wherever unknown, which has the same shape, is true.
func markUnknown(value, unknown any) any {
	switch unknown := unknown.(type) {
	case bool:
		if unknown {
			return unknownValue
		}
	case object:
		if fields, ok := value.(object); ok {
			for name, u := range unknown {
				fields[name] = markUnknown(fields[name], u)
			}
		}
	case []any:
		if items, ok := value.([]any); ok {
			for i := range min(len(items), len(unknown)) {
				items[i] = markUnknown(items[i], unknown[i])
			}
		}
	}
	return value
}

// unknownNames returns the names of the values that contain unknownValue.
func unknownNames(values object) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(values)), func(name string) bool {
		return !strings.Contains(fmt.Sprint(values[name]), unknownValue)
	})
}
