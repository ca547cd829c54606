package promises

import (
	"net/http"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/test/promises/oracle"
)

// planTeams gives each site to a team. Its namespace, its group and its copy of the environment base have one name.
func planTeams(p place) bool {
	if p.model.started || p.model.tenants || p.model.sites["a"].exists || p.model.sites["b"].exists {
		return false
	}

	for _, s := range p.model.sites {
		if s.team == "" {
			s.team = s.name
			s.name += "-base"
		}
	}
	return true
}

// createTeam sets a site up as the manual does for a team that deploys Bicep.
func (r *run) createTeam(s *site) {
	command := []string{"team", "create", s.team, "-e", "base", "--own-environment", "--member", "serviceAccount:default/" + s.user}
	if s.inAzure { // The role of a deleted namespace outlasts it, and the command asks whether the team may have that.
		command = append(command, "--use-existing")
	}
	r.must(r.radial(Root, command...))

	r.kubectl(s, "label", "roles,rolebindings", "--all", oracle.UserLabel+"=true")
	r.mustWrite(http.MethodPatch, s.environment, object{"properties": object{
		"providers": object{"azure": object{"scope": armtest.GroupID(s.name)}},
	}})
}

// allowObjects lets a team's member declare Kubernetes objects, which only the Owners of a group may.
func (r *run) allowObjects(s *site) {
	if s.team != "" {
		r.must(r.radial(Root, "role", "assign", "serviceAccount:default/"+s.user, "Owner", "-g", s.name))
	}
}

// governor returns who changes the recipes of a site's environment, which a team may only read.
func (s *site) governor() string {
	if s.team != "" {
		return Root
	}
	return s.user
}

// declare applies Recipes, workloads or a DeploymentTemplate. A team does that with its own roles in Kubernetes.
func (r *run) declare(s *site, objects ...any) {
	r.applyAs(when(s.team != "", "system:serviceaccount:default:"+s.user), s, objects...)
}
