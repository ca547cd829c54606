package team

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	teams "github.com/radial-project/radial/internal/core/team"
)

// This file sets up the namespace of a team that the server already has, from a file or from before the cluster was rebuilt.

var recipeResource = radapp.GroupVersion.WithResource("recipes")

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

// decideFixing fixes an existing namespace to the environment if it is a project's or a stored team's, and that cannot stop anything.
// Adding a member to a namespace that was left open does not fix it.
func (p *planner) decideFixing(ctx context.Context) error {
	stored := p.storedNamespace
	if stored == nil || fixedEnvironment(stored) != "" {
		return nil
	}
	isNew := stored.Labels[access.TeamKey] == "" && (slices.ContainsFunc(p.teams, p.is) || p.project() != "")
	hasOther := slices.ContainsFunc(p.teams, func(t teams.Team) bool {
		return t.Namespace.Contains(p.namespace) && !t.Environment.Equal(p.environment)
	})
	if hasOther || (!isNew && !p.completes) {
		return nil
	}

	known, err := p.cp.API.NamespaceTeam(client.WithNamespace(ctx, p.namespace))
	if err != nil || (known != nil && known.UsesDefault) {
		return err
	}
	dynamic, err := p.clients.Dynamic()
	if err != nil {
		return err
	}
	recipes, err := dynamic.Resource(recipeResource).Namespace(stored.Name).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) { // The cluster has no controller yet.
		p.fixes = true
		return nil
	} else if err != nil {
		return err
	}

	for _, r := range recipes.Items {
		environment := cmp.Or(core.StringAt(r.Object, "status", "environment"), core.StringAt(r.Object, "spec", "environment"))
		if environment == "" {
			p.waiting = append(p.waiting, r.GetName())
		} else if !hasNameOrID(p.environment, environment) {
			return nil
		}
	}
	p.fixes = true
	return nil
}

// wakeRecipes makes the controller look at the Recipes that have waited for the namespace, which it does not watch.
func (p *planner) wakeRecipes(ctx context.Context) error {
	dynamic, err := p.clients.Dynamic()
	if err != nil {
		return err
	}

	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"true"}}}`, radapp.AnnotationPing)
	recipes := dynamic.Resource(recipeResource).Namespace(p.namespace.Name)
	for _, name := range p.waiting {
		if _, err := orNil(recipes.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})); err != nil {
			return err
		}
	}
	return nil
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
