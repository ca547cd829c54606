package terraform

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
)

const (
	contextVariable = "context"
	// moduleName does not depend on the recipe's name, because renaming a module replaces all its resources.
	moduleName   = "recipe"
	modulePrefix = "module." + moduleName + "."
)

type object = map[string]any

// inputs returns the module's arguments as plain JSON values. It adds the context if the module declares that
// variable, and otherwise expands the context expressions in the parameters.
func inputs(m *module.Module, run recipe.Run) (values object, err error) {
	invalid := func(name, problem string) error {
		return core.Errorf(core.CodeRecipeInvalid, "the parameter %q %s", name, problem).WithTarget("parameters." + name)
	}
	parameters, arguments := run.Parameters, object{}
	if _, declared := m.Variables[contextVariable]; declared {
		arguments[contextVariable] = run.Context
	} else if parameters, err = recipe.ExpandParameters(parameters, run.Context, run.Supplied...); err != nil {
		return nil, err
	}
	variables := slices.DeleteFunc(slices.Sorted(maps.Keys(m.Variables)), func(name string) bool { return name == contextVariable })
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		i := slices.Index(variables, name)
		if i < 0 { // The layers of parameters override each other in any case.
			i = slices.IndexFunc(variables, func(v string) bool { return strings.EqualFold(v, name) })
		}
		switch {
		case strings.EqualFold(name, contextVariable):
			return nil, invalid(name, "is set by Radial: remove it from the recipe's parameters")
		case i < 0:
			return nil, invalid(name, fmt.Sprintf("is not a variable of the module, which has %q", variables))
		}
		arguments[variables[i]] = parameters[name]
	}
	for _, name := range variables {
		if _, set := arguments[name]; !set && m.Variables[name].Default == nil {
			return nil, invalid(name, "is required: set it in the recipe's registration or in the resource")
		}
	}
	raw, err := json.Marshal(arguments)
	if err != nil {
		return nil, err
	}
	err = document.Unmarshal(raw, &values)
	return values, err
}

// rootModule is the content of rootFile.
type rootModule struct {
	Terraform struct {
		Backend  object                     `json:"backend"`
		Required map[string]module.Provider `json:"required_providers"`
	} `json:"terraform"`
	Provider map[string][]any `json:"provider,omitempty"`
	Module   object           `json:"module"`
	Output   object           `json:"output"`
}

// configure sets the blocks of the provider with a local name.
func (r *rootModule) configure(name string, blocks []object) {
	if r.Provider == nil {
		r.Provider = map[string][]any{}
	}
	r.Provider[name] = nil
	for _, arguments := range blocks {
		r.Provider[name] = append(r.Provider[name], literal(arguments))
	}
}

// rootConfiguration returns the main.tf.json that calls the module.
func rootConfiguration(m *module.Module, inputs object, providers providerBlocks) ([]byte, error) {
	call := literal(inputs).(object)
	call["source"] = "./" + path.Join(packageDir, m.Dir)
	if passed := passedProviders(m, providers); len(passed) > 0 {
		call["providers"] = passed
	}
	root := rootModule{Module: object{moduleName: call}, Output: rootOutputs(m)}
	root.Terraform.Backend, root.Terraform.Required = object{"http": object{}}, m.Providers
	for name, blocks := range providers {
		root.configure(name, blocks)
	}
	return json.Marshal(root)
}

// passedProviders returns the "providers" argument for a module that expects aliases. Since that argument may disable
// the inheritance of default configurations, it lists those too.
func passedProviders(m *module.Module, providers providerBlocks) map[string]string {
	passed, defaults := map[string]string{}, map[string]string{}
	for name, required := range m.Providers {
		for _, arguments := range providers[name] {
			if alias, _ := arguments["alias"].(string); alias == "" {
				defaults[name] = name
			} else if slices.Contains(required.Aliases, alias) {
				passed[name+"."+alias] = name + "." + alias
			}
		}
	}
	if len(passed) > 0 {
		maps.Copy(passed, defaults)
	}
	return passed
}

// literal returns a JSON value that evaluates to v. In a configuration every string and key is a template, in which
// a user could otherwise call file().
func literal(v any) any {
	switch v := v.(type) {
	case string:
		if strings.Contains(v, "${") || strings.Contains(v, "%{") {
			return `${base64decode("` + base64.StdEncoding.EncodeToString([]byte(v)) + `")}`
		}
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = literal(item)
		}
		return items
	case object:
		fields := make(object, len(v))
		for key, field := range v {
			fields[literal(key).(string)] = literal(field)
		}
		return fields
	}
	return v
}
