package template

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// listFunction stands for every list… function: an action of a resource's
// provider that answers what GET does not.
var listFunction = &function{name: "list", min: 1, max: 3, lazy: func(e *evaluator, c *call) (any, error) {
	q := Question{Function: c.name}
	args, err := e.runtimeArguments(c)
	if err != nil {
		return nil, err
	}
	if q.Resource, q.ID, err = e.target(args); err != nil {
		return nil, err
	}
	if len(args) > 1 {
		if q.APIVersion, err = arg[string](args, 1); err != nil {
			return nil, err
		}
	} else if q.Resource == nil {
		return nil, failf("the second argument, the version of the API, is missing")
	}
	for _, a := range args[min(2, len(args)):] {
		q.Args = append(q.Args, Export(a))
	}
	return e.list(q)
}}

// invokeResourceMethod(symbol, method, [arguments]) is how Bicep writes a method of
// an imported resource, such as db.listSecrets().
func invokeResourceMethod(e *evaluator, c *call) (any, error) {
	args, err := e.runtimeArguments(c)
	if err != nil {
		return nil, err
	}
	var q Question
	if q.Function, err = arg[string](args, 1); err != nil {
		return nil, err
	}
	if !foldPrefix(q.Function, "list") {
		return nil, failf("the method %q is not supported: only methods whose names start with list are", q.Function)
	}
	if q.Resource, q.ID, err = e.target(args); err != nil {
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

// list calls an action of a resource and treats the answer as a secret.
func (e *evaluator) list(q Question) (any, error) {
	r := q.Resource
	if r != nil && r.nullIfNotFound() && e.rt != nil {
		v, err := e.read(r, r.APIVersion, false)
		if v == nil || err != nil {
			return nil, err
		}
		if err := e.step(weight(v) / bytesPerStep); err != nil {
			return nil, err
		}
	}
	// A nested deployment marks its secret outputs one by one.
	nested := r != nil && r.Deployment && !r.Existing && strings.EqualFold(q.Function, "listOutputsWithSecureValues")
	e.p.noteSecret(!nested)
	return e.ask(q)
}

// currentState is target(['full']): the resource whose body is being evaluated, as
// it is before the deployment writes it, or null if it does not exist.
func currentState(e *evaluator, c *call) (any, error) {
	r := e.resource
	if r == nil || r.Existing {
		return nil, failf("it may be used only in the body of a resource that the template deploys")
	}
	full := len(c.args) == 1
	if full {
		mode, err := e.nameArgument(c)
		if err != nil {
			return nil, err
		}
		if !strings.EqualFold(mode, "full") {
			return nil, failf("the argument must be 'full' or left out")
		}
	}
	v, err := e.ask(Question{Function: "target", Resource: r, Full: full})
	if err != nil || v == nil || !full || r.Extension == nil {
		return v, err
	}
	return envelope(r, v), nil
}

// runtimeFunctions read the state of resources.
func runtimeFunctions() []function {
	return []function{
		{name: "reference", min: 1, max: 3, lazy: reference},
		{name: "invokeResourceMethod", min: 2, max: 3, lazy: invokeResourceMethod},
		{name: "target", max: 1, lazy: currentState},
		{name: "references", min: 1, max: 2, lazy: references},
		{name: "resourceInfo", min: 1, max: 1, lazy: byName(func(e *evaluator, name string) (any, error) {
			r, err := e.named(name)
			if err != nil {
				return nil, err
			}
			o := objectOf("name", r.Name, "type", r.Type, "apiVersion", r.APIVersion)
			if r.Extension == nil {
				o.Set("id", r.ResourceID)
			}
			return o, nil
		})},
		{name: "providers", min: 1, max: 2, lazy: askAzure},
		{name: "pickZones", min: 3, max: 5, lazy: askAzure},
		{name: "toLogicalZone", min: 3, max: 3, lazy: askAzure},
		{name: "toLogicalZones", min: 3, max: 3, lazy: askAzure},
		{name: "toPhysicalZone", min: 3, max: 3, lazy: askAzure},
		{name: "toPhysicalZones", min: 3, max: 3, lazy: askAzure},
		{name: "roleDefinitions", min: 1, max: 1, lazy: askAzure},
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
		return nil, failQuoting("no resource loop has that name", "no resource loop has the name %q", name)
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
		bytes += measure(v, e.p.t.limits.Bytes).bytes
		if err := e.afford(bytes, 0); err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, nil
}

// askAzure evaluates a function that describes Azure, through [Options.Ask].
func askAzure(e *evaluator, c *call) (any, error) {
	args, err := e.arguments(c)
	if err != nil {
		return nil, err
	}
	if e.p.options.Ask == nil {
		return nil, failf("only Azure knows the answer: pass the value as a parameter")
	}
	return e.answered(e.p.options.Ask(Question{Function: c.fn.name, Args: Export(args).([]any)}))
}

// reference(name or id, [apiVersion], ['Full'])
func reference(e *evaluator, c *call) (any, error) {
	args, err := e.runtimeArguments(c)
	if err != nil {
		return nil, err
	}
	version, err := optionalArg(args, 1, "")
	if err != nil {
		return nil, err
	}
	mode, err := optionalArg(args, 2, version) // reference('symbol', 'full') is the short form of symbolic names.
	if err != nil {
		return nil, err
	}
	full := strings.EqualFold(mode, "full")
	if full && len(args) == 2 {
		version = ""
	}
	r, id, err := e.target(args)
	if err != nil {
		return nil, err
	}
	if r == nil && version == "" && !e.p.unnamed {
		return nil, failQuoting("that resource is not in the template: name the version of its API", "the resource %q is not in the template: name the version of its API as second argument", id)
	}
	if e.rt == nil && r != nil && !r.Skipped && e.p.t.nested[r.n] != nil {
		return nil, &unknownOutputs{runtimeError{"reference"}, c, r}
	}
	if e.rt == nil {
		return nil, &runtimeError{"reference"}
	}
	if r != nil {
		version = cmp.Or(version, r.APIVersion)
		return e.read(r, version, full)
	}
	return e.ask(Question{Function: "reference", ID: id, APIVersion: version, Full: full})
}

// unknownOutputs is errRuntime for a call of reference() that names a module whose
// template is at hand.
type unknownOutputs struct {
	runtimeError
	call   *call
	module *Resource
}

// checkOutputName refuses reference('module').outputs.name before the deployment if
// the module declares no such output. Otherwise it returns err, the error of x's base.
func (e *evaluator) checkOutputName(x *property, err error) error {
	var unknown *unknownOutputs
	outputs, ok := x.base.(*property)
	if !ok || !errors.As(err, &unknown) || outputs.base != unknown.call || !strings.EqualFold(outputs.name, "outputs") {
		return err
	}
	if e.p.t.nested[unknown.module.n].root.get("outputs").get(x.name) != nil {
		return err
	}
	return exprErrorf(x.off, "the outputs of %s have no property %q", unknown.module.Symbol, x.name)
}

// runtimeArguments evaluates the arguments of a function that reads resources, or refuses the call where that is not allowed.
func (e *evaluator) runtimeArguments(c *call) ([]any, error) {
	why := ""
	switch e.in {
	case inDefault:
		why = "the default of a parameter may not use " + c.name
	case inVariable:
		why = "a variable may not use " + c.name + ": use it in a resource or an output"
	case inFunction:
		why = "a function may not use " + c.name + ": pass the value as an argument"
	default:
		return e.arguments(c)
	}
	return nil, &functionError{msg: why}
}

// target finds the resource that the first argument names: one of the plan, or
// the id of another.
func (e *evaluator) target(args []any) (*Resource, string, error) {
	name, err := arg[string](args, 0)
	if err != nil {
		return nil, "", err
	}
	if strings.HasPrefix(name, "/") && len(e.p.find(name)) == 0 {
		return nil, name, nil
	}
	r, err := e.named(name)
	if err != nil {
		return nil, "", err
	}
	return r, r.ResourceID, nil
}

func (e *evaluator) named(name string) (*Resource, error) {
	matches := e.p.find(name)
	if len(matches) > 1 { // two resources of one name, of which one is skipped
		made := slices.DeleteFunc(slices.Clone(matches), func(r *Resource) bool { return r.Skipped })
		if len(made) == 1 {
			matches = made
		}
	}
	switch {
	case len(matches) == 1 && matches[0].Skipped && matches[0].Extension == nil && matches[0].ResourceID != "" && strings.HasPrefix(name, "/"):
		return matches[0], nil // read by its id, as it is
	case len(matches) == 1 && matches[0].Skipped:
		return nil, failQuoting("the resource is not deployed: its condition is false", "the resource %q is not deployed: its condition is false", name)
	case len(matches) == 1:
		return matches[0], nil
	case len(matches) > 1:
		return nil, failQuoting("the name is that of several resources", "%q names %d resources: name one of them", name, len(matches))
	case e.p.unnamed:
		return nil, &unknownInput{"the name of the resource"}
	}
	return nil, failQuoting("the template has no such resource", "the template has no resource %q%s", name, e.suggest(name, e.p.names()))
}

// read returns the live properties of a resource of the plan, or all of it.
func (e *evaluator) read(r *Resource, version string, full bool) (any, error) {
	v, err := e.readLive(r, version, full)
	if err != nil && r.nullIfNotFound() && core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	return v, err
}

func (e *evaluator) readLive(r *Resource, version string, full bool) (any, error) {
	if r.Skipped {
		return e.ask(Question{Function: "reference", ID: r.ResourceID, APIVersion: version, Full: full})
	}
	if a, ok := e.rt.(Asker); ok && full && r.Extension == nil {
		return e.answered(a.Ask(Question{Function: "reference", Resource: r, ID: r.ResourceID, APIVersion: version, Full: true}))
	}
	v, err := e.answered(e.rt.Reference(r))
	if err != nil || !full {
		return v, err
	}
	return envelope(r, v), nil
}

// envelope returns the full form of a resource of which only the properties are known.
func envelope(r *Resource, properties any) *Object {
	return objectOf("type", r.Type, "apiVersion", r.APIVersion, "properties", properties)
}

// ask puts a question to the running deployment.
func (e *evaluator) ask(q Question) (any, error) {
	if check := e.p.options.CheckQuestion; check != nil {
		if err := check(q); err != nil {
			return nil, err
		}
	}
	if a, ok := e.rt.(Asker); ok {
		return e.answered(a.Ask(q))
	}
	if e.rt == nil {
		return nil, &runtimeError{q.Function}
	}
	return nil, failf("it is not supported here: only the properties of this template's own resources can be read, with reference()")
}

func (e *evaluator) answered(v any, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	v, err = Import(v)
	e.p.noteSecret(markKnownSecrets(v, e.p.secrets.Has))
	return v, err
}
