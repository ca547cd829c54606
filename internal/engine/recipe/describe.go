package recipe

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
)

// ResultNames has the names of a recipe's values and secrets, as far as its source shows them without a run.
type ResultNames struct {
	// Always reports for each name whether every run returns it.
	Always map[string]bool
	// Incomplete means that a run may return further names.
	Incomplete bool
}

// With returns the names of a result that has the fields of both n and other.
func (n ResultNames) With(other ResultNames) ResultNames {
	both := ResultNames{Always: map[string]bool{}, Incomplete: n.Incomplete || other.Incomplete}
	maps.Copy(both.Always, n.Always)
	for name, always := range other.Always {
		both.Always[name] = both.Always[name] || always
	}
	return both
}

// Or returns the names of a result that is either n or other.
func (n ResultNames) Or(other ResultNames) ResultNames {
	either := n.With(other)
	for name := range either.Always {
		either.Always[name] = n.Always[name] && other.Always[name]
	}
	return either
}

// NamesOf returns names that every run returns.
func NamesOf(names ...string) ResultNames {
	n := ResultNames{Always: map[string]bool{}}
	for _, name := range names {
		n.Always[name] = true
	}
	return n
}

// Description is what someone who requests a resource needs to know about its recipe. It has no registered value.
type Description struct {
	// Required holds the declarations of the parameters that each resource must set, and Optional those of the others.
	Required, Optional map[string]json.RawMessage
	// Registered names the parameters that the environment gives a value, and Marks say which of them are secrets.
	Registered []string
	Marks      secrecy.Marks
	Results    ResultNames
	// Locked names the parameters that the template locks.
	Locked []string
	// Kind is that of the recipe's template.
	Kind string
}

// Describe fetches a registered recipe and describes it. It runs nothing.
func (e *Engine) Describe(ctx context.Context, environment core.Resource, resourceType, name string) (Description, error) {
	def, declared, err := e.Parameters(ctx, environment, resourceType, name)
	if err != nil {
		return Description{}, err
	}
	env, _ := ReadEnvironment(ctx, environment, NoPacks) // Parameters has reported any error.
	given := slices.Collect(maps.Keys(replaceParameters(def.Parameters, env.parametersFor(def, resourceType, e.o.Canonical))))
	d := Description{Required: map[string]json.RawMessage{}, Optional: map[string]json.RawMessage{}, Marks: def.Marks, Kind: def.Kind}
	for name, declaration := range declared {
		registered := containsFold(given, name)
		if registered {
			d.Registered = append(d.Registered, name)
		}
		if def.LockedByTemplate(name, declaration) {
			d.Locked = append(d.Locked, name)
		}
		if registered || !isRequired(declaration) {
			d.Optional[name] = declaration
		} else {
			d.Required[name] = declaration
		}
	}
	driver, _ := e.driver(def.Kind, resourceType)
	if len(def.Outputs) > 0 {
		d.Results = def.MappedNames()
	} else {
		d.Results, err = reading(ctx, def, driver.ResultNames)
	}
	return d, err
}
