package template

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// listFunction implements every list*() function. These call a provider action that returns data that GET
// omits.
var listFunction = &function{name: "list", min: 1, max: 3, lazy: func(e *evaluator, c *call) (any, error) {
	q := Query{Function: c.name}
	args, err := e.runtimeArguments(c)
	if err != nil {
		return nil, err
	}
	if q.Resource, q.ID, err = e.resolveTarget(args); err != nil {
		return nil, err
	}
	if len(args) > 1 {
		if q.APIVersion, err = arg[string](args, 1); err != nil {
			return nil, err
		}
	} else if q.Resource == nil {
		return nil, failf("argument 2, the API version, is missing")
	}
	for _, a := range args[min(2, len(args)):] {
		q.Args = append(q.Args, Export(a))
	}
	return e.list(q)
}}

// invokeResourceMethod implements invokeResourceMethod(symbol, method, [arguments]), which Bicep emits for a
// method of an extension resource, such as db.listSecrets().
func invokeResourceMethod(e *evaluator, c *call) (any, error) {
	args, err := e.runtimeArguments(c)
	if err != nil {
		return nil, err
	}
	var q Query
	if q.Function, err = arg[string](args, 1); err != nil {
		return nil, err
	}
	if !hasPrefixFold(q.Function, "list") {
		return nil, failf("the method %q is not supported: only methods whose names start with list are", q.Function)
	}
	if q.Resource, q.ID, err = e.resolveTarget(args); err != nil {
		return nil, err
	}
	if q.Resource != nil {
		q.APIVersion = q.Resource.APIVersion
	}
	if len(args) == 3 {
		passed, err := arg[[]any](args, 2)
		if err != nil {
			return nil, err
		}
		q.Args = Export(passed).([]any)
	}
	return e.list(q)
}

// list calls an action of a resource and treats the result as a secret.
func (e *evaluator) list(q Query) (any, error) {
	r := q.Resource
	if r != nil && r.NullIfNotFound() && e.rt != nil {
		v, err := e.read(r, r.APIVersion, false)
		if v == nil || err != nil {
			return nil, err
		}
		if err := e.step(argumentBytes(v) / bytesPerStep); err != nil {
			return nil, err
		}
	}
	// A nested deployment marks its secret outputs one by one.
	nested := r != nil && r.Deployment && !r.Existing && strings.EqualFold(q.Function, "listOutputsWithSecureValues")
	e.p.noteSecret(!nested)
	return e.query(q)
}

// currentState implements target(['full']). It returns the resource whose body is being evaluated, in its state
// before the deployment writes it, or null if it does not exist.
func currentState(e *evaluator, c *call) (any, error) {
	r := e.resource
	if r == nil || r.Existing {
		return nil, failf("allowed only in the body of a resource that the template deploys")
	}
	full := len(c.args) == 1
	if full {
		mode, err := e.nameArgument(c)
		if err != nil {
			return nil, err
		}
		if !strings.EqualFold(mode, "full") {
			return nil, failf("the argument must be 'full' or omitted")
		}
	}
	v, err := e.query(Query{Function: "target", Resource: r, Full: full})
	if err != nil || v == nil || !full || r.Extension == nil {
		return v, err
	}
	return envelope(r, v), nil
}

// runtimeFunctions returns the functions that read the state of resources.
func runtimeFunctions() []function {
	return []function{
		{name: "reference", min: 1, max: 3, lazy: reference},
		{name: "invokeResourceMethod", min: 2, max: 3, lazy: invokeResourceMethod},
		{name: "target", max: 1, lazy: currentState},
		{name: "references", min: 1, max: 2, lazy: references},
		{name: "resourceInfo", min: 1, max: 1, lazy: byName(func(e *evaluator, name string) (any, error) {
			r, err := e.findResource(name)
			if err != nil {
				return nil, err
			}
			o := objectOf("name", r.Name, "type", r.Type, "apiVersion", r.APIVersion)
			if r.Extension == nil {
				o.Set("id", r.ResourceID)
			}
			return o, nil
		})},
		{name: "providers", min: 1, max: 2, lazy: queryAzure},
		{name: "pickZones", min: 3, max: 5, lazy: queryAzure},
		{name: "toLogicalZone", min: 3, max: 3, lazy: queryAzure},
		{name: "toLogicalZones", min: 3, max: 3, lazy: queryAzure},
		{name: "toPhysicalZone", min: 3, max: 3, lazy: queryAzure},
		{name: "toPhysicalZones", min: 3, max: 3, lazy: queryAzure},
		{name: "roleDefinitions", min: 1, max: 1, lazy: queryAzure},
	}
}

func references(e *evaluator, c *call) (any, error) {
	args, err := e.runtimeArguments(c)
	if err != nil {
		return nil, err
	}
	name, err := arg[string](args, 0)
	if err != nil {
		return nil, err
	}
	if !e.p.loopNames[strings.ToLower(name)] {
		return nil, failWithRedacted("no resource loop has that name", "no resource loop has the name %q", name)
	}
	mode, err := optionalArg(args, 1, "")
	if err != nil {
		return nil, err
	}
	if e.rt == nil {
		return nil, &runtimeError{"references"}
	}
	out, bytes := []any{}, 0
	for _, r := range e.p.loopMembers(name) {
		if r.Skipped {
			continue
		}
		v, err := e.read(r, r.APIVersion, strings.EqualFold(mode, "full"))
		if err != nil {
			return nil, err
		}
		if o, ok := v.(*orderedMap); ok && r.Deployment {
			o.Set("name", r.Name) // Bicep reads the name of a module from here, as in map(modules, m => m.name).
		}
		bytes += measure(v, e.p.t.limits.Bytes).bytes
		if err := e.checkBudget(bytes, 0); err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, nil
}

// queryAzure evaluates a function that only Azure can answer.
func queryAzure(e *evaluator, c *call) (any, error) {
	args, err := e.arguments(c)
	if err != nil {
		return nil, err
	}
	v, err := e.queryAzure(c.fn.name, Export(args).([]any))
	if v == nil && err == nil {
		return nil, failf("this value is available only in Azure: deploy with an environment that has providers.azure, " +
			"or pass the value as a parameter")
	}
	return v, err
}

// reference implements reference(nameOrID, [apiVersion], ['Full']).
func reference(e *evaluator, c *call) (any, error) {
	args, err := e.runtimeArguments(c)
	if err != nil {
		return nil, err
	}
	version, err := optionalArg(args, 1, "")
	if err != nil {
		return nil, err
	}
	mode, err := optionalArg(args, 2, version) // With symbolic names, reference('symbol', 'full') may omit the version.
	if err != nil {
		return nil, err
	}
	full := strings.EqualFold(mode, "full")
	if full && len(args) == 2 {
		version = ""
	}
	r, id, err := e.resolveTarget(args)
	if err != nil {
		return nil, err
	}
	if r == nil && version == "" && !e.p.hasUnknownNames {
		return nil, failWithRedacted("the resource is not in the template: pass its API version as the second argument",
			"the resource %q is not in the template: pass its API version as the second argument", id)
	}
	if e.rt == nil && r != nil && !r.Skipped {
		return e.assume(Query{Function: "reference", Resource: r, Full: full}, &unknownStateError{runtimeError{"reference"}, c, r})
	}
	if e.rt == nil {
		return e.assume(Query{Function: "reference", ID: id, APIVersion: version, Full: full}, &runtimeError{"reference"})
	}
	if r != nil {
		version = cmp.Or(version, r.APIVersion)
		return e.read(r, version, full)
	}
	return e.query(Query{Function: "reference", ID: id, APIVersion: version, Full: full})
}

// unknownStateError is the errRuntime of a reference() to a resource of the expansion.
type unknownStateError struct {
	runtimeError
	call     *call
	resource *Resource
}

// checkOutputName rejects reference('module').outputs.name before the deployment if
// the module declares no such output. Otherwise it returns err, the error of x's base.
func (e *evaluator) checkOutputName(x *property, err error) error {
	var unknown *unknownStateError
	outputs, ok := x.base.(*property)
	if !ok || !errors.As(err, &unknown) || outputs.base != unknown.call || !strings.EqualFold(outputs.name, "outputs") {
		return err
	}
	if module := e.p.t.nested[unknown.resource.n]; module == nil || module.root.get("outputs").get(x.name) != nil {
		return err
	}
	return exprErrorf(x.off, "the outputs of %s have no property %q", unknown.resource.Symbol, x.name)
}

// runtimeArguments evaluates the arguments of a function that reads resources, or rejects the call where that is not allowed.
func (e *evaluator) runtimeArguments(c *call) ([]any, error) {
	reason := ""
	switch e.in {
	case inDefault:
		reason = "the default of a parameter may not use " + c.name
	case inVariable:
		reason = "a variable may not use " + c.name + ": use it in a resource or an output"
	case inFunction:
		reason = "a function may not use " + c.name + ": pass the value as an argument"
	default:
		return e.arguments(c)
	}
	return nil, &functionError{msg: reason}
}

// resolveTarget resolves the first argument to a resource of the expansion and its ID, or to just the ID of an
// external resource.
func (e *evaluator) resolveTarget(args []any) (*Resource, string, error) {
	name, err := arg[string](args, 0)
	if err != nil {
		return nil, "", err
	}
	if strings.HasPrefix(name, "/") && len(e.p.find(name)) == 0 {
		return nil, name, nil
	}
	r, err := e.findResource(name)
	if err != nil {
		return nil, "", err
	}
	return r, r.ResourceID, nil
}

func (e *evaluator) findResource(name string) (*Resource, error) {
	matches := e.p.find(name)
	if len(matches) > 1 { // Resources may share a name if all but one are skipped.
		deployed := slices.DeleteFunc(slices.Clone(matches), func(r *Resource) bool { return r.Skipped })
		if len(deployed) == 1 {
			matches = deployed
		}
	}
	switch {
	case len(matches) == 1 && matches[0].Skipped && matches[0].Extension == nil && matches[0].ResourceID != "" && strings.HasPrefix(name, "/"):
		return matches[0], nil // A skipped resource can still be read by its ID.
	case len(matches) == 1 && matches[0].Skipped:
		return nil, failWithRedacted("the resource is not deployed: its condition is false",
			"the resource %q is not deployed: its condition is false", name)
	case len(matches) == 1:
		return matches[0], nil
	case len(matches) > 1:
		return nil, failWithRedacted("the name matches several resources", "%q matches %d resources: specify one of them", name, len(matches))
	case e.p.hasUnknownNames:
		return nil, &unknownInputError{"the name of the resource"}
	}
	return nil, failWithRedacted("the template has no such resource", "the template has no resource %q%s", name, e.suggest(name, e.p.names()))
}

// read returns the live properties of a resource of the expansion, or the whole resource if full is set.
func (e *evaluator) read(r *Resource, version string, full bool) (any, error) {
	v, err := e.readLive(r, version, full)
	if err != nil && r.NullIfNotFound() && core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	return v, err
}

func (e *evaluator) readLive(r *Resource, version string, full bool) (any, error) {
	if r.Skipped {
		return e.query(Query{Function: "reference", ID: r.ResourceID, APIVersion: version, Full: full})
	}
	if a, ok := e.rt.(Querier); ok && full && r.Extension == nil {
		return e.importResponse(a.Query(Query{Function: "reference", Resource: r, ID: r.ResourceID, APIVersion: version, Full: true}))
	}
	v, err := e.importState(r)
	if err != nil || !full {
		return v, err
	}
	return envelope(r, v), nil
}

// envelope returns the full form of a resource of which only the properties are known.
func envelope(r *Resource, properties any) *orderedMap {
	return objectOf("type", r.Type, "apiVersion", r.APIVersion, "properties", properties)
}

// query sends a query to the running deployment.
func (e *evaluator) query(q Query) (any, error) {
	if check := e.p.options.CheckQuery; check != nil {
		if err := check(q); err != nil {
			return nil, err
		}
	}
	if a, ok := e.rt.(Querier); ok {
		return e.importResponse(a.Query(q))
	}
	if e.rt == nil {
		return e.assume(q, &runtimeError{q.Function})
	}
	return nil, failf("not supported here: only the properties of this template's own resources can be read, with reference()")
}

// importState converts a live resource once for all references in the properties of another. Each of them looks for secrets again,
// because the evaluation may have found more in between.
func (e *evaluator) importState(r *Resource) (any, error) {
	state, err := e.rt.Reference(r)
	if converted, found := e.states[r]; found {
		return e.importResponse(converted, err)
	}

	converted, err := e.importResponse(state, err)
	if err == nil && e.states != nil {
		e.states[r] = converted
	}
	return converted, err
}

func (e *evaluator) importResponse(v any, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	v, err = importValue(v)
	if _, predicts := e.rt.(*predictor); predicts {
		markPartial(v)
	}
	e.noteOrigin("", nil, recipeStatus(v, "computedValues"), false) // The run of that recipe has found them to be public.
	e.p.noteSecret(markKnownSecrets("", v, e.p.returnsSecret))
	return v, err
}
