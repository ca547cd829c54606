package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
)

func groupCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "group", Aliases: []string{"groups"}, Short: "Manage resource groups"}
	list := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the resource groups", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			all, err := cp.names.groups(ctx)
			if err != nil {
				return err
			}
			t := newTable("GROUP").withWide("ID")
			for _, r := range all {
				t.add(r.Name, r.ID)
			}
			return showList(f.term, all, t, "There are no resource groups.")
		}),
	}
	show := &cobra.Command{
		Use: "show NAME", Short: "Show a resource group", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findGroup(ctx, args[0])
			if err != nil {
				return err
			}
			return f.term.show(view{data: r, text: fields("Name", r.Name, "Id", r.ID)})
		}),
	}
	create := &cobra.Command{
		Use: "create NAME", Short: "Create a resource group", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.write(ctx, core.GroupID(args[0]), setup.GroupVersion, arm.Resource{Location: "global", Properties: map[string]any{}},
				"creating the group")
			if err != nil {
				return err
			}
			return f.term.showResult(r, "Group %q is ready.", args[0])
		}),
	}
	var yes, cascade bool
	remove := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a resource group", Args: cobra.ExactArgs(1),
		Long: `Delete a resource group. If the group is not empty, the command fails and lists its resources. Use
--cascade to delete them first.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findGroup(ctx, args[0])
			if err != nil {
				return err
			}
			id := core.GroupID(r.Name)
			return cp.removeWith(ctx, removal{
				id: id, version: setup.GroupVersion, what: fmt.Sprintf("group %q", r.Name), cascade: cascade, yes: yes,
				countDependents: countMembers(cp.names, id, core.ID{}, core.ID{}),
			})
		}),
	}
	confirmFlag(remove, &yes)
	cascadeFlag(remove, &cascade, "first delete the resources in the group")
	c.AddCommand(list, show, create, remove)
	return c
}
