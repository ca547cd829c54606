package cmdutil

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// WarnOfSecretUsers prints the result of [ControlPlane.SecretsInUse].
func (cp *ControlPlane) WarnOfSecretUsers(ctx context.Context, deleted []arm.Resource) {
	uses := cp.SecretsInUse(ctx, deleted)
	for _, r := range deleted {
		cp.Term.WarnOfUsers(uses[r.ID])
	}
}

// SecretsInUse returns, by id, the secrets among resources that may be deleted to which other resources refer. Such references are
// no connections, so the graph lacks them.
func (cp *ControlPlane) SecretsInUse(ctx context.Context, deleted []arm.Resource) map[string]ui.InUse {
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
