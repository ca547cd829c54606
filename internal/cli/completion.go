package cli

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
)

// completionTimeout limits how long a shell waits for names.
const completionTimeout = 2 * time.Second

// completionRequest is a command line whose last word is being completed.
type completionRequest struct {
	*factory
	command *cobra.Command
	// args are the arguments before the word, and word is what the user has typed of it.
	args []string
	word string
}

// flag returns the value of a flag, or "" if the command does not have it.
func (r completionRequest) flag(name string) string {
	if flag := r.command.Flag(name); flag != nil {
		return flag.Value.String()
	}
	return ""
}

// completer returns the candidates for a word. A candidate may be followed by a tab and a description.
type completer func(context.Context, completionRequest) ([]string, error)

func isCompletionRequest(args []string) bool {
	return len(args) > 0 && (args[0] == cobra.ShellCompRequestCmd || args[0] == cobra.ShellCompNoDescRequestCmd)
}

// addCompletions connects the arguments and flags of all commands to their completers. Only a request from a shell
// needs them.
func addCompletions(root *cobra.Command, f *factory) {
	arguments, flags := argumentCompleters(), flagCompleters()
	visitCommands(root, func(c *cobra.Command) {
		for name, complete := range flags {
			if c.Flags().Lookup(name) != nil || c.PersistentFlags().Lookup(name) != nil {
				_ = c.RegisterFlagCompletionFunc(name, completionFunc(f, complete, cobra.ShellCompDirectiveNoFileComp))
			}
		}
		directive := cobra.ShellCompDirectiveNoFileComp
		if words := strings.Fields(c.Use); len(words) > 1 && strings.Contains(words[1], "FILE") {
			directive = cobra.ShellCompDirectiveDefault
		}
		c.ValidArgsFunction = completionFunc(f, arguments[commandPath(c)], directive)
	})
	_ = root.MarkPersistentFlagDirname("dir")
}

func completionFunc(f *factory, complete completer, directive cobra.ShellCompDirective) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		if complete == nil {
			return nil, directive
		}
		ctx, cancel := context.WithTimeout(c.Context(), completionTimeout)
		defer cancel()
		// A credential plugin of a kubeconfig ignores the context, so the completer may have to be abandoned.
		result := make(chan []string, 1)
		go func() {
			found, _ := complete(ctx, completionRequest{factory: f, command: c, args: args, word: word}) // An error would garble the prompt.
			result <- found
		}()
		select {
		case found := <-result:
			found = matchCandidates(found, word)
			if slices.ContainsFunc(found, func(s string) bool { return strings.HasSuffix(s, "/") || strings.HasSuffix(s, "=") }) {
				return found, directive | cobra.ShellCompDirectiveNoSpace
			}
			return found, directive
		case <-ctx.Done():
			return nil, directive
		}
	}
}

// matchCandidates returns the distinct candidates that start with word, in order. Other people choose the names, so it
// drops those that a shell or a terminal could interpret.
func matchCandidates(all []string, word string) (matches []string) {
	unsafe := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_./:@=+", r)
	}
	for _, candidate := range all {
		name, description, _ := strings.Cut(candidate, "\t")
		if name == "" || name[0] == '-' || name[0] == ':' || strings.ContainsFunc(name, unsafe) ||
			!strings.HasPrefix(strings.ToLower(name), strings.ToLower(word)) {
			continue
		}
		if strings.ContainsFunc(strings.ReplaceAll(description, " ", ""), unsafe) {
			candidate = name
		}
		matches = append(matches, candidate)
	}
	slices.Sort(matches)
	return slices.Compact(matches)
}

// positions returns a completer that uses the first of its arguments for the first argument of a command, and so on.
func positions(completers ...completer) completer {
	return func(ctx context.Context, r completionRequest) ([]string, error) {
		if len(r.args) >= len(completers) || completers[len(r.args)] == nil {
			return nil, nil
		}
		return completers[len(r.args)](ctx, r)
	}
}

func oneOf(words ...string) completer {
	return func(context.Context, completionRequest) ([]string, error) { return words, nil }
}

// argumentCompleters returns the completers of arguments by the path of their command.
func argumentCompleters() map[string]completer {
	target := positions(completeTypesOrIDs, completeResources)
	byPath := map[string]completer{}
	for _, entry := range []struct {
		paths    string
		complete completer
	}{
		{"app show, app graph, app delete", positions(completeKind(applicationKind, true))},
		{"cluster show, cluster remove", positions(completeClusters)},
		{"context use, logout", positions(completeContexts)},
		{"env show, env graph, env update, env delete, env switch", positions(completeKind(environmentKind, true))},
		{"group show, group delete", positions(completeGroups)},
		{"operation show, operation logs, operation cancel, operation retry", positions(completeOperations)},
		{"organizations get, organizations delete, organizations members list, organizations members add", positions(completeOrganizations)},
		{"organizations members set, organizations members remove", positions(completeOrganizations, completeMembers)},
		{"projects get, projects delete", positions(completeProjects)},
		{"projects secrets set, projects secrets delete", positions(completeSecrets)},
		{"recipe show, recipe register, recipe unregister, recipe what-if, recipe rollout, recipe rollout status, recipe rollout pause, " +
			"recipe rollout resume, recipe rollout undo", positions(completeRecipes)},
		{"recipe-pack show, recipe-pack delete", positions(completePacks)},
		{"resource list, resource-type show, resource-type delete", positions(completeTypes)},
		{"resource create", positions(completeTypes, completeResources)},
		{"resource show, resource delete, resource reset-state, operation list", target},
		{"resource-provider show, resource-provider delete", positions(completeProviders)},
		{"role assign", positions(nil, oneOf(roleNames...))},
		{"role revoke", positions(completePrincipals, oneOf(roleNames...))},
		{"services get, services delete, services pause, services resume, services restart", positions(completeServices)},
		{"stack show, stack apply, stack what-if, stack export, stack delete", positions(completeStacks)},
		{"wait", completeTargets("operation")},
		{"why", positions(completeTargets("pod", "service"))},
	} {
		for path := range strings.SplitSeq(entry.paths, ", ") {
			byPath[path] = entry.complete
		}
	}
	return byPath
}

// flagCompleters returns the completers of flags by name. A name has the same meaning in every command.
func flagCompleters() map[string]completer {
	return map[string]completer{
		"action-on-unmanage": oneOf("delete", "detach"),
		"application":        completeKind(applicationKind, false),
		"cluster":            completeClusters,
		"context":            completeContexts,
		"deletion-policy":    oneOf("Delete", "Retain"),
		"deny-settings-mode": oneOf("none", "denyDelete", "denyWriteAndDelete"),
		"environment":        completeKind(environmentKind, false),
		"group":              completeGroups,
		"kube-context":       completeKubeContexts,
		"namespace":          completeNamespaces,
		"node":               oneOf("fake", "real"),
		"organization":       completeOrganizations,
		"output":             completeFormats,
		"pack":               completePacks,
		"project":            completeProjects,
		"resource-type":      completeTypes,
		"role":               oneOf("member", "owner"),
		"template-kind":      oneOf("bicep", "template", "terraform"),
	}
}
