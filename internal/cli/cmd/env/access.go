package env

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// confirmLostAccess names the teams and the objects of the namespaces that an update shuts out of an environment.
func confirmLostAccess(ctx context.Context, cp *cmdutil.ControlPlane, yes bool, before []string, env *arm.Resource) error {
	after := envsettings.AllowedNamespaces(*env)
	if !slices.ContainsFunc(before, func(entry string) bool { return !slices.Contains(after, entry) }) {
		return nil
	}

	users, err := usersOfNamespaces(ctx, cp.Names, env, func(n core.Namespace) bool { return n.AllowedBy(before) && !n.AllowedBy(after) })
	if err != nil && ctx.Err() == nil { // Taking access away may be urgent.
		cp.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: cannot tell what uses the access that is removed: %v", err)))
	}
	return cp.Term.ConfirmRemoval(yes, ui.InUse{
		What: fmt.Sprintf("this access to environment %q", env.Name), Users: users,
		Consequence: "Their pods and their data stay, but their next deployment is refused.",
	})
}

// usersOfNamespaces describes what uses an environment from the namespaces that lose it.
func usersOfNamespaces(
	ctx context.Context, res *resolve.Resolver, env *arm.Resource, loses func(core.Namespace) bool,
) (users []string, _ error) {
	teams, err := access.ListTeams(ctx, res)
	if err != nil {
		return nil, err
	}
	for _, t := range teams {
		if strings.EqualFold(t.Environment.String(), env.ID) && loses(t.Namespace) {
			users = append(users, fmt.Sprintf("team %s, in namespace %s", t.ID.Name(), t.Namespace))
		}
	}

	types, err := res.Types(ctx)
	if err != nil {
		return users, err
	}
	all, err := res.List(ctx, resolve.AnyGroup, types...)
	for _, r := range all {
		if !strings.EqualFold(core.StringAt(r.Properties, "environment"), env.ID) {
			continue
		}
		if r.Owner != nil {
			if n := core.Owner(*r.Owner).ClusterNamespace(); loses(n) {
				users = append(users, fmt.Sprintf("%s %s/%s", r.Owner.Kind, n, r.Owner.Name))
			}
		} else if n := (core.Namespace{Cluster: envsettings.Cluster(*env), Name: namespaceOfApplication(r)}); n.Name != "" && loses(n) {
			users = append(users, fmt.Sprintf("application %s, in namespace %s", r.Name, n))
		}
	}
	return users, err
}

// namespaceOfApplication returns the namespace that an application names, or "".
func namespaceOfApplication(r arm.Resource) string {
	extensions, _ := r.Properties["extensions"].([]any)
	for _, e := range extensions {
		if fields, _ := e.(map[string]any); fields["kind"] == "kubernetesNamespace" {
			return core.StringAt(fields, "namespace")
		}
	}
	return ""
}
