package cmdutil

import "github.com/spf13/cobra"

// AddAliases adds subcommands that do the same as another command, which is the recommended one. They work, complete and appear in the
// reference like any other, but the help of parent lists them last. Call it after adding the other subcommands.
func AddAliases(parent *cobra.Command, aliases ...*cobra.Command) {
	own, other := &cobra.Group{ID: "own", Title: "Available Commands:"}, &cobra.Group{ID: "aliases", Title: "Aliases of other commands:"}
	parent.AddGroup(own, other)
	for _, c := range parent.Commands() {
		c.GroupID = own.ID
	}
	for _, c := range aliases {
		c.GroupID = other.ID
		parent.AddCommand(c)
	}
}
