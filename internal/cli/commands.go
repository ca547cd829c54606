package cli

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/login"
)

// commands has the constructors of the top-level commands by name, except for those of package login.
var commands = map[string]func(*factory) *cobra.Command{
	"adopt":             adoptCommand,
	"app":               applicationCommand,
	"audit":             auditCommand,
	"bicep":             bicepCommand,
	"cluster":           clusterCommand,
	"dashboard":         dashboardCommand,
	"deploy":            deployCommand,
	"dev":               devCommand,
	"doctor":            doctorCommand,
	"env":               environmentCommand,
	"graph":             installationGraph,
	"group":             groupCommand,
	"init":              initCommand,
	"installation":      installationCommand,
	"keyset":            keysetCommand,
	"operation":         operationCommand,
	"organizations":     organizationsCommand,
	"projects":          projectsCommand,
	"recipe":            recipeCommand,
	"recipe-pack":       recipePackCommand,
	"resource":          resourceCommand,
	"resource-provider": resourceProviderCommand,
	"resource-type":     resourceTypeCommand,
	"role":              roleCommand,
	"server":            serverCommand,
	"services":          servicesCommand,
	"stack":             stackCommand,
	"validate":          validateCommand,
	"version":           versionCommand,
	"wait":              waitCommand,
	"why":               whyCommand,
}

// addCommands adds the command that the first argument names, or all commands if it names none. Defining the flags of
// all commands takes longer than compiling a Bicep file.
func addCommands(root *cobra.Command, f *factory, args []string) {
	if len(args) > 0 && commands[args[0]] != nil {
		root.AddCommand(commands[args[0]](f))
		return
	}
	for _, command := range commands {
		root.AddCommand(command(f))
	}
	root.AddCommand(login.Commands(f.getenv, func(data any, text string, columns []string, rows [][]string) error {
		return f.term.show(view{data: data, text: text, table: table{columns: columns, rows: rows}})
	})...)
}
