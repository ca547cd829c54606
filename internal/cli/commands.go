package cli

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmd/adopt"
	"github.com/radial-project/radial/internal/cli/cmd/app"
	"github.com/radial-project/radial/internal/cli/cmd/audit"
	"github.com/radial-project/radial/internal/cli/cmd/bicep"
	"github.com/radial-project/radial/internal/cli/cmd/cluster"
	"github.com/radial-project/radial/internal/cli/cmd/dashboard"
	"github.com/radial-project/radial/internal/cli/cmd/deploy"
	"github.com/radial-project/radial/internal/cli/cmd/dev"
	"github.com/radial-project/radial/internal/cli/cmd/doctor"
	"github.com/radial-project/radial/internal/cli/cmd/env"
	"github.com/radial-project/radial/internal/cli/cmd/graph"
	"github.com/radial-project/radial/internal/cli/cmd/group"
	"github.com/radial-project/radial/internal/cli/cmd/initialize"
	"github.com/radial-project/radial/internal/cli/cmd/installation"
	"github.com/radial-project/radial/internal/cli/cmd/keyset"
	"github.com/radial-project/radial/internal/cli/cmd/login"
	"github.com/radial-project/radial/internal/cli/cmd/operation"
	"github.com/radial-project/radial/internal/cli/cmd/organizations"
	"github.com/radial-project/radial/internal/cli/cmd/projects"
	"github.com/radial-project/radial/internal/cli/cmd/recipe"
	"github.com/radial-project/radial/internal/cli/cmd/recipepack"
	"github.com/radial-project/radial/internal/cli/cmd/resource"
	"github.com/radial-project/radial/internal/cli/cmd/resourceprovider"
	"github.com/radial-project/radial/internal/cli/cmd/resourcetype"
	"github.com/radial-project/radial/internal/cli/cmd/role"
	"github.com/radial-project/radial/internal/cli/cmd/server"
	"github.com/radial-project/radial/internal/cli/cmd/services"
	"github.com/radial-project/radial/internal/cli/cmd/stack"
	"github.com/radial-project/radial/internal/cli/cmd/version"
	"github.com/radial-project/radial/internal/cli/cmd/wait"
	"github.com/radial-project/radial/internal/cli/cmd/why"
	"github.com/radial-project/radial/internal/cli/cmdutil"
)

// addCommands adds the top-level commands, in the sections of radial --help.
func addCommands(root *cobra.Command, f *cmdutil.Factory) {
	section := func(title string, commands ...func(*cmdutil.Factory) *cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		for _, newCommand := range commands {
			c := newCommand(f)
			c.GroupID = title
			root.AddCommand(c)
		}
	}
	section("Getting started:", dev.NewCommand, dashboard.NewCommand, initialize.NewCommand, doctor.NewCommand,
		login.NewCommand, login.NewLogoutCommand, login.NewContextCommand)
	section("Applications:", adopt.NewCommand, app.NewCommand, graph.NewCommand, resource.NewCommand, deploy.NewCommand,
		deploy.NewValidateCommand, bicep.NewCommand, stack.NewCommand, wait.NewCommand, why.NewCommand, operation.NewCommand)
	section("Environments and recipes:", env.NewCommand, group.NewCommand, recipe.NewCommand, recipepack.NewCommand,
		resourcetype.NewCommand, resourceprovider.NewCommand)
	section("Services:", organizations.NewCommand, projects.NewCommand, services.NewCommand, installation.NewCommand)
	section("Administration:", cluster.NewCommand, role.NewCommand, audit.NewCommand, keyset.NewCommand, server.NewCommand)
	root.AddCommand(version.NewCommand(f))
}

// visitCommands calls visit for c and its descendants.
func visitCommands(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		visitCommands(sub, visit)
	}
}
