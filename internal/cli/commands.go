package cli

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmd/adopt"
	"github.com/radial-project/radial/internal/cli/cmd/app"
	"github.com/radial-project/radial/internal/cli/cmd/audit"
	"github.com/radial-project/radial/internal/cli/cmd/backup"
	"github.com/radial-project/radial/internal/cli/cmd/bicep"
	"github.com/radial-project/radial/internal/cli/cmd/catalog"
	"github.com/radial-project/radial/internal/cli/cmd/cluster"
	"github.com/radial-project/radial/internal/cli/cmd/credential"
	"github.com/radial-project/radial/internal/cli/cmd/dashboard"
	"github.com/radial-project/radial/internal/cli/cmd/deploy"
	"github.com/radial-project/radial/internal/cli/cmd/dev"
	"github.com/radial-project/radial/internal/cli/cmd/doctor"
	"github.com/radial-project/radial/internal/cli/cmd/drift"
	"github.com/radial-project/radial/internal/cli/cmd/env"
	"github.com/radial-project/radial/internal/cli/cmd/graph"
	"github.com/radial-project/radial/internal/cli/cmd/group"
	"github.com/radial-project/radial/internal/cli/cmd/initialize"
	"github.com/radial-project/radial/internal/cli/cmd/installation"
	"github.com/radial-project/radial/internal/cli/cmd/keyset"
	"github.com/radial-project/radial/internal/cli/cmd/login"
	"github.com/radial-project/radial/internal/cli/cmd/logs"
	"github.com/radial-project/radial/internal/cli/cmd/operation"
	"github.com/radial-project/radial/internal/cli/cmd/organizations"
	"github.com/radial-project/radial/internal/cli/cmd/plan"
	"github.com/radial-project/radial/internal/cli/cmd/portforward"
	"github.com/radial-project/radial/internal/cli/cmd/projects"
	"github.com/radial-project/radial/internal/cli/cmd/recipe"
	"github.com/radial-project/radial/internal/cli/cmd/recipepack"
	"github.com/radial-project/radial/internal/cli/cmd/recovery"
	"github.com/radial-project/radial/internal/cli/cmd/resource"
	"github.com/radial-project/radial/internal/cli/cmd/resourceprovider"
	"github.com/radial-project/radial/internal/cli/cmd/resourcetype"
	"github.com/radial-project/radial/internal/cli/cmd/role"
	"github.com/radial-project/radial/internal/cli/cmd/run"
	"github.com/radial-project/radial/internal/cli/cmd/server"
	"github.com/radial-project/radial/internal/cli/cmd/services"
	"github.com/radial-project/radial/internal/cli/cmd/show"
	"github.com/radial-project/radial/internal/cli/cmd/stack"
	"github.com/radial-project/radial/internal/cli/cmd/store"
	"github.com/radial-project/radial/internal/cli/cmd/team"
	"github.com/radial-project/radial/internal/cli/cmd/upgrade"
	"github.com/radial-project/radial/internal/cli/cmd/version"
	"github.com/radial-project/radial/internal/cli/cmd/wait"
	"github.com/radial-project/radial/internal/cli/cmd/why"
	"github.com/radial-project/radial/internal/cli/cmdutil"
)

// constructors has the functions that return top-level commands, by the name of the command.
type constructors map[string]func(*cmdutil.Factory) *cobra.Command

// sections are the sections of radial help --all. The one without a title appears as "Additional Commands".
var sections = []struct {
	title    string
	commands constructors
}{
	{"Getting started:", constructors{
		"dev":       dev.NewCommand,
		"dashboard": dashboard.NewCommand,
		"doctor":    doctor.NewCommand,
		"login":     login.NewCommand,
		"logout":    login.NewLogoutCommand,
		"context":   login.NewContextCommand,
	}},
	{"Applications:", constructors{
		"adopt":        adopt.NewCommand,
		"app":          app.NewCommand,
		"catalog":      catalog.NewCommand,
		"graph":        graph.NewCommand,
		"resource":     resource.NewCommand,
		"backup":       backup.NewCommand,
		"recovery":     recovery.NewCommand,
		"deploy":       deploy.NewCommand,
		"validate":     deploy.NewValidateCommand,
		"bicep":        bicep.NewCommand,
		"stack":        stack.NewCommand,
		"plan":         plan.NewCommand,
		"wait":         wait.NewCommand,
		"why":          why.NewCommand,
		"drift":        drift.NewCommand,
		"show":         show.NewCommand,
		"logs":         logs.NewCommand,
		"port-forward": portforward.NewCommand,
		"run":          run.NewCommand,
		"operation":    operation.NewCommand,
	}},
	{"Environments and recipes:", constructors{
		"env":               env.NewCommand,
		"credential":        credential.NewCommand,
		"group":             group.NewCommand,
		"recipe":            recipe.NewCommand,
		"recipe-pack":       recipepack.NewCommand,
		"resource-type":     resourcetype.NewCommand,
		"resource-provider": resourceprovider.NewCommand,
	}},
	{"Services:", constructors{
		"organizations": organizations.NewCommand,
		"projects":      projects.NewCommand,
		"services":      services.NewCommand,
		"installation":  installation.NewCommand,
	}},
	{"Administration:", constructors{
		"init":    initialize.NewCommand,
		"cluster": cluster.NewCommand,
		"role":    role.NewCommand,
		"team":    team.NewCommand,
		"audit":   audit.NewCommand,
		"keyset":  keyset.NewCommand,
		"server":  server.NewCommand,
		"store":   store.NewCommand,
		"upgrade": upgrade.NewCommand,
	}},
	{"", constructors{
		"version": version.NewCommand,
	}},
}

// addCommands adds the command that the first argument names, or all commands if it names none. Defining all of them
// would make a short command measurably slower.
func addCommands(root *cobra.Command, f *cmdutil.Factory, args []string) {
	for _, section := range sections {
		if len(args) > 0 && section.commands[args[0]] != nil {
			root.AddCommand(section.commands[args[0]](f))
			return
		}
	}
	for _, section := range sections {
		if section.title != "" {
			root.AddGroup(&cobra.Group{ID: section.title, Title: section.title})
		}
		for _, newCommand := range section.commands {
			c := newCommand(f)
			c.GroupID = section.title
			root.AddCommand(c)
		}
	}
}

// visitCommands calls visit for c and its descendants.
func visitCommands(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		visitCommands(sub, visit)
	}
}
