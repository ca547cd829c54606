package cmdutil

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// WarnOfUses prints the result of [ControlPlane.UsesOf].
func (cp *ControlPlane) WarnOfUses(ctx context.Context, deleted []arm.Resource) {
	uses := cp.UsesOf(ctx, deleted)
	for _, r := range deleted {
		cp.Term.WarnOfUsers(uses[r.ID])
	}
}

// UsesOf returns, by id, those uses of resources that may be deleted which are no connections, so that the graph lacks them.
func (cp *ControlPlane) UsesOf(ctx context.Context, deleted []arm.Resource) map[string]ui.InUse {
	uses := cp.teamsInUse(ctx, deleted)
	maps.Copy(uses, cp.secretsInUse(ctx, deleted))
	return uses
}

// teamsInUse returns the teams whose members are in RoleBindings, which the server may not delete.
func (cp *ControlPlane) teamsInUse(ctx context.Context, deleted []arm.Resource) map[string]ui.InUse {
	uses := map[string]ui.InUse{}
	for _, r := range deleted {
		id, err := core.ParseID(r.ID)
		if err != nil || !team.IsType(id.Type()) {
			continue
		}

		stored, _, err := cp.API.Get(ctx, id, arm.TeamAPIVersion)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		} else if err != nil {
			cp.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: cannot tell who is in the RoleBindings of team %q: %v", id.Name(), err)))
			continue
		}

		if t, err := team.Parse(id, stored.Properties); err == nil && !t.IsPrefix() {
			uses[r.ID] = ui.InUse{
				What: fmt.Sprintf("team %q", id.Name()), Users: t.Properties.Members,
				Consequence: ui.Printable(fmt.Sprintf("They keep their access to namespace %s and its Secrets, unless you run "+
					"radial team delete %s -g %s first. Afterwards, radial doctor -n %s names the RoleBindings to change.",
					t.Namespace, id.Name(), id.Group(), t.Namespace.Name)),
			}
		}
	}
	return uses
}

// secretsInUse returns the secrets to which other resources refer.
func (cp *ControlPlane) secretsInUse(ctx context.Context, deleted []arm.Resource) map[string]ui.InUse {
	secrets := slices.DeleteFunc(slices.Clone(deleted), func(r arm.Resource) bool { return !recipeconfig.IsSecret(r.Type) })
	if len(secrets) == 0 {
		return nil
	}

	others, err := cp.resourcesExcept(ctx, deleted)
	if err != nil {
		cp.Term.PrintLine(fmt.Sprintf("Warning: cannot tell what uses %s: %v", ui.NameAndType(secrets[0].ID), err))
	}
	uses := map[string]ui.InUse{}
	for _, secret := range secrets {
		use := ui.InUse{What: ui.NameAndType(secret.ID), Consequence: "Without it, their recipes and workloads can fail, even in a deletion."}
		for _, r := range others {
			if paths := referencesTo(secret.ID, r); len(paths) > 0 {
				use.Users = append(use.Users, ui.Describe(r.ID, ui.GroupFromID(secret.ID))+", in "+strings.Join(paths, " and "))
			}
		}
		if len(use.Users) > 0 {
			uses[secret.ID] = use
		}
	}
	return uses
}

// resourcesExcept returns the other resources that the user may read, with their properties.
func (cp *ControlPlane) resourcesExcept(ctx context.Context, excluded []arm.Resource) ([]arm.Resource, error) {
	names, err := cp.Names.TypesInUse(ctx, resolve.AnyGroup)
	if err != nil {
		return nil, err
	}
	var types []resolve.Type
	for _, name := range names {
		if t, err := cp.Names.FindType(ctx, name); err == nil && !graph.IsAdministrative(name) {
			types = append(types, t)
		}
	}

	isExcluded := map[string]bool{}
	for _, r := range excluded {
		isExcluded[strings.ToLower(r.ID)] = true
	}
	all, err := cp.Names.List(ctx, resolve.AnyGroup, types...)
	return slices.DeleteFunc(all, func(r arm.Resource) bool { return isExcluded[strings.ToLower(r.ID)] }), err
}

// referencesTo returns the properties of a resource that have the id of a secret, or in the secret's group its name as a secretName.
func referencesTo(secret string, r arm.Resource) (paths []string) {
	sameGroup := strings.EqualFold(ui.GroupFromID(secret), ui.GroupFromID(r.ID))
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case string:
			byName := sameGroup && strings.HasSuffix(path, "secretName") && v == ui.NameFromID(secret)
			if byName || strings.EqualFold(v, secret) {
				paths = append(paths, path)
			}
		case []any:
			for i, item := range v {
				walk(fmt.Sprintf("%s[%d]", path, i), item)
			}
		case map[string]any:
			for name, item := range v {
				walk(path+"."+name, item)
			}
		}
	}

	for name, v := range r.Properties {
		if name != "status" && name != "connections" {
			walk(name, v)
		}
	}
	slices.Sort(paths)
	return paths
}
