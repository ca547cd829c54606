package team

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	teams "github.com/radial-project/radial/internal/core/team"
)

// existing holds the objects and resources that exist before the first step, as far as the caller can read them.
type existing struct {
	// storedNamespace, storedBinding and storedGroup have the names that the team needs, or are nil.
	storedNamespace *corev1.Namespace
	storedBinding   *rbacv1.RoleBinding
	storedGroup     *arm.Resource
	groupETag       string
	environments    []arm.Resource
	assignments     []access.Assignment
	assigned        []access.Grant
	teams           []teams.Team
}

func (t *team) isTeamEnvironment(e arm.Resource) bool {
	return strings.EqualFold(e.ID, t.environment.String())
}

// checkOwnership refuses a namespace, a group or an environment that is not known to be the team's.
func (t *team) checkOwnership(e existing) error {
	for _, other := range e.environments {
		if err := t.checkEnvironment(other); err != nil {
			return err
		}
	}
	for _, other := range e.teams {
		if err := t.checkTeam(other); err != nil {
			return err
		}
	}
	if err := t.checkNamespace(e); err != nil || e.storedGroup == nil {
		return err
	}
	if slices.ContainsFunc(e.teams, t.is) { // A file has declared the team.
		return nil
	}
	return t.checkMark("group "+t.group.Name(), e.storedGroup.Tags)
}

func (t *team) is(stored teams.Team) bool { return stored.ID.Equal(t.resource().ID) }

// checkTeam refuses the namespace or the group of another team, and a second namespace in one group.
func (t *team) checkTeam(other teams.Team) error {
	sameName, sameGroup := strings.EqualFold(other.ID.Name(), t.name), other.ID.Scope().Equal(t.group)
	switch {
	case !sameName && other.Namespace.Contains(t.namespace), other.Overlaps(t.resource()):
		return fmt.Errorf("namespace %s belongs to team %q: choose another with --namespace", t.namespace, other.ID.Name())
	case !sameName && sameGroup:
		return fmt.Errorf("group %s belongs to team %q: choose another name or --application", t.group.Name(), other.ID.Name())
	case sameGroup && (!other.Uses(t.environment, t.namespace) || other.Properties.OwnEnvironment != t.own):
		return fmt.Errorf("group %s is that of namespace %s in environment %q: choose another --application", t.group.Name(), other.Namespace,
			other.Environment.Name())
	case sameGroup && t.application != "" && !strings.EqualFold(other.Application(), t.application):
		return fmt.Errorf("the team has the application %q, whose resources it would lose: leave out --application", other.Application())
	}
	return nil
}

// checkMark refuses something that exists, unless its labels or tags name the team, or name none and the user vouches for it.
func (t *team) checkMark(what string, marks map[string]string) error {
	switch owner := marks[access.TeamKey]; {
	case owner == t.name, owner == "" && t.useExisting:
		return nil
	case owner == "":
		return fmt.Errorf("%s exists, and may be another team's: choose another name, or add --use-existing if it is this team's", what)
	default:
		return fmt.Errorf("%s belongs to team %q: choose another name", what, owner)
	}
}

func (t *team) checkEnvironment(other arm.Resource) error {
	hasNamespace, hasGroup := envsettings.Namespace(other) == t.namespace, strings.EqualFold(resolve.DefaultGroup(&other), t.group.Name())
	switch owner := other.Tags[access.TeamKey]; {
	case t.own && t.isTeamEnvironment(other):
		if !hasNamespace || !hasGroup {
			return fmt.Errorf("environment %q exists with another namespace or default group: choose another name, or its --namespace", other.Name)
		}
		return t.checkMark("environment "+other.Name, other.Tags)
	case t.isTeamEnvironment(other) && owner != "" && owner != t.name:
		return fmt.Errorf("environment %q belongs to team %q: choose another with -e", other.Name, owner)
	case t.own && strings.EqualFold(other.Name, t.environment.Name()):
		return fmt.Errorf("environment %q exists in group %q: choose another name", other.Name, ui.GroupFromID(other.ID))
	case hasNamespace:
		return fmt.Errorf("namespace %s is that of environment %q: choose another with --namespace", t.namespace, other.Name)
	case hasGroup, strings.EqualFold(ui.GroupFromID(other.ID), t.group.Name()):
		return fmt.Errorf("group %s is that of environment %q: choose another name", t.group.Name(), other.Name)
	}
	return nil
}

func (t *team) checkNamespace(e existing) error {
	name, stored := t.namespace.Name, e.storedNamespace
	reserved := strings.HasPrefix(name, v1alpha1.NamespacePrefix) && t.project() == ""
	if reserved || strings.HasPrefix(name, "kube-") || name == installation.Namespace {
		return fmt.Errorf("namespace %s belongs to the platform: choose another with --namespace", name)
	}
	if stored == nil {
		i := slices.IndexFunc(e.assigned, func(g access.Grant) bool {
			n, err := core.ParseNamespace(g.Principal)
			return g.Kind == "namespace" && err == nil && n.Contains(t.namespace) && !g.Scope.Equal(t.group)
		})
		if i >= 0 && !t.useExisting {
			return fmt.Errorf("namespace %s has the role %s at %s, which the team would get: revoke it, or add --use-existing",
				name, e.assigned[i].Role, e.assigned[i].Scope)
		}
		return nil
	}

	// This command has set the team up before, and something has created its namespace again.
	recreated := stored.Labels[access.TeamKey] == "" && slices.ContainsFunc(e.teams, t.is) && e.storedGroup != nil &&
		e.storedGroup.Tags[access.TeamKey] == t.name
	if err := t.checkMark("namespace "+name, stored.Labels); err != nil && !recreated {
		return err
	}
	fixed := fixedEnvironment(stored)
	switch {
	case stored.DeletionTimestamp != nil:
		return fmt.Errorf("namespace %s is being deleted: repeat this command when it is gone", name)
	case fixed != "" && !strings.EqualFold(fixed, t.environment.Name()) && !strings.EqualFold(fixed, t.environment.String()):
		return fmt.Errorf("namespace %s is pinned to environment %q: choose another with --namespace", name, ui.NameFromID(fixed))
	case stored.Labels[access.TeamKey] == t.name:
		return nil
	}
	for group := range strings.SplitSeq(stored.Annotations[envsettings.GroupsAnnotation], ",") {
		if id := core.GroupID(strings.TrimSpace(group)); id.Name() != "" && !id.Equal(t.group) && !id.Equal(t.environment.Scope()) {
			return fmt.Errorf("namespace %s is granted to group %s: choose another with --namespace", name, id.Name())
		}
	}
	return nil
}

// checkIsolation refuses roles with which a member could reach another namespace than the team's, and warns of those who can reach
// the team's. after is the team's environment when all steps are done.
func (t *team) checkIsolation(e existing, after arm.Resource) (warnings []string, _ error) {
	environments := append(slices.DeleteFunc(slices.Clone(e.environments), t.isTeamEnvironment), after)
	own := t.grants()
	grants, checked := slices.Concat(own, e.assigned), map[string]bool{}
	for i, g := range grants {
		who, isMember := g.Subject(), i < len(own)
		if checked[who] || g.Kind == "namespace" { // The server confines a namespace to itself.
			continue
		}
		checked[who] = true
		before := access.ReachOf(who, e.assigned, e.environments)
		for _, r := range access.ReachOf(who, grants, environments) {
			switch isNew := !slices.ContainsFunc(before, func(b access.Reach) bool { return b.Namespace == r.Namespace }); {
			case isMember && isNew && r.Namespace != t.namespace:
				return nil, fmt.Errorf("%s would be a %s at %s who can read environment %q, and so could run pods and read Secrets in "+
					"namespace %s: a team either shares environments, or has only its own (see radial role list)",
					who, r.As.Role, r.As.Scope, r.Environment, r.Namespace)
			case !isMember && r.Namespace == t.namespace && len(r.As.Scope.Scopes) > 0:
				warnings = append(warnings, fmt.Sprintf("%s is a %s who can read environment %q, and so can run pods and read Secrets in "+
					"namespace %s. To prevent that, use --own-environment.", who, r.As.Role, r.Environment, r.Namespace))
			}
		}
	}
	return slices.Compact(warnings), nil
}
