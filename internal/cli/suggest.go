package cli

import (
	"github.com/spf13/cobra"
)

// leadingVerbs maps the verbs with which a command line of kubectl or Helm begins to those that follow a noun here.
var leadingVerbs = map[string]string{
	"get": "list", "list": "list", "ls": "list", "describe": "show", "create": "create", "apply": "apply", "delete": "delete", "rm": "delete",
}

// suggest returns what a user may mean by words that begin with no subcommand of c.
func suggest(c *cobra.Command, words []string) (similar []string) {
	verb := leadingVerbs[words[0]]
	if verb == "" || c.HasParent() {
		return c.SuggestionsFor(words[0])
	}

	for _, nouns := range [][]string{words[1:min(2, len(words))], {"app", "resource", "stack"}} {
		for _, noun := range nouns {
			if found, rest, err := c.Find([]string{noun, verb}); err == nil && len(rest) == 0 {
				similar = append(similar, found.CommandPath())
			}
		}
		if len(similar) > 0 {
			break
		}
	}
	return similar
}
