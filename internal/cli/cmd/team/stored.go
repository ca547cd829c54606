package team

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/exit"
	teams "github.com/radial-project/radial/internal/core/team"
)

// This file sets up the namespace of a team that the server already has, from a file or from before the cluster was rebuilt.

// continueStored takes what the command line leaves out from the stored team of this name, environment and namespace.
func (p *planner) continueStored() error {
	found := slices.DeleteFunc(slices.Clone(p.teams), func(t teams.Team) bool {
		return !strings.EqualFold(t.ID.Name(), p.name) || t.IsPrefix() || !t.Uses(p.environment, p.namespace) ||
			(p.application != "" && !strings.EqualFold(t.Application(), p.application))
	})

	p.completes = len(p.members) == 0
	switch {
	case len(found) == 0 && p.completes:
		return exit.Usagef("it does not have namespace %s in environment %q yet, so radial team create requires --member",
			p.namespace, p.environment.Name())
	case len(found) > 1 && p.completes:
		return exit.Usagef("it has the applications %s and %s in namespace %s: select one with --application",
			found[0].Application(), found[1].Application(), p.namespace)
	case len(found) != 1, !p.completes && found[0].Properties.OwnEnvironment != p.own:
		return nil
	}

	p.takeNames(found[0])
	if p.completes {
		p.takeMembers(found[0].Properties.Members)
	}
	return nil
}

// takeNames makes the planner continue a stored team.
func (p *planner) takeNames(t teams.Team) {
	p.name, p.namespace = t.ID.Name(), t.Namespace
	p.environment, p.group = t.Environment, t.ID.Scope()
	p.own = t.Properties.OwnEnvironment
	if t.Application() != t.Namespace.Name {
		p.application = t.Application()
	}
}

// takeMembers binds stored members by the names of --kube-member, or else by those that they have in the namespace.
func (p *planner) takeMembers(members []string) {
	p.members = members
	for alias := range p.aliases {
		p.aliases[alias] = members
	}
	if len(p.aliases) > 0 {
		return
	}

	binding := cmp.Or(p.storedBinding, &rbacv1.RoleBinding{})
	p.aliases = access.AliasesOf(binding)
	for _, principal := range access.KubernetesNames(binding, members) {
		kind, name, _ := strings.Cut(principal, ":")
		p.subjects = append(p.subjects, subjectOf(kind, name))
	}
}

// applicationWarnings warns of a new team whose chart would be another application than it is in the team's other namespaces.
func (t *team) applicationWarnings(e existing) []string {
	wanted := t.resource()
	others := slices.DeleteFunc(slices.Clone(e.teams), func(other teams.Team) bool {
		return other.IsPrefix() || !strings.EqualFold(other.ID.Name(), t.name)
	})
	if len(others) == 0 || slices.ContainsFunc(others, t.is) {
		return nil
	}

	if i := slices.IndexFunc(others, func(other teams.Team) bool { return other.Uses(t.environment, t.namespace) }); i >= 0 {
		return []string{fmt.Sprintf("what namespace %s already has stays in the application %q, and only new Recipes and workloads join %q. "+
			"When the first is empty, run: radial team delete %s -g %s",
			t.namespace, others[i].Application(), wanted.Application(), t.name, others[i].ID.Group())}
	}
	matches := func(other teams.Team) bool { return strings.EqualFold(other.Application(), wanted.Application()) }
	if t.application != "" || t.own || slices.ContainsFunc(others, matches) {
		return nil
	}
	return []string{fmt.Sprintf("the team's chart will be the application %q here, but is %q in environment %q. "+
		"To make them one, repeat this command with -a %[2]s before you install the chart.",
		wanted.Application(), others[0].Application(), others[0].Environment.Name())}
}
