package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/dev"
)

// dailyCommand is a line of the first screen of the help.
type dailyCommand struct{ path, purpose string }

// tasks has the commands of an ordinary week, in the order in which a new user needs them. The help of each has examples.
var tasks = []struct {
	title    string
	commands []dailyCommand
}{
	{"Add a database to a chart that Helm, Argo CD or Flux deploys", []dailyCommand{
		{"catalog", "See which databases you can request, and what to add to your chart"},
		{"adopt", "Find the workloads and databases that already run"},
		{"validate", "Check the chart before you merge: helm template . | radial validate -"},
		{"wait", "Wait until an application is ready"},
	}},
	{"Look", []dailyCommand{
		{"app list", "List the applications with their environments and health"},
		{"show", "Describe an application, a workload or a database"},
		{"why", "Explain why it is not ready, and what to do next"},
		{"graph", "Print what uses what"},
		{"logs", "Print or follow the logs of all its pods"},
		{"dashboard", "Open all of this in a browser"},
	}},
	{"Look after data", []dailyCommand{
		{"run", "Open a database's prompt, or run a local program with its variables"},
		{"backup", "Back up a database, or restore it"},
		{"recovery", "Bring back a database that was deleted"},
		{"resource copy", "Copy one database into another"},
		{"resource rotate-password", "Give a database and its clients a new password"},
		{"plan", "Review and approve a change that waits"},
	}},
	{"Run the platform", []dailyCommand{
		{"env", "Create environments, and choose their protections"},
		{"team", "Give a team its namespace and its permissions"},
		{"recipe", "Choose, test and roll out the templates that provision databases"},
		{"drift", "Find and repair what somebody has changed by hand"},
		{"doctor", "Find out what is wrong in a cluster"},
	}},
}

const firstScreen = `Radial provisions the databases that your chart requests, and connects your workloads to them.

Usage:
  radial [command]
%s
For Bicep, preview a file with radial stack what-if, and deploy it with radial stack apply.
For services without a chart, see radial services --help.

Begin with radial login, or run all of Radial on this machine with radial dev start.
Add --help to a command for examples, or run radial help --all for all commands.
The manual, to which messages refer as docs/, is %s.

Flags:
%s`

// isDaily reports whether the first screen has a command, such as "backup restore", or its parent.
func isDaily(path string) bool {
	for _, task := range tasks {
		if slices.ContainsFunc(task.commands, func(c dailyCommand) bool { return strings.HasPrefix(path+" ", c.path+" ") }) {
			return true
		}
	}
	return false
}

// addHelp makes the help of the root show only the tasks, unless radial help --all asks for every command.
func addHelp(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"}) // It was just added.
	all := help.Flags().Bool("all", false, "list all commands")
	standard := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c != root || *all {
			standard(c, args)
			return
		}
		var list strings.Builder
		for _, task := range tasks {
			fmt.Fprintf(&list, "\n%s:\n", task.title)
			for _, command := range task.commands {
				fmt.Fprintf(&list, "  %-25s %s\n", command.path, command.purpose)
			}
		}
		bin, _ := dev.Bin() // Without it, the help describes where the manual is.
		text := strings.ReplaceAll(firstScreen, " radial ", " "+root.DisplayName()+" ")
		fmt.Fprintf(c.OutOrStdout(), text, &list, manualLocation(bin), root.LocalFlags().FlagUsages())
	})
}

// manualLocation says where the manual is for the programs in the directory bin. An archive has it beside them, and a clone above its
// directories bin and bin/demo.
func manualLocation(bin string) string {
	if bin != "" {
		for _, relative := range []string{"docs", "../docs", "../../docs"} {
			dir := filepath.Join(bin, relative)
			if _, err := os.Stat(filepath.Join(dir, "start", "adopt-a-chart.md")); err == nil {
				return "in " + dir
			}
		}
	}
	return "in a release's archive and in Radial's repository"
}
