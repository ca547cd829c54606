package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli/exit"
)

func TestWrongGuessGetsTheCommandThatWasMeant(t *testing.T) {
	for line, want := range map[string]string{
		"get recipes":                        "kubectl get recipes?",
		"get recipes -n shop":                "kubectl get recipes?",
		"describe db":                        "radial show?",
		"describe app shop":                  "radial show?",
		"restore db":                         "radial backup restore?",
		"diff":                               "radial validate --release or",
		"connect db":                         "radial run or",
		"db list":                            "radial resource list?",
		"list":                               "radial app list or",
		"ls":                                 "radial app list or",
		"rotate":                             "radial resource rotate-password?",
		"rotate-password":                    "radial resource rotate-password?",
		"recipe list -n shop":                "kubectl get recipes -n NAMESPACE?",
		"recipe show db --namespace shop":    "radial show NAME -n NAMESPACE?",
		"status":                             "radial show or radial why?",
		"app status":                         "radial show or radial why?",
		"events":                             "radial why?",
		"rollback":                           "helm rollback or radial recovery undelete?",
		"history":                            "helm history or",
		"undo":                               "helm rollback or radial recovery undelete?",
		"psql":                               "radial run?",
		"type list":                          "radial catalog or",
		"env get":                            "radial env show?",
		"whoami":                             "radial context list?",
		"resource-type update -f types.yaml": "radial resource-type create?",
		"get env":                            "radial env list?",
		"create team shop":                   "radial team create?",
		"undelete db":                        "radial recovery undelete?",
		"approve":                            "radial plan approve?",
		"catlog":                             "catalog?",
	} {
		var out bytes.Buffer
		code := Run(t.Context(), strings.Fields("radial "+line), func(string) string { return "" }, IOStreams{Out: &out, Err: &out})
		if code != exit.Usage || !strings.Contains(out.String(), "did you mean "+want) {
			t.Errorf("radial %s exited with %d and printed %q, want a usage error that suggests %s", line, code, &out, want)
		}
	}
}

func TestEverySuggestionIsACommand(t *testing.T) {
	for guess, meant := range guesses {
		for _, line := range meant {
			words := strings.Fields(line)
			if words[0] != "radial" {
				continue
			}
			c, rest, err := newRoot().Find(words[1:])
			if err != nil {
				t.Fatal(err)
			}
			if err := c.ParseFlags(rest); err != nil && !strings.Contains(err.Error(), "needs an argument") {
				t.Errorf("the suggestion %q for %q has an invalid flag: %v", line, guess, err)
			}
			if isGroup(c) && len(rest) > 0 {
				t.Errorf("the suggestion %q for %q is no command", line, guess)
			}
		}
	}
}
