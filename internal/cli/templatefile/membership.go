package templatefile

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
)

// membership decides the environment and the application of a template. Each comes from the parameters, or else from its flag, or
// else from an earlier run. Both may be in a different group than the deployment.
type membership struct {
	ParameterOptions
	f        *cmdutil.Factory
	declared map[string]template.Parameter
	inputs   *Inputs
}

// setMembershipParameters sets the environment and application parameters that have no value yet.
func setMembershipParameters(
	ctx context.Context, f *cmdutil.Factory, declared map[string]template.Parameter, o ParameterOptions, g *Inputs,
) error {
	m := membership{ParameterOptions: o, f: f, declared: declared, inputs: g}
	if err := m.setEnvironment(ctx); err != nil {
		return err
	}
	return m.setApplication(ctx)
}

func (m membership) setEnvironment(ctx context.Context) (err error) {
	p, isDeclared := m.declared["environment"]
	given, isSet := m.inputs.get("environment")
	value, _ := given.(string)
	isLabel := isSet && !strings.HasPrefix(strings.ToLower(value), "/planes/")

	switch {
	case m.environment == "" && (isSet || !isDeclared):
		return nil
	case m.environment == "":
		value, err = m.impliedEnvironment(ctx, p)
	case !isDeclared:
		return m.sendEnvironment(ctx)
	case isLabel && !m.Local && (m.inputs.mentionsAzure || !allows(p, shortName(m.environment))):
		return m.sendEnvironment(ctx)
	case isSet:
		return m.checkGiven(p, value)
	case !m.Local && !takesID(p):
		if err := m.sendEnvironment(ctx); err != nil {
			return err
		}
		value, err = m.kept("environment")
	default:
		value, err = m.choose(ctx, m.environment)
	}

	if value != "" {
		m.inputs.set(p.Name, value)
	}
	return err
}

// sendEnvironment gives the request the environment of --environment, for a template that has no parameter for it.
func (m membership) sendEnvironment(ctx context.Context) (err error) {
	if m.Local {
		fmt.Fprintln(m.f.Term.Err, "Warning: --environment has no effect without a server, because the template has no such parameter.")
		return nil
	}

	m.inputs.environment, err = m.choose(ctx, m.environment)
	return err
}

// checkGiven refuses a value of the parameter that contradicts --environment.
func (m membership) checkGiven(p template.Parameter, value string) error {
	if !resolve.SameEnvironment(value, m.environment) {
		other := "another value"
		if !p.Secure && value != "" {
			other = fmt.Sprintf("%.300q", value)
		}
		return exit.Usagef("--environment is %[1]s, but -p or a parameters file sets that parameter to %[2]s: "+
			"use the parameters for %[1]s, or omit --environment", m.environment, other)
	}
	if m.Unresolved {
		return nil
	}

	cp, err := m.f.Connect()
	if err == nil {
		cp.Names.Choose(value)
	}
	return err
}

// choose returns the id of the environment with a name, and keeps the command's effects inside it.
func (m membership) choose(ctx context.Context, name string) (string, error) {
	if m.Unresolved {
		return name, nil
	}

	cp, err := m.f.Connect()
	if err != nil {
		return "", err
	}
	r, err := cp.Names.EnvironmentFor(ctx, m.Group, name)
	if err != nil {
		return "", err
	}
	cp.Names.Choose(r.ID)
	return r.ParsedID.String(), nil
}

// kept returns the value of a parameter in the earlier run, or "".
func (m membership) kept(name string) (string, error) {
	if m.Kept == nil {
		return "", nil
	}

	kept, err := m.Kept(m.inputs.Environment())
	if err == nil && kept[name] != "" {
		fmt.Fprintf(m.f.Term.Err, "Keeping %s %s.\n", name, ui.Printable(shortName(kept[name])))
	}
	return kept[name], err
}

// impliedEnvironment returns the value of the parameter without --environment, or "" to leave it to the template. After that of the
// earlier run come the current environment, the parameter's default, and the environment named default.
func (m membership) impliedEnvironment(ctx context.Context, p template.Parameter) (string, error) {
	kept, err := m.kept("environment")
	if err != nil || m.Unresolved || m.Local {
		return kept, err
	}
	fallback := defaultOf(p)
	isID := strings.Contains(strings.ToLower(fallback), ".core/environments")
	if isLabel := !p.Required && !isID && !m.inputs.placesResources; isLabel { // An id in its place would rename resources.
		return kept, nil
	}

	cp, err := m.f.Connect()
	if err != nil {
		return "", err
	}
	name, err := cp.Names.CurrentEnvironmentFor(ctx, m.Group)
	if m.Group == resolve.AnyGroup {
		cp.Names.Choose(name)
	}
	switch {
	case err != nil, kept != "":
		return kept, err
	case p.Required:
		name = cmp.Or(name, setup.DefaultName)
	case name == "" && fallback != "" && !strings.ContainsAny(fallback, "/["):
		name = fallback
	case name == "", strings.EqualFold(name, fallback):
		return "", nil
	}

	r, err := cp.Names.EnvironmentFor(ctx, m.Group, name)
	if p.Required && core.IsCode(err, core.CodeNotFound) {
		return "", nil // The caller reports all missing parameters at once.
	} else if err != nil {
		return "", err
	}
	cp.Names.Announce(r.ID)
	return r.ParsedID.String(), nil
}

// defaultOf returns the default of a parameter if it is a text or an expression.
func defaultOf(p template.Parameter) string {
	var definition struct{ DefaultValue string }
	_ = json.Unmarshal(p.Definition, &definition) // Any other default names no environment.
	return definition.DefaultValue
}

// takesID reports whether the id of an environment can be the value of a parameter. One that lists labels such as "test" cannot take it.
func takesID(p template.Parameter) bool {
	allowed, isText := allowedTexts(p)
	return isText && (allowed == nil || slices.ContainsFunc(allowed, func(text string) bool { return strings.HasPrefix(text, "/") }))
}

// allows reports whether a text can be the value of a parameter.
func allows(p template.Parameter, text string) bool {
	allowed, isText := allowedTexts(p)
	return isText && (allowed == nil || slices.ContainsFunc(allowed, func(other string) bool { return strings.EqualFold(other, text) }))
}

// allowedTexts returns the allowed values of a parameter, or nil if it lists none. isText is false if its type takes no string.
func allowedTexts(p template.Parameter) (allowed []string, isText bool) {
	var definition struct{ AllowedValues []string }
	_ = json.Unmarshal(p.Definition, &definition) // A value of another type is left empty, and so matches no environment.
	return definition.AllowedValues, slices.Contains([]string{"string", "securestring", "any"}, strings.ToLower(p.Type))
}

// shortName returns the last segment of an id, and a name unchanged.
func shortName(nameOrID string) string { return nameOrID[strings.LastIndexByte(nameOrID, '/')+1:] }
