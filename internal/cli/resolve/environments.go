package resolve

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
)

// DefaultGroup returns the group in which commands create the resources of an environment, or "" if it names none.
func DefaultGroup(env *arm.Resource) string { return core.StringAt(env.Properties, "defaultGroup") }

// NamespaceOf returns the namespace in which the recipes of an environment create objects.
func NamespaceOf(env arm.Resource) string {
	return cmp.Or(core.StringAt(env.Properties, "compute", "namespace"), core.StringAt(env.Properties, "providers", "kubernetes", "namespace"))
}

// CurrentEnvironment returns the id that radial env switch stored for this control plane, or "" if there is none.
func (res *Resolver) CurrentEnvironment() (string, error) {
	file, err := LoadContexts(res.getenv)
	if err != nil || file == nil {
		return "", err
	}
	return file.Environments[res.API.URL()], nil
}

// FindEnvironment finds an environment that is in a group or has it as its default group, or in any group. An empty name means the
// one that has that default group, or else the current one, or else "default".
func (res *Resolver) FindEnvironment(ctx context.Context, group, name string) (env Resource, err error) {
	implied := ""
	if name == "" {
		if implied, err = res.CurrentEnvironment(); err != nil {
			return env, err
		}
	}
	if env, err = res.FindKind(ctx, Environment, group, cmp.Or(name, implied, setup.DefaultName)); err == nil || group == AnyGroup {
		return env, err
	}
	owners, _ := res.withDefaultGroup(ctx, group) // The first error says more.
	if owners = keep(owners, func(id string) bool { return hasNamed([]string{id}, name) }); len(owners) == 1 {
		return res.FindKind(ctx, Environment, AnyGroup, owners[0])
	}
	return env, err
}

// withDefaultGroup returns the ids of the environments that have a group as their default group.
func (res *Resolver) withDefaultGroup(ctx context.Context, group string) (ids []string, _ error) {
	all, err := res.ListKind(ctx, Environment, AnyGroup)
	for _, env := range all {
		if strings.EqualFold(DefaultGroup(&env), group) {
			ids = append(ids, env.ID)
		}
	}
	return ids, err
}

// CheckEnvironment returns the error for a filter whose environment does not exist. It explains why nothing has passed it.
func (res *Resolver) CheckEnvironment(ctx context.Context, f Filter) error {
	if f.Environment == "" {
		return nil
	}
	_, err := res.FindKind(ctx, Environment, AnyGroup, f.Environment)
	missing, ok := errors.AsType[Missing](err)
	if !ok {
		return nil
	}

	// A team sees its applications in the default environment, but not that environment.
	applications, _ := res.ListKind(ctx, Application, AnyGroup) // The first error says more.
	if slices.ContainsFunc(applications, func(app arm.Resource) bool {
		return hasNamed(nonEmpty(core.StringAt(app.Properties, "environment")), f.Environment)
	}) {
		return nil
	}
	return missing.error
}

// EnvironmentFor finds the environment for something in a group, which may be empty. The environment itself may be in any. If
// several have the name, it is the one that is in the group or has it as its default group.
func (res *Resolver) EnvironmentFor(ctx context.Context, group, name string) (Resource, error) {
	env, err := res.FindKind(ctx, Environment, AnyGroup, name)
	if several, ok := errors.AsType[ambiguous](err); ok && group != AnyGroup {
		if preferred := keep(several.namesakes, func(r Resource) bool {
			return strings.EqualFold(r.ParsedID.Group(), group) || strings.EqualFold(DefaultGroup(r.Resource), group)
		}); len(preferred) == 1 {
			env, err = preferred[0], nil
		}
	}
	res.environment = env
	return env, err
}

// CurrentEnvironmentFor returns the id of the environment for something new in a group, which may be empty. That is the current
// one, unless the group is the default group of exactly one other. It returns "" if there is no current environment.
func (res *Resolver) CurrentEnvironmentFor(ctx context.Context, group string) (string, error) {
	current, err := res.CurrentEnvironment()
	if err != nil || current == "" || group == AnyGroup {
		return current, err
	}
	owners, err := res.withDefaultGroup(ctx, group)
	if len(owners) == 1 {
		return owners[0], err
	}
	return current, err
}

// ApplicationFor finds the application for something in the group and the environment of a filter. The application itself may be
// in another group. It may also be in another environment, if its id is given or the filter's has no default group.
func (res *Resolver) ApplicationFor(ctx context.Context, f Filter, name string) (app Resource, _ error) {
	ref, err := Parse(name)
	if err != nil {
		return app, err
	}
	filters := []Filter{f, {Environment: f.Environment}}
	if own, err := res.DefaultGroupOf(ctx, f.Environment); err != nil {
		return app, err
	} else if !ref.ID.IsZero() {
		filters = []Filter{{}}
	} else if f.Environment != "" && own == "" {
		filters = append(filters, Filter{ReadOnly: true})
	}
	for _, f := range slices.Compact(filters) {
		if app, err = res.Find(ctx, f, ref, Application); !core.IsCode(err, core.CodeNotFound) {
			break
		}
	}
	return app, err
}

// DefaultGroupOf returns "" for a text that is not the id of a readable environment. A write that uses it reports the cause.
func (res *Resolver) DefaultGroupOf(ctx context.Context, environment string) (string, error) {
	if !isEnvironmentID(environment) {
		return "", nil
	}
	if last := res.environment.Resource; last != nil && strings.EqualFold(last.ID, environment) {
		return DefaultGroup(last), nil
	}
	env, err := res.get(ctx, environment)
	if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) {
		return "", nil
	}
	return DefaultGroup(&env), err
}

// GroupFor returns the group in which a command creates resources for the environment with the given id: the one that the
// user named, or else the environment's default group, which it announces. It returns "" if there is neither.
func (res *Resolver) GroupFor(ctx context.Context, named, environment string) (string, error) {
	if named != "" {
		return named, nil
	}
	group, err := res.DefaultGroupOf(ctx, environment)
	if group != "" {
		res.notify("Using group " + group + ".")
	}
	return group, err
}
