package templatefile

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
)

// setMembershipParameters sets the environment and application parameters that have no value yet.
func setMembershipParameters(
	ctx context.Context, f *cmdutil.Factory, declared map[string]template.Parameter, o ParameterOptions, g *Inputs,
) error {
	for _, flag := range []struct {
		kind  resolve.Kind
		value string
	}{{resolve.Environment, o.environment}, {resolve.Application, o.application}} {
		noun := flag.kind.Noun
		p, ok := declared[noun]
		given, isSet := g.get(noun)
		text, _ := given.(string)
		switch forAzure := flag.kind == resolve.Environment && g.mentionsAzure && !o.Local; {
		case forAzure && flag.value != "" && (!ok || isSet && !strings.HasPrefix(text, "/planes/")):
			var err error
			if g.environment, err = o.membership(ctx, f, flag.kind, p, flag.value, ""); err != nil {
				return err
			}
		case !ok && flag.value != "":
			return exit.Usagef("--%s is set, but the template has no parameter of that name", noun)
		case isSet && flag.value != "" && !strings.EqualFold(shortName(text), shortName(flag.value)):
			fmt.Fprintf(f.Term.Err, "Warning: --%s is ignored, because -p or a parameters file sets that parameter.\n", noun)
		case ok && !isSet:
			value, err := o.membership(ctx, f, flag.kind, p, flag.value, g.Environment())
			if err != nil {
				return err
			}
			if value != "" {
				g.set(p.Name, value)
			}
		}
	}
	return nil
}

// membership returns the value for the parameter of an environment or an application, or "" if there is none. It comes
// from the flag, or else from an earlier run. A required environment then defaults to the current one (radial env
// switch), and to the one named default. Both may be in a different group than the deployment.
func (o ParameterOptions) membership(
	ctx context.Context, f *cmdutil.Factory, kind resolve.Kind, p template.Parameter, name, environment string,
) (string, error) {
	implied := name == ""
	if implied && o.Kept != nil {
		kept, err := o.Kept(environment)
		if err != nil {
			return "", err
		}
		if value := kept[kind.Noun]; value != "" {
			fmt.Fprintf(f.Term.Err, "Keeping %s %s.\n", kind.Noun, ui.Printable(shortName(value)))
			return value, nil
		}
	}
	if o.Unresolved || implied && (kind != resolve.Environment || !p.Required || o.Local) {
		return name, nil
	}
	cp, err := f.Connect()
	if err != nil {
		return "", err
	}
	if implied {
		if name, err = cp.Names.CurrentEnvironmentFor(ctx, o.Group); err != nil {
			return "", err
		}
		name = cmp.Or(name, setup.DefaultName)
	}
	var r resolve.Resource
	if kind == resolve.Environment {
		r, err = cp.Names.EnvironmentFor(ctx, o.Group, name)
	} else {
		r, err = cp.Names.ApplicationFor(ctx, resolve.Filter{Group: o.Group, Environment: environment}, name)
	}
	if implied && core.IsCode(err, core.CodeNotFound) {
		return "", nil // The caller reports all missing parameters at once.
	}
	if err != nil {
		return "", err
	}
	if implied {
		cp.Names.Announce(r.ID)
	}
	return r.ParsedID.String(), nil
}

// shortName returns the last segment of an id, and a name unchanged.
func shortName(nameOrID string) string { return nameOrID[strings.LastIndexByte(nameOrID, '/')+1:] }
