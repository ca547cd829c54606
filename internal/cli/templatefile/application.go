package templatefile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

func (m membership) setApplication(ctx context.Context) (err error) {
	p, isDeclared := m.declared["application"]
	given, isSet := m.inputs.get("application")
	value, _ := given.(string)

	switch {
	case !isDeclared && m.application != "":
		return exit.Usagef("--application is set, but the template has no parameter of that name")
	case isSet && m.application != "" && !strings.EqualFold(shortName(value), shortName(m.application)):
		fmt.Fprintln(m.f.Term.Err, "Warning: --application is ignored, because -p or a parameters file sets that parameter.")
		return nil
	case isSet, !isDeclared:
		return nil
	case m.application == "":
		value, err = m.kept("application")
	case m.Unresolved:
		value = m.application
	default:
		value, err = m.findApplication(ctx)
	}

	if value != "" {
		m.inputs.set(p.Name, value)
	}
	return err
}

// findApplication returns the id of the application that --application names, which may be new.
func (m membership) findApplication(ctx context.Context) (string, error) {
	cp, err := m.f.Connect()
	if err != nil {
		return "", err
	}
	ref, err := resolve.Parse(m.application)
	if err != nil {
		return "", err
	}

	in, current := resolve.Filter{Group: m.Group, Environment: m.inputs.Environment()}, ""
	_, takesEnvironment := m.declared["environment"]
	if !takesEnvironment && ref.ID.IsZero() {
		if current, err = cp.Names.ImpliedEnvironment(in); err != nil {
			return "", err
		}
		in.Environment = cmp.Or(in.Environment, current)
		cp.Names.Choose(current)
	}

	app, err := cp.Names.ApplicationFor(ctx, in, m.application)
	isElsewhere := err == nil && !takesEnvironment && !(resolve.Filter{Environment: in.Environment}).Allows(app)
	switch {
	case isElsewhere && !ref.ID.IsZero():
		return app.ID, nil // The server refuses what would reach its environment.
	case isElsewhere, errors.As(err, new(resolve.Missing)) && ref.ID.IsZero():
		return m.planApplication(ctx, cp.Names, in.Environment, ref.Name)
	case err != nil || current == "":
		return app.ParsedID.String(), err
	}

	// Earlier releases deployed such a template to the group "default", where its resources must stay.
	cp.Names.Announce(current)
	earlier, err := cmdutil.Members(cp.Names, core.GroupID(setup.DefaultName), app.ParsedID, core.ID{})(ctx)
	if err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeForbidden) {
		return "", err
	}
	if len(earlier) == 0 {
		m.inputs.environment = current
	}
	return app.ParsedID.String(), nil
}

// planApplication returns the id that a new application gets, and leaves it to [Inputs.CreateApplication]. environment may be empty.
func (m membership) planApplication(ctx context.Context, res *resolve.Resolver, environment, name string) (string, error) {
	current, err := res.CurrentEnvironmentFor(ctx, m.Group)
	if err != nil {
		return "", err
	}
	env, err := res.EnvironmentFor(ctx, m.Group, cmp.Or(environment, current, setup.DefaultName))
	if err != nil {
		return "", err
	}
	if m.inputs.Environment() == "" {
		m.inputs.environment = env.ID
	}

	namespace, _, _ := strings.Cut(env.ParsedID.Type(), "/")
	id := resolve.GroupOrDefault(cmp.Or(m.Group, resolve.DefaultGroup(env.Resource))).Resource(namespace+"/applications", name)
	if other, err := res.Find(ctx, resolve.Filter{}, resolve.RefTo(id), resolve.Application); err == nil {
		return "", exit.Usagef("application %q of group %s belongs to environment %s: for one in %s, name another group with -g",
			name, id.Group(), other.EnvironmentName(), env.Name)
	}

	body := &arm.Resource{Location: "global", Properties: map[string]any{"environment": env.ID}}
	m.inputs.newApplication = &resolve.Resource{Resource: body, ParsedID: id, APIVersion: env.APIVersion}
	m.f.Term.PrintLine(fmt.Sprintf("Application %s is new in environment %s. A deployment creates it first.", name, env.Name))
	return id.String(), nil
}

// CreateApplication creates the application that --application names, if it is missing. A preview must not call it.
func (g *Inputs) CreateApplication(ctx context.Context, f *cmdutil.Factory) error {
	app := g.newApplication
	if app == nil {
		return nil
	}

	_, err := f.Connection.Write(ctx, app.ParsedID, app.APIVersion, app.Resource, "creating application "+app.ParsedID.Name(),
		client.Precondition{IfNoneMatch: "*"})
	if core.IsCode(err, core.CodePrecondition) { // Another deployment has been faster.
		return nil
	}
	return err
}
