package access

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

// EnvironmentsOf returns the ids of the environments that a namespace uses: those of its teams, or else those of its applications, or else
// those that allow it by name. Any other namespace uses the environment "default".
func EnvironmentsOf(ctx context.Context, res *resolve.Resolver, namespace string) (ids []string, _ error) {
	teams, err := readableTeams(ctx, res)
	if err != nil {
		return nil, err
	}
	for _, t := range teams {
		if t.Has(core.Namespace{Cluster: t.Namespace.Cluster, Name: namespace}) {
			ids = append(ids, t.Environment.String())
		}
	}
	if len(ids) > 0 {
		return slices.Compact(slices.Sorted(slices.Values(ids))), nil
	}

	applications, err := res.Applications(ctx, resolve.Filter{Namespace: namespace})
	if err != nil {
		return nil, err
	}
	for _, application := range applications {
		ids = append(ids, application.Environments...)
	}
	if len(ids) > 0 {
		return slices.Compact(slices.Sorted(slices.Values(ids))), nil
	}

	environments, err := res.ListKind(ctx, resolve.Environment, resolve.AnyGroup)
	for _, env := range environments {
		allows := slices.ContainsFunc(envsettings.AllowedNamespaces(env), func(entry string) bool { return path.Base(entry) == namespace })
		if allows || resolve.NamespaceOf(env) == namespace {
			ids = append(ids, env.ID)
		}
	}
	if len(ids) == 0 {
		ids = []string{setup.DefaultEnvironment.String()}
	}
	return ids, err
}

// NamespacesOf returns the namespaces that are known to use an environment: those of its teams, and those with the owners or the objects
// of its resources.
func NamespacesOf(ctx context.Context, res *resolve.Resolver, env resolve.Resource) (namespaces []string, _ error) {
	teams, err := readableTeams(ctx, res)
	if err != nil {
		return nil, err
	}
	for _, t := range teams {
		if t.Environment.Equal(env.ParsedID) && !t.IsPrefix() {
			namespaces = append(namespaces, t.Namespace.Name)
		}
	}

	members, err := res.ListMembers(ctx, resolve.Filter{Environment: env.ID})
	if err != nil {
		return nil, err
	}
	for _, r := range members {
		if r.Owner != nil {
			namespaces = append(namespaces, r.Owner.Namespace)
		}
		status, _ := r.Properties["status"].(map[string]any)
		outputs, _ := status["outputResources"].([]any)
		for _, output := range outputs {
			fields, _ := output.(map[string]any)
			id, _ := core.ParseID(core.StringAt(fields, "id")) // An invalid id is in no plane.
			if strings.EqualFold(id.Plane.Type, "kubernetes") && len(id.Scopes) > 0 {
				namespaces = append(namespaces, id.Scopes[0].Name)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(namespaces))), nil
}

// readableTeams is like [ListTeams], but it is no error if the user may not list them.
func readableTeams(ctx context.Context, res *resolve.Resolver) ([]team.Team, error) {
	teams, err := ListTeams(ctx, res)
	if core.IsCode(err, core.CodeForbidden) {
		return teams, nil
	}
	return teams, err
}
