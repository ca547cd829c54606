package cmdutil

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

// Stacks lists the stacks of a group, or of all groups, by name.
func (cp *ControlPlane) Stacks(ctx context.Context, group string) ([]arm.Stack, error) {
	all, err := client.Collect[arm.Stack](ctx, cp.API, resolve.GroupScope(group).Resource(stack.Type, "").String(), client.APIVersionStacks)
	SortStacks(all)
	return all, err
}

// SortStacks orders stacks by name, and namesakes by id.
func SortStacks(all []arm.Stack) {
	slices.SortFunc(all, func(a, b arm.Stack) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
}

// EnvironmentOf returns the id in a stack's parameter "environment", or "" if it has none.
func EnvironmentOf(w arm.Stack) string {
	text := stack.PlacementOf(w.Properties.Parameters)["environment"]
	if id, err := core.ParseID(text); err != nil || !core.IsEnvironment(id.Type()) {
		return ""
	}
	return text
}

// StacksOf lists the stacks of the filter's environment, and the others that were not given one.
func (cp *ControlPlane) StacksOf(ctx context.Context, f resolve.Filter) (own, unplaced []arm.Stack, _ error) {
	env, err := cp.FindEnvironment(ctx, f.Environment, f.Group)
	if err != nil {
		return nil, nil, err
	}
	all, err := cp.Stacks(ctx, f.Group)
	for _, w := range all {
		switch placed := EnvironmentOf(w); {
		case strings.EqualFold(placed, env.ID),
			placed == "" && slices.ContainsFunc(w.Properties.Environments, func(id string) bool { return strings.EqualFold(id, env.ID) }):
			own = append(own, w)
		case placed == "":
			unplaced = append(unplaced, w)
		}
	}
	return own, unplaced, err
}

// MissingStack reports that an existing environment has no stack of a name.
type MissingStack struct{ error }

// Unwrap returns the error with the code NotFound.
func (e MissingStack) Unwrap() error { return e.error }

// FindStackGroup returns the group of the stack that a name means, in which it may not exist, or "" for the group "default".
// The filter's environment decides, or else its group, or else the current environment.
func (cp *ControlPlane) FindStackGroup(ctx context.Context, f resolve.Filter, name string) (string, error) {
	if f.Environment == "" {
		return cp.currentStackGroup(ctx, f, name)
	}
	own, unplaced, err := cp.StacksOf(ctx, f)
	if err != nil {
		return "", err
	}
	if found := stacksNamed(own, name); len(found) > 0 {
		return onlyGroup(found, f.Environment)
	}
	if len(stacksNamed(unplaced, name)) > 0 {
		return "", exit.Usagef("stack %q has no parameter environment and no resource there, so --environment cannot select it: "+
			"use --group instead (see radial stack list)", name)
	}
	var names []string
	for _, w := range own {
		names = append(names, w.Name)
	}
	return "", MissingStack{resolve.NotFound("stack", name, names, "radial stack list -e "+f.Environment)}
}

// currentStackGroup prefers the stack of the current environment to that of the group "default".
func (cp *ControlPlane) currentStackGroup(ctx context.Context, f resolve.Filter, name string) (string, error) {
	current, err := cp.Names.ImpliedEnvironment(f)
	if err != nil || current == "" {
		return f.Group, err
	}
	all, err := cp.Stacks(ctx, resolve.AnyGroup)
	if err != nil {
		return "", err
	}
	var own []arm.Stack
	var other string
	for _, w := range stacksNamed(all, name) {
		if placed := EnvironmentOf(w); strings.EqualFold(placed, current) {
			own = append(own, w)
		} else if strings.EqualFold(ui.GroupFromID(w.ID), resolve.GroupOrDefault("").Group()) {
			other = placed
		}
	}
	switch {
	case len(own) > 0:
		cp.Names.Announce(current)
		return onlyGroup(own, current)
	case other != "":
		return "", cp.Names.LeaveCurrentEnvironment(f, "stack", name, current, other)
	}
	return "", nil
}

func stacksNamed(all []arm.Stack, name string) []arm.Stack {
	return slices.DeleteFunc(slices.Clone(all), func(w arm.Stack) bool { return !strings.EqualFold(w.Name, name) })
}

// onlyGroup returns the group of the namesakes in an environment, if there is only one.
func onlyGroup(namesakes []arm.Stack, environment string) (string, error) {
	var groups []string
	for _, w := range namesakes {
		groups = append(groups, ui.GroupFromID(w.ID))
	}
	if len(groups) > 1 {
		return "", exit.Usagef("environment %q has a stack %q in the groups %s: specify --group",
			ui.NameFromID(environment), namesakes[0].Name, strings.Join(groups, ", "))
	}
	return groups[0], nil
}
