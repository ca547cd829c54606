package auth

import "github.com/radial-project/radial/internal/core"

// deny returns the decision that refuses an access, with the step that the caller can take.
func (g *Grants) deny(identity Identity, a Access) Decision {
	role := minimumRole(a.Verb)
	scope := suggestedScope(a)
	if role == "" {
		return Decision{
			Reason: identity.Principal().String() + " is not root, and only root may " + string(a.Verb) +
				". Unknown paths and actions are also restricted to root: check the spelling",
		}
	}

	who := identity.Principal().String()
	refusal := who + " has no role that may " + string(a.Verb) + " at " + displayID(a.ID)
	advice := "ask an owner for the role " + string(role) + " at scope " + displayID(scope)
	switch {
	case a.Verb == Discover && len(scope.Scopes) == 0:
		refusal = who + " has no role in this installation"
		advice = "ask an administrator to add you to your team, or for the role Reader in your own resource group"
	case g.onlyShares(identity):
		refusal = who + " has no role that may " + verbTexts[a.Verb] + " " + describeID(a.ID)
		advice = adviceForSharing(a, role)
	}
	return Decision{Scope: scope, Reason: refusal + ": " + advice}
}

var verbTexts = map[Verb]string{
	Discover: "see", Read: "read", Secrets: "read the secrets of", Inspect: "read the logs and the YAML of", Operate: "operate",
	Write: "change", Delete: "delete", Govern: "manage", Approve: "approve changes of",
}

func describeID(id core.ID) string {
	switch {
	case len(id.Scopes) == 0:
		return "the whole installation"
	case !id.IsResource():
		return "resource group " + id.Group()
	case core.IsEnvironment(id.Type()):
		return "environment " + id.Name()
	}
	return id.Name() + " in resource group " + id.Group()
}

// adviceForSharing returns the next step for a caller who shares an environment. It names no role that would open the namespaces or the
// resources of all other teams.
func adviceForSharing(a Access, needed Role) string {
	switch {
	case len(a.ID.Scopes) == 0, a.Verb == Govern:
		return "ask an administrator to do it"
	case a.Verb == Inspect:
		return "ask an administrator to add you to its team, or use kubectl"
	case a.Verb == Secrets:
		return "read the Secrets in your namespace, or use radial run"
	case needed.Allows(Write):
		return "in a shared environment, change the Recipes and workloads of your namespace instead. " +
			"A team that deploys templates needs its own environment (radial team create --own-environment)"
	}
	return "ask an administrator to add you to its team, or for the role " + string(needed) + " in that group"
}

// suggestedScope returns the scope at which a denied caller should request a role: the group, or the plane.
func suggestedScope(a Access) core.ID {
	if a.ID.IsZero() {
		return core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}
	}
	return a.ID.Scope()
}

func displayID(id core.ID) string {
	if id.IsZero() {
		return "/planes"
	}
	return id.String()
}
