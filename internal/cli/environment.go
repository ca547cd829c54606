package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
)

func environmentCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "env", Aliases: []string{"environment", "environments", "envs"}, Short: "Environments: where applications go, and who may use them",
	}
	group := c.PersistentFlags().StringP("group", "g", "", "resource group (any for what exists, default for what is created)")
	c.AddCommand(environmentList(f, group), environmentShow(f, group), environmentCreate(f, group), environmentUpdate(f, group),
		environmentDelete(f, group), environmentSwitch(f, group))
	return c
}

func environmentList(f *factory, group *string) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the environments", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			all, err := cp.names.listKind(ctx, environmentKind, *group)
			if err != nil {
				return err
			}
			t := newTable("ENVIRONMENT", "GROUP", "NAMESPACE", "ALLOWED NAMESPACES", "STATE")
			for _, r := range all {
				t.add(r.Name, groupIn(r.ID), computeNamespace(r), strings.Join(allowed(r), ","), state(r))
			}
			return showList(f.term, all, t, "There are no environments: radial env create NAME makes one.")
		}),
	}
}

func environmentShow(f *factory, group *string) *cobra.Command {
	return &cobra.Command{
		Use: "show [NAME]", Short: "Show an environment: the one that is named, or the one in use", Args: cobra.MaximumNArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			name, err := cp.names.environmentInUse(cmp.Or(args...))
			if err != nil {
				return err
			}
			r, err := cp.names.findKind(ctx, environmentKind, *group, name)
			if err != nil {
				return err
			}
			return f.term.showResource(r.Resource)
		}),
	}
}

func environmentCreate(f *factory, group *string) *cobra.Command {
	var namespace string
	var allow []string
	c := &cobra.Command{
		Use: "create NAME", Short: "Create an environment", Args: cobra.ExactArgs(1),
		Long: `Creates an environment. What recipes make for resources without a namespace of their own goes into
--namespace. Objects of a cluster may use the environment only from the namespaces that --allow-namespace
gives: a name means that namespace of cluster local, CLUSTER/NAME one of another cluster, * every one.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			id := groupOrDefault(*group).Resource(setup.EnvironmentType, args[0])
			if _, _, err := cp.api.Get(ctx, id, setup.CoreVersion); err == nil {
				return fmt.Errorf("environment %q exists already in group %q: change it with radial env update", args[0], id.Group())
			} else if !core.IsCode(err, core.CodeNotFound) {
				return err
			}
			properties := map[string]any{"compute": map[string]any{"kind": "kubernetes", "namespace": cmp.Or(namespace, args[0])}}
			if len(allow) > 0 {
				properties["allowedNamespaces"] = allow
			}
			r, err := cp.write(ctx, id, setup.CoreVersion, arm.Resource{Location: "global", Properties: properties}, "creating the environment")
			if err != nil {
				return err
			}
			return f.term.done(r, "Environment %q created in group %q. Register recipes with radial recipe register -e %s.",
				args[0], id.Group(), args[0])
		}),
	}
	c.Flags().StringVarP(&namespace, "namespace", "n", "", "namespace for what recipes make (the environment's name unless set)")
	c.Flags().StringSliceVar(&allow, "allow-namespace", nil, "namespaces whose objects may use the environment (may be repeated)")
	return c
}

func environmentUpdate(f *factory, group *string) *cobra.Command {
	var namespace string
	var allow, disallow []string
	c := &cobra.Command{
		Use: "update NAME", Short: "Change an environment", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if namespace == "" && len(allow) == 0 && len(disallow) == 0 {
				return usagef("nothing to change: give --allow-namespace, --disallow-namespace or --namespace")
			}
			ctx := c.Context()
			cp, err := f.connect()
			if err != nil {
				return err
			}
			r, err := cp.names.findKind(ctx, environmentKind, *group, args[0])
			if err != nil {
				return err
			}
			var after *arm.Resource
			err = setup.Change(ctx, cp.api, r.id, r.version, func(env *arm.Resource) bool {
				after = env
				return changeNamespaces(env, namespace, allow, disallow)
			})
			if err != nil {
				return err
			}
			who := "no namespace"
			if names := allowed(*after); len(names) > 0 {
				who = strings.Join(names, ", ")
			}
			return f.term.done(after, "Environment %q: objects may use it from %s; recipes make theirs in namespace %s.",
				args[0], who, computeNamespace(*after))
		},
	}
	c.Flags().StringVarP(&namespace, "namespace", "n", "", "namespace for what recipes make")
	c.Flags().StringSliceVar(&allow, "allow-namespace", nil, "let objects of these namespaces use it: NAME, CLUSTER/NAME, CLUSTER/* or *")
	c.Flags().StringSliceVar(&disallow, "disallow-namespace", nil, "take namespaces off the list, as they stand there")
	return c
}

// changeNamespaces applies the flags of radial env update, and reports whether the environment has changed.
func changeNamespaces(env *arm.Resource, namespace string, allow, disallow []string) bool {
	before := allowed(*env)
	now := slices.DeleteFunc(slices.Clone(before), func(n string) bool { return slices.Contains(disallow, n) })
	for _, n := range allow {
		if !slices.Contains(now, n) {
			now = append(now, n)
		}
	}
	write := !slices.Equal(before, now)
	env.Properties["allowedNamespaces"] = now
	if namespace != "" && namespace != computeNamespace(*env) {
		write = true
		setComputeNamespace(env, namespace)
	}
	return write
}

func environmentDelete(f *factory, group *string) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete an environment", Args: cobra.ExactArgs(1),
		Long: `Deletes an environment. One that applications or resources use is refused, with the list of them;
--cascade deletes those first, with everything in them.

What was adopted from a cluster comes back as long as its object there asks for it, and then waits for the
environment.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findKind(ctx, environmentKind, *group, args[0])
			if err != nil {
				return err
			}
			return cp.removeWith(ctx, removal{
				id: r.id, version: r.version, what: fmt.Sprintf("environment %q", r.id.Name()), cascade: cascade, yes: yes,
				users: countMembers(cp.names, plane, core.ID{}, r.id),
			})
		}),
	}
	confirmFlag(c, &yes)
	cascadeFlag(c, &cascade, "delete the applications and resources that use it first")
	return c
}

// allowed are the namespaces whose objects may use an environment.
func allowed(env arm.Resource) []string {
	var names []string
	switch list := env.Properties["allowedNamespaces"].(type) {
	case []any:
		for _, n := range list {
			names = append(names, fmt.Sprint(n))
		}
	case []string:
		names = list
	}
	return names
}

func computeNamespace(env arm.Resource) string {
	return cmp.Or(text(env.Properties, "compute", "namespace"), text(env.Properties, "providers", "kubernetes", "namespace"))
}

// setComputeNamespace writes the namespace to where the environment's type keeps it.
func setComputeNamespace(env *arm.Resource, namespace string) {
	if strings.HasPrefix(env.Type, "Radius.Core/") {
		setup.Object(setup.Object(env.Properties, "providers"), "kubernetes")["namespace"] = namespace
	} else {
		setup.Object(env.Properties, "compute")["namespace"] = namespace
	}
}

func environmentSwitch(f *factory, group *string) *cobra.Command {
	var unset bool
	c := &cobra.Command{
		Use: "switch NAME | --unset", Short: "Choose the environment that commands use unless told otherwise", Args: cobra.MaximumNArgs(1),
		Long: `Chooses the environment of this control plane that recipe commands, env show and resource create use where
none is named. It is kept in the file of contexts (RADIAL_CONTEXTS, else ~/.radial/contexts.yaml).`,
		RunE: func(c *cobra.Command, args []string) error {
			if unset == (len(args) == 1) {
				return usagef("name the environment to use, or give --unset")
			}
			path, err := contexts.Path(f.getenv)
			if err != nil {
				return err
			}
			file, err := contexts.Load(path)
			if err != nil {
				return err
			}
			cp, err := f.connect()
			if err != nil {
				return err
			}
			if unset {
				delete(file.Environments, cp.api.URL())
				if err := file.Save(); err != nil {
					return err
				}
				return f.term.done(map[string]any{"server": cp.api.URL()}, "No environment is chosen any more on %s.", cp.api.URL())
			}
			r, err := cp.names.findKind(c.Context(), environmentKind, *group, args[0])
			if err != nil {
				return err
			}
			if file.Environments == nil {
				file.Environments = map[string]string{}
			}
			file.Environments[cp.api.URL()] = r.id.String()
			if err := file.Save(); err != nil {
				return err
			}
			return f.term.done(map[string]any{"server": cp.api.URL(), "environment": r.ID}, "Environment %q is in use on %s.", r.Name, cp.api.URL())
		},
	}
	c.Flags().BoolVar(&unset, "unset", false, "choose none")
	return c
}
