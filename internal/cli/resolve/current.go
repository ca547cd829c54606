package resolve

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
)

// A name is looked up in the current environment unless a group or an environment is given. Only a command that changes nothing
// may find it in another.

// ImpliedEnvironment returns the id of the current environment if it narrows a filter, and otherwise "".
func (res *Resolver) ImpliedEnvironment(f Filter) (string, error) {
	if f.Group != AnyGroup || f.Environment != "" || isID(f.Application) {
		return "", nil
	}
	return res.CurrentEnvironment()
}

func isID(nameOrID string) bool { return nameOrID != ui.NameFromID(nameOrID) }

// Announce tells the user, once, in which environment a name was found.
func (res *Resolver) Announce(environment string) {
	if res.announced != environment {
		res.announced = environment
		res.notify("Using environment " + ui.NameFromID(environment) + ".")
	}
}

// LeaveCurrentEnvironment decides about a name that only another environment than the current one has.
func (res *Resolver) LeaveCurrentEnvironment(f Filter, noun, name, current, other string) error {
	if !f.ReadOnly {
		return exit.Usagef("%s %q belongs to environment %s, but the current one is %s: specify --environment",
			noun, name, ui.NameFromID(other), ui.NameFromID(current))
	}
	res.Announce(other)
	return nil
}

// placed is a resource with the id of its environment, which is empty if it has none or the user may not know it.
type placed struct {
	arm.Resource
	environment string
}

// narrow returns those of the namesakes that are in the current environment, if that narrows the filter and has any.
func (res *Resolver) narrow(f Filter, namesakes []placed, noun, name string) ([]placed, error) {
	current, err := res.ImpliedEnvironment(f)
	if err != nil || current == "" || isID(name) {
		return namesakes, err
	}
	own := slices.DeleteFunc(slices.Clone(namesakes), func(r placed) bool { return !strings.EqualFold(r.environment, current) })
	switch {
	case len(own) > 0:
		res.Announce(current)
		return own, nil
	case len(namesakes) == 1 && namesakes[0].environment != "":
		return namesakes, res.LeaveCurrentEnvironment(f, noun, name, current, namesakes[0].environment)
	}
	return namesakes, nil
}
