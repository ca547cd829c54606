package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/template"
)

// parameterOptions are the flags that give values to the parameters of a template.
type parameterOptions struct {
	parameters, files        []string
	environment, application string
	// local is set if there is no control plane to look up the default environment in.
	local bool
	// partial allows required parameters to have no value.
	partial bool
}

func (o *parameterOptions) addFlags(c *cobra.Command) {
	c.Flags().StringArrayVarP(&o.parameters, "parameters", "p", nil,
		"template parameter as name=value or name=@file, or a parameters file as @file (may be repeated)")
	c.Flags().StringArrayVar(&o.files, "parameters-file", nil, "parameters file, equivalent to -p @file (may be repeated)")
}

func (o *parameterOptions) addMembershipFlags(c *cobra.Command) {
	c.Flags().StringVarP(&o.environment, "environment", "e", "", "environment to pass as the template's \"environment\" parameter")
	c.Flags().StringVarP(&o.application, "application", "a", "", "application to pass as the template's \"application\" parameter")
}

// templateInputs are the parameter values and extension configurations of a deployment.
type templateInputs struct {
	parameters map[string]any
	extensions map[string]map[string]any
}

func newTemplateInputs() templateInputs {
	return templateInputs{parameters: map[string]any{}, extensions: map[string]map[string]any{}}
}

// set sets a parameter, replacing any earlier value. Names are case-insensitive.
func (g *templateInputs) set(name string, v any) {
	maps.DeleteFunc(g.parameters, func(k string, _ any) bool { return strings.EqualFold(k, name) })
	g.parameters[name] = v
}

func (g *templateInputs) has(name string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(g.parameters)), func(k string) bool { return strings.EqualFold(k, name) })
}

// readTemplate reads a template from a file or from standard input, and gathers its inputs. It compiles Bicep.
func readTemplate(ctx context.Context, f *factory, file string, o parameterOptions) ([]byte, templateInputs, error) {
	g := newTemplateInputs()
	text, err := templateText(ctx, f, file, &g)
	if err != nil {
		return nil, g, err
	}
	t, err := template.Parse(text)
	if err != nil {
		return nil, g, fmt.Errorf("%s: %w", file, err)
	}
	g, err = deployParameters(ctx, f, t, o, g)
	return text, g, err
}

// templateText returns the ARM JSON of a file. For a .bicepparam file, it returns the template that the file uses and
// adds the file's values to g.
func templateText(ctx context.Context, f *factory, file string, g *templateInputs) ([]byte, error) {
	if workspace.IsSource(file) {
		compiled, err := f.compileBicep(ctx, file)
		switch {
		case err != nil:
			return nil, err
		case compiled.Template == nil:
			return nil, noTemplateError(file)
		case compiled.Parameters != nil:
			err = g.addParametersFile(f, file, compiled.Parameters)
		}
		return compiled.Template, err
	}
	text, err := readLimited(file, f.term.In)
	if err != nil {
		return nil, fmt.Errorf("cannot read the template: %w", err)
	}
	if file == "-" && len(bytes.TrimSpace(text)) == 0 {
		return nil, usagef("standard input is empty: expected a template")
	}
	return text, nil
}

// templateProperties returns the properties that the requests for deployments and for stacks share.
func templateProperties(text []byte, g templateInputs) map[string]any {
	properties := map[string]any{"template": string(text)}
	if json.Valid(text) {
		properties["template"] = json.RawMessage(text)
	}
	parameters := map[string]any{}
	for name, v := range g.parameters {
		parameters[name] = map[string]any{"value": v}
	}
	properties["parameters"] = parameters
	if len(g.extensions) > 0 {
		properties["extensionConfigs"] = g.extensions
	}
	return properties
}

// deployParameters adds the values of the flags to g. Later values override earlier ones.
func deployParameters(ctx context.Context, f *factory, t *template.Template, o parameterOptions, g templateInputs) (templateInputs, error) {
	declared := map[string]template.Parameter{}
	var names []string
	for _, p := range t.Parameters() {
		declared[strings.ToLower(p.Name)] = p
		names = append(names, p.Name)
	}
	for _, file := range o.files {
		if err := readParametersFile(ctx, f, file, &g); err != nil {
			return g, err
		}
	}
	for _, arg := range o.parameters {
		if file, ok := strings.CutPrefix(arg, "@"); ok || workspace.IsParameters(arg) && !strings.Contains(arg, "=") {
			if err := readParametersFile(ctx, f, file, &g); err != nil {
				return g, err
			}
			continue
		}
		name, value, ok := strings.Cut(arg, "=")
		if !ok || name == "" {
			return g, usagef("-p %s is not one of name=value, name=@file, @file", arg)
		}
		p, ok := declared[strings.ToLower(name)]
		if !ok {
			return g, usagef("the template has no parameter %q%s", name, declaredParametersHint(names))
		}
		v, err := parameterValue(p, value)
		if err != nil {
			return g, err
		}
		g.set(p.Name, v)
	}
	if err := setMembershipParameters(ctx, f, declared, o, &g); err != nil {
		return g, err
	}
	var missing []string
	for _, p := range t.Parameters() {
		if p.Required && !g.has(p.Name) {
			missing = append(missing, fmt.Sprintf("%s (%s)", p.Name, p.Type))
		}
	}
	if len(missing) > 0 && !o.partial {
		return g, usagef("the template has no default for %s: set values with -p NAME=VALUE, -p NAME=@FILE or -p @FILE",
			strings.Join(missing, ", "))
	}
	return g, nil
}

func declaredParametersHint(names []string) string {
	if len(names) == 0 {
		return ": it has none"
	}
	return ": it has " + strings.Join(names, ", ")
}

// parameterValue parses a value according to the parameter's declared type.
func parameterValue(p template.Parameter, value string) (any, error) {
	from := "-p " + p.Name
	if file, ok := strings.CutPrefix(value, "@"); ok {
		raw, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("-p %s=@%s: %w", p.Name, file, err)
		}
		if raw, err = fileText(file, raw); err != nil {
			return nil, err
		}
		value, from = strings.TrimSuffix(strings.TrimSuffix(string(raw), "\n"), "\r"), file
		if value == "" {
			return nil, usagef("%s is empty: write the value into it, or use -p %s= for an empty string", file, p.Name)
		}
	}
	if v, ok := namedTypeValue(p, value); ok {
		return v, nil
	}
	switch strings.ToLower(p.Type) {
	case "string", "securestring":
		return value, nil
	case "int":
		n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
		if err != nil {
			return nil, usagef("%s: parameter %s must be an integer", from, p.Name)
		}
		return n, nil
	case "bool":
		switch strings.ToLower(strings.TrimSpace(value)) {
		case "true":
			return true, nil
		case "false":
			return false, nil
		}
		return nil, usagef("%s: parameter %s must be true or false", from, p.Name)
	}
	if p.Type == "any" {
		v, err := jsonOrText(value)
		if err != nil {
			return nil, usagef("%s: %w", from, err)
		}
		return v, nil
	}
	var v any
	if err := document.DecodeJSON([]byte(value), &v); err != nil {
		return nil, usagef("%s: parameter %s is of type %s and must be JSON: %w", from, p.Name, p.Type, err)
	}
	return v, nil
}

// namedTypeValue decodes a JSON string or null that is given for a parameter declared with $ref. The first release
// accepted only JSON for such parameters, and scripts that were written for it keep their meaning.
func namedTypeValue(p template.Parameter, value string) (v any, ok bool) {
	var declaration struct {
		Ref string `json:"$ref"`
	}
	if json.Unmarshal(p.Definition, &declaration) != nil || declaration.Ref == "" || document.DecodeJSON([]byte(value), &v) != nil {
		return nil, false
	}
	_, isString := v.(string)
	return v, isString || v == nil
}

// readParametersFile adds the values in a JSON or .bicepparam file to g.
func readParametersFile(ctx context.Context, f *factory, file string, g *templateInputs) error {
	if workspace.IsParameters(file) {
		compiled, err := f.compileBicep(ctx, file)
		if err != nil {
			return err
		}
		return g.addParametersFile(f, file, compiled.Parameters)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("cannot read the parameters file: %w", err)
	}
	return g.addParametersFile(f, file, raw)
}

// addParametersFile adds the values in the JSON of a parameters file. Its references are resolved locally, because the
// server has no key vault.
func (g *templateInputs) addParametersFile(f *factory, file string, raw []byte) error {
	parsed, err := template.ParseParameters(raw)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	values, extensions, err := parsed.Values(template.ParameterSources{Input: func(name string, d template.InputDefinition) (any, error) {
		return externalInput(f.getenv, name, d)
	}})
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	for name, v := range values {
		g.set(name, v)
	}
	maps.Copy(g.extensions, extensions)
	return nil
}

// externalInput resolves an external input of a compiled parameters file.
func externalInput(getenv func(string) string, name string, d template.InputDefinition) (any, error) {
	if !strings.EqualFold(d.Kind, "sys.envVar") {
		return nil, core.Errorf(core.CodeInvalidTemplate,
			"external input %q has unsupported kind %q: only sys.envVar (an environment variable) is supported", name, d.Kind)
	}
	variable, _ := d.Config.(string)
	if o, ok := d.Config.(map[string]any); ok {
		variable, _ = o["name"].(string)
	}
	v := getenv(variable)
	if v == "" {
		return nil, core.Errorf(core.CodeInvalidTemplate, "external input %q refers to environment variable %s, which is not set",
			name, variable)
	}
	return v, nil
}

// setMembershipParameters sets the environment and application parameters from --environment and --application.
// A required environment defaults to the current one (radial env switch), and then to the one named default.
// Both may be in a different group than the deployment.
func setMembershipParameters(
	ctx context.Context, f *factory, declared map[string]template.Parameter, o parameterOptions, g *templateInputs,
) error {
	setFromFlag := func(kind coreKind, name string) error {
		p, ok := declared[kind.noun]
		if !ok && name != "" {
			return usagef("--%s is set, but the template has no parameter of that name", kind.noun)
		}
		if !ok || g.has(kind.noun) {
			return nil
		}
		implied := name == ""
		if implied && (kind != environmentKind || !p.Required || o.local) {
			return nil
		}
		cp, err := f.connect()
		if err != nil {
			return err
		}
		if implied {
			if name, err = cp.names.environmentOrDefault(""); err != nil {
				return err
			}
		}
		r, err := cp.names.findKind(ctx, kind, anyGroup, name)
		if implied && core.IsCode(err, core.CodeNotFound) {
			return nil // The caller reports all missing parameters at once.
		}
		if err != nil {
			return err
		}
		if implied {
			fmt.Fprintf(f.term.Err, "Using environment %s.\n", r.id.Name())
		}
		g.set(p.Name, r.id.String())
		return nil
	}
	if err := setFromFlag(environmentKind, o.environment); err != nil {
		return err
	}
	return setFromFlag(applicationKind, o.application)
}
