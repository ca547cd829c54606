package team

import (
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// IsDefaultEnvironment reports whether an environment is the one in which objects land that name none.
func IsDefaultEnvironment(environment core.ID) bool {
	return strings.EqualFold(environment.Group(), "default") && strings.EqualFold(environment.Name(), "default")
}

// EnvironmentReference returns the text by which an annotation or a command names an environment.
func EnvironmentReference(environment core.ID) string {
	if strings.EqualFold(environment.Group(), "default") {
		return environment.Name()
	}
	return environment.String()
}

// SetupCommand returns the command that gives the namespace of a stored team its annotations and its RoleBindings.
func SetupCommand(name string, environment core.ID, namespace string) string {
	return "radial team create " + name + " -e " + EnvironmentReference(environment) + " -n " + namespace + " --use-existing"
}

// DescribeMissed says what happens to the Recipes of a team's namespace that is not fixed to an environment, and what to do about it.
func DescribeMissed(t arm.NamespaceTeam, namespace string) (cause, nextStep string) {
	var environment core.ID
	var names []string
	for _, text := range t.Environments {
		environment, _ = core.ParseID(text) // The server has formatted it.
		names = append(names, EnvironmentReference(environment))
	}

	choice := strings.Join(names, " or ")
	cause = fmt.Sprintf("namespace %s belongs to team %s in environment %s, but lacks the team's annotations", namespace, t.Name, choice)
	if t.UsesDefault {
		return cause + ", so a new Recipe that names no environment joins the namespace's earlier resources in the environment default",
			"set spec.environment to " + choice + " in new Recipes only, because a database that changes its environment starts empty"
	}

	cause += ", so a new Recipe that names no environment is refused"
	if len(names) > 1 {
		return cause, "set its spec.environment to " + choice
	}
	return cause, "ask an administrator to run `" + SetupCommand(t.Name, environment, namespace) + "` for this cluster"
}
