package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// trait is a behaviour that several commands share.
type trait int

const (
	// printsNames commands accept -o name. [namesOf] must know their result.
	printsNames trait = 1 << iota
	// printsWide commands accept -o wide.
	printsWide
	// printsNoData commands have no result for -o jsonpath to read.
	printsNoData
	// watchable commands have --watch. They must only read, because they run again after each change.
	watchable

	showTraits = printsNames | watchable
	listTraits = printsNames | printsWide | watchable
)

// commandsByTraits lists commands by their path.
var commandsByTraits = [...]struct {
	traits trait
	paths  []string
}{
	{listTraits, []string{
		"app list", "cluster list", "env list", "group list", "operation list", "projects list", "recipe list", "recipe-pack list",
		"resource list", "resource-provider list", "resource-type list", "role list", "services list", "stack list",
	}},
	{showTraits, []string{
		"app graph", "app show", "cluster show", "env graph", "env show", "graph", "group show", "operation show", "projects get",
		"recipe show", "recipe-pack show", "resource show", "resource-provider show", "resource-type show", "services get", "stack show",
	}},
	{printsNames | printsWide, []string{"context list", "organizations list", "organizations members list", "projects secrets list"}},
	{printsNames, []string{
		"app delete", "cluster remove", "context use", "env create", "env delete", "env update", "group create", "group delete",
		"operation cancel", "operation retry", "organizations create", "organizations delete", "organizations get", "projects create",
		"projects delete", "recipe register", "recipe unregister", "recipe what-if", "recipe-pack create", "recipe-pack delete",
		"resource create", "resource delete", "resource reset-state", "role assign", "role revoke", "services apply", "services delete",
		"services pause", "services restart", "services resume", "stack apply", "stack delete",
	}},
	{printsWide, []string{"audit list", "keyset list"}},
	{printsNoData, []string{"dev start", "keyset new-key"}},
}

// commandPath returns the words that select a command, such as "app list".
func commandPath(c *cobra.Command) string {
	if !c.HasParent() {
		return ""
	}
	return strings.TrimPrefix(commandPath(c.Parent())+" "+c.Name(), " ")
}

func hasTrait(c *cobra.Command, t trait) bool {
	path := commandPath(c)
	for _, entry := range commandsByTraits {
		if entry.traits&t != 0 && slices.Contains(entry.paths, path) {
			return true
		}
	}
	return false
}

// visitCommands calls visit for c and its descendants.
func visitCommands(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		visitCommands(sub, visit)
	}
}
