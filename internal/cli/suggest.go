package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/cli/exit"
)

// guesses maps what users of kubectl, Helm, gh and Flux type after radial to the commands that do it. No guess is accepted as a command,
// so that each command has one spelling. The key -n means the flag --namespace.
var guesses = map[string][]string{
	"get recipe":      {"kubectl get recipes"},
	"get recipes":     {"kubectl get recipes"},
	"recipe list -n":  {"kubectl get recipes -n NAMESPACE"},
	"recipe show -n":  {"radial show NAME -n NAMESPACE"},
	"get":             {"radial app list", "radial resource list", "radial stack list"},
	"list":            {"radial app list", "radial resource list", "radial stack list"},
	"ls":              {"radial app list", "radial resource list", "radial stack list"},
	"create":          {"radial resource create", "radial env create", "radial team create"},
	"apply":           {"kubectl apply", "radial stack apply"},
	"delete":          {"radial app delete", "radial resource delete", "radial stack delete"},
	"rm":              {"radial app delete", "radial resource delete", "radial stack delete"},
	"describe":        {"radial show"},
	"describe app":    {"radial show"},
	"describe recipe": {"radial show"},
	"status":          {"radial show", "radial why"},
	"app status":      {"radial show", "radial why"},
	"events":          {"radial why"},
	"diff":            {"radial validate --release", "radial stack what-if", "radial env diff"},
	"connect":         {"radial run", "radial port-forward"},
	"exec":            {"radial run"},
	"psql":            {"radial run"},
	"mongosh":         {"radial run"},
	"redis-cli":       {"radial run"},
	"db":              {"radial resource list", "radial backup", "radial run"},
	"db list":         {"radial resource list"},
	"history":         {"helm history", "radial operation list"},
	"rollback":        {"helm rollback", "radial recovery undelete"},
	"undo":            {"helm rollback", "radial recovery undelete"},
	"type":            {"radial catalog", "radial resource-type"},
	"types":           {"radial catalog", "radial resource-type"},
	"whoami":          {"radial context list"},
}

// synonyms maps a verb to those that a command may have in its place, the likeliest first.
var synonyms = map[string][]string{
	"get": {"show", "list"}, "describe": {"show", "get"}, "show": {"get"}, "update": {"create", "apply"}, "apply": {"create"},
	"ls": {"list"}, "rm": {"delete"},
}

// unknownCommand returns the error for words that begin with no subcommand of c.
func unknownCommand(c *cobra.Command, words []string) error {
	return exit.Usagef("%s: unknown command %q%s (see %s --help)", c.CommandPath(), words[0], question(suggest(c, words)), c.CommandPath())
}

// invalidFlag returns the error for a flag that c cannot parse. The flags of an unknown subcommand are parsed by its parent.
func invalidFlag(c *cobra.Command, err error) error {
	if words := c.Flags().Args(); isGroup(c) && len(words) > 0 {
		return unknownCommand(c, words)
	}

	var meant []string
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && slices.Contains([]string{"n", "namespace"}, unknown.GetSpecifiedName()) {
		meant = guesses[lineOf(c, "-n")]
	}
	return exit.Usagef("%w%s (see %s --help)", err, question(meant), c.CommandPath())
}

func question(commands []string) string {
	if len(commands) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(commands, " or ") + "?"
}

// lineOf returns the names of c and its parents, without the program's, followed by some words.
func lineOf(c *cobra.Command, words ...string) string {
	for ; c.HasParent(); c = c.Parent() {
		words = append([]string{c.Name()}, words...)
	}
	return strings.Join(words, " ")
}

// suggest returns what a user may mean by words that begin with no subcommand of c. A similar spelling is the last resort.
func suggest(c *cobra.Command, words []string) []string {
	if len(words) > 1 {
		if meant := guesses[lineOf(c, words[:2]...)]; meant != nil {
			return meant
		}
		if meant := swapped(c, words[0], words[1]); meant != nil {
			return meant
		}
	}
	if meant := guesses[lineOf(c, words[0])]; meant != nil {
		return meant
	}
	if meant := subcommand(c, synonyms[words[0]]...); meant != nil {
		return meant
	}
	if meant := descendants(c, words[0]); meant != nil {
		return meant
	}
	return c.SuggestionsFor(words[0])
}

// swapped returns the command for a verb that precedes its noun, as in kubectl.
func swapped(c *cobra.Command, verb, noun string) []string {
	parent, rest, err := c.Find([]string{noun})
	if err != nil {
		return nil
	}
	if len(rest) > 0 {
		return nil
	}
	if verb == "get" { // Before a noun, it lists.
		verb = "list"
	}
	return subcommand(parent, append([]string{verb}, synonyms[verb]...)...)
}

// subcommand returns the path of the first of some names that the help of c lists.
func subcommand(c *cobra.Command, names ...string) []string {
	for _, name := range names {
		for _, sub := range c.Commands() {
			if sub.Name() == name && sub.IsAvailableCommand() {
				return []string{sub.CommandPath()}
			}
		}
	}
	return nil
}

// descendants returns the commands below c whose name is a word, or begins with it and a hyphen. If the first screen of the help leads to
// some of them, it leaves out the others.
func descendants(c *cobra.Command, word string) []string {
	var daily, others []string
	visitCommands(c, func(sub *cobra.Command) {
		isNamed := sub.Name() == word || strings.HasPrefix(sub.Name(), word+"-")
		switch {
		case !isNamed, !sub.IsAvailableCommand():
		case isDaily(lineOf(sub)):
			daily = append(daily, sub.CommandPath())
		default:
			others = append(others, sub.CommandPath())
		}
	})
	if daily != nil {
		return daily
	}
	return others
}
