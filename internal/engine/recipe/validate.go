package recipe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
)

// Validate returns the mistakes for which the recipe of a new resource would fail. Their targets are paths in its properties. It
// runs nothing and needs no secret: a registered parameter that is null counts as unknown, as do those that unknown names.
// An error means that the recipe cannot be read.
func (e *Engine) Validate(ctx context.Context, r Request, unknown []string) ([]core.Error, error) {
	env, err := e.environment(ctx, r)
	if err != nil || env.Simulated {
		return nil, err
	}
	def, err := e.definition(env, r)
	if err != nil || def.Kind == KindBuiltIn {
		return nil, err
	}
	driver, unsupported := e.driver(def.Kind, r.Resource.ID.Type())
	if unsupported != nil {
		return nil, unsupported
	}

	layers, supplied := e.layers(env, def, r), r.selection().Parameters
	for _, layer := range layers {
		for name, v := range layer {
			if v == nil && supplied[name] == nil {
				unknown = append(unknown, name)
			}
		}
	}
	def.Settings, def.Parameters = e.forReading(r.Environment), replaceParameters(layers...)
	run := Run{Definition: def, Parameters: def.Parameters, Supplied: slices.Sorted(maps.Keys(supplied)), Owner: r.Resource.ID, Request: &r}
	mistakes, err := run.checkParameters(ctx, driver, unknown)
	if err != nil || len(mistakes) > 0 || r.Properties["connections"] != nil { // The context would lack the connections.
		return mistakes, err
	}

	if run.Scope, err = e.scope(env, r); err != nil {
		return nil, err
	}
	run.Context = buildContext(env, def, run.Scope, r)
	run.Context.CloudProvider = e.cloudProviderContext(r.Resource, run.Scope)
	return run.predictRefusal(ctx, driver, unknown)
}

// predictRefusal returns the mistake for which the recipe itself would refuse a run, if there is one. A refusal is only a text, so its
// target is the first optional parameter without which the recipe would answer differently.
func (r Run) predictRefusal(ctx context.Context, driver Driver, unknown []string) ([]core.Error, error) {
	predict := func(run Run) (string, error) {
		return reading(ctx, r.Definition, func(ctx context.Context, _ Definition) (string, error) {
			return driver.PredictRefusal(ctx, run, unknown)
		})
	}
	text, err := predict(r)
	if text == "" {
		return nil, err
	}
	declared, err := reading(ctx, r.Definition, driver.Parameters)
	if err != nil {
		return nil, err
	}

	mistake := core.Error{Code: core.CodeRecipeDeployment, Target: "recipe.parameters", Message: text}
	for _, name := range r.Supplied[:min(len(r.Supplied), maxMistakes)] {
		if declared[name] == nil || isRequired(declared[name]) {
			continue
		}
		without := r
		without.Parameters = maps.Clone(r.Parameters)
		delete(without.Parameters, name)
		other, err := predict(without)
		if err != nil {
			break // The mistake is known, and only its parameter is not.
		}
		if other != text {
			mistake.Target += "." + name
			break
		}
	}
	return []core.Error{mistake}, nil
}

// maxMistakes ends the search for mistakes in parameters, of which a request may have any number.
const maxMistakes = 20

// checkParameters compares the parameters of a run with their declarations.
func (r Run) checkParameters(ctx context.Context, driver Driver, unknown []string) (mistakes []core.Error, _ error) {
	declared, err := reading(ctx, r.Definition, driver.Parameters)
	if err != nil {
		return nil, err
	}
	report := func(code core.Code, name, message string) {
		mistakes = append(mistakes, core.Error{Code: code, Target: "recipe.parameters." + core.Truncate(name, 80), Message: message})
	}

	names, given := slices.Sorted(maps.Keys(declared)), slices.AppendSeq(slices.Clone(unknown), maps.Keys(r.Parameters))
	for _, name := range names {
		if isRequired(declared[name]) && !containsFold(given, name) && name != ParameterIdentity {
			report(rule.ReasonRequired, name, "is required")
		}
		if r.Supplies(name) && r.Definition.LockedByTemplate(name, declared[name]) {
			report(rule.ReasonForbidden, name, LockedMessage)
		}
	}

	known := r.Definition
	known.Parameters = map[string]any{}
	for _, name := range r.Supplied {
		switch {
		case len(mistakes) >= maxMistakes:
			return mistakes, nil
		case !containsFold(names, name) && !IsRegistryParameter(r.Owner.Type(), name):
			report(core.CodeRecipeInvalid, name, r.describeUnknown(name, names))
		case !containsFold(unknown, name):
			known.Parameters[name] = r.Parameters[name]
		}
	}

	_, err = reading(ctx, known, func(ctx context.Context, d Definition) (any, error) { return nil, driver.CheckValues(ctx, d) })
	if !core.IsCode(err, core.CodeRecipeInvalid) {
		return mistakes, err
	}
	refused := core.AsError(err)
	return append(mistakes, *refused.WithTarget("recipe." + cmp.Or(refused.Target, "parameters"))), nil
}

// describeUnknown also suggests the type's properties, because a Recipe has them in one list with the parameters.
func (r Run) describeUnknown(name string, parameters []string) string {
	if s := r.Request.Schema; s != nil {
		parameters = append(slices.DeleteFunc(s.Properties(), s.ReadOnly), parameters...)
	}
	if near := core.Nearest(core.Truncate(name, 80), parameters); len(near) > 0 {
		return fmt.Sprintf("is unknown: did you mean %q?", near[0])
	}
	return "is unknown: radial catalog " + r.Owner.Type() + " lists the parameters"
}
