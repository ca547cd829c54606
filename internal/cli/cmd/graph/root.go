package graph

import (
	"context"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
)

// findRoot returns what the arguments and the flags select. If that is several applications, it returns the environment or the
// installation that has them, and their ids.
func findRoot(
	ctx context.Context, names *resolve.Resolver, f resolve.Filter, args []string,
) (root resolve.Resource, only []string, err error) {
	root = resolve.Resource{ParsedID: resolve.Plane, APIVersion: setup.GroupVersion}
	switch {
	case len(args) > 0:
		root, err = names.Lookup(ctx, f, args, resolve.Application, resolve.Environment)
	case f.Application != "":
		root, err = names.Lookup(ctx, f, []string{f.Application}, resolve.Application)
	case f.Namespace != "":
		return findInNamespace(ctx, names, f, root)
	case f.Environment != "":
		root, err = names.FindEnvironment(ctx, f.Group, f.Environment)
	case f.Group != "":
		err = exit.Usagef("--group needs an application, --environment or --namespace")
	}
	return root, nil, err
}

func findInNamespace(
	ctx context.Context, names *resolve.Resolver, f resolve.Filter, installation resolve.Resource,
) (root resolve.Resource, only []string, _ error) {
	all, err := names.Applications(ctx, f)
	switch {
	case err != nil:
		return root, nil, err
	case len(all) == 0:
		return root, nil, resolve.NoApplication(f)
	case len(all) == 1:
		return all[0], nil, nil
	}

	for _, application := range all {
		only = append(only, application.ID)
	}
	return installation, only, nil
}
