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
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	contextVariable = module.ContextVariable
	// lineageVariable receives [tfstate.Session.Lineage], if the module declares it.
	lineageVariable = "radial_lineage"
	// moduleName does not depend on the recipe's name, because renaming a module replaces all its resources.
	moduleName   = "recipe"
	modulePrefix = "module." + moduleName + "."
)

type object = map[string]any

// inputs returns the module's arguments as plain JSON values, with their placeholders expanded. It adds the context if the module
// takes it.
func inputs(m *module.Module, run recipe.Run) (values object, err error) {
	invalid := func(name, problem string) error {
		return core.Errorf(core.CodeRecipeInvalid, "the parameter %q %s", name, problem).WithTarget("parameters." + name)
	}
	if name := run.SuppliedLockedParameter(); name != "" {
		return nil, invalid(name, "may be set only by the recipe's registration: remove it")
	}

	expand, arguments := recipe.ExpandParameters, object{}
	if m.TakesContext {
		expand, arguments[contextVariable] = recipe.ExpandValid, run.Context
	}
	if _, declared := m.Variables[lineageVariable]; declared {
		arguments[lineageVariable] = "" // completeRoot sets it, because the state is not open yet.
	}
	if _, declared := m.Variables[observedVariable]; declared {
		arguments[observedVariable] = object{} // planWithObserved sets it.
	}
	parameters, err := expand(run.Parameters, run.Context, run.Supplied...)
	if err != nil {
		return nil, err
	}
	variables := slices.DeleteFunc(slices.Sorted(maps.Keys(m.Variables)), func(name string) bool { return arguments[name] != nil })
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		i := slices.Index(variables, name)
		if i < 0 { // The layers of parameters override each other in any case.
			i = slices.IndexFunc(variables, func(v string) bool { return strings.EqualFold(v, name) })
		}
		switch {
		case i < 0 && strings.EqualFold(name, contextVariable):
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

// isContext reports whether a variable receives the recipe's context.
func isContext(m *module.Module, variable string) bool {
	return m.TakesContext && variable == contextVariable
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

// editRoot changes rootFile.
func (w *workspace) editRoot(edit func(root *rootModule) error) error {
	var root rootModule
	data, err := w.dir.ReadFile(rootFile)
	if err == nil {
		err = document.Unmarshal(data, &root)
	}
	if err != nil {
		return dirError(err)
	}
	if err := edit(&root); err != nil {
		return err
	}
	if data, err = json.Marshal(root); err == nil {
		err = w.dir.WriteFile(rootFile, data, 0o600)
	}
	if err != nil {
		return dirError(err)
	}
	return nil
}

// rootConfiguration returns the main.tf.json that calls the module with arguments that are the result of literal.
func rootConfiguration(m *module.Module, arguments, outputs object, providers providerBlocks) ([]byte, error) {
	call := maps.Clone(arguments)
	call["source"] = "./" + path.Join(packageDir, m.Dir)
	if passed := passedProviders(m, providers); len(passed) > 0 {
		call["providers"] = passed
	}
	root := rootModule{Module: object{moduleName: call}, Output: outputs}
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
func literal(v any) any { return markedLiteral("", v, nil) }

// markedLiteral is like literal, and marks the strings and numbers of a named field that reveal one of the secrets as sensitive.
func markedLiteral(name string, v any, secrets *redact.Values) any {
	switch v := v.(type) {
	case string:
		if secrets.RevealsField(name, v) {
			return "${sensitive(" + quote(v) + ")}"
		} else if strings.Contains(v, "${") || strings.Contains(v, "%{") {
			return "${" + quote(v) + "}"
		}
	case json.Number:
		if secrets.RevealsField(name, v) {
			return "${sensitive(" + v.String() + ")}"
		}
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = markedLiteral(name, item, secrets)
		}
		return items
	case object:
		fields := make(object, len(v))
		for key, field := range v {
			fields[literal(key).(string)] = markedLiteral(key, field, secrets)
		}
		return fields
	}
	return v
}

// quote returns an expression that evaluates to a text.
func quote(text string) string {
	return `base64decode("` + base64.StdEncoding.EncodeToString([]byte(text)) + `")`
}
