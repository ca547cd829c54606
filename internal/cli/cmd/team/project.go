package team

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/resolve"
)

// project returns the project whose namespace the team asks for, or "".
func (t *team) project() string {
	project, ok := strings.CutPrefix(t.namespace.Name, v1alpha1.NamespacePrefix)
	if !ok || t.own || !t.namespace.IsLocal() || slices.Contains(v1alpha1.ReservedProjects(), project) {
		return ""
	}
	return project
}

// checkProject refuses the namespace of a project unless the caller owns that project. It returns what the caller must know first.
func (p *planner) checkProject(ctx context.Context) (warnings []string, _ error) {
	project := p.project()
	if project == "" {
		return nil, nil
	}
	if err := p.checkProjectOwner(ctx, project); err != nil {
		return nil, fmt.Errorf("only an owner of project %s can give a team namespace %s: %w", project, p.namespace, err)
	}

	effect := fmt.Sprintf("namespace %s is that of project %s, so the team's members will read the Secrets of all its services, "+
		"and can change their workloads", p.namespace, project)
	switch stored := p.storedNamespace; {
	case stored == nil || stored.Labels[v1alpha1.LabelProject] != project:
		return nil, fmt.Errorf("this cluster has no namespace of project %s: select the server's cluster with --kube-context", project)
	case stored.Labels[access.TeamKey] == "" && !p.useExisting:
		return nil, fmt.Errorf("%s: add --use-existing to accept that", effect)
	}
	return []string{effect + "."}, nil
}

func (p *planner) checkProjectOwner(ctx context.Context, name string) error {
	var project arm.Project
	if err := p.cp.API.CallJSON(ctx, http.MethodGet, "/projects/"+name, nil, nil, &project); err != nil {
		return err
	}
	var organization arm.Organization
	err := p.cp.API.CallJSON(ctx, http.MethodGet, "/organizations/"+project.Organization, nil, nil, &organization)
	if err != nil || organization.Role == "owner" {
		return err
	}

	// An Owner of the plane acts as an owner of every organization.
	permissions, err := p.cp.API.Permissions(ctx, resolve.Plane)
	if err != nil {
		return err
	}
	if _, denied := permissions.Denied["govern"]; denied {
		return fmt.Errorf("you are only a member of organization %s", project.Organization)
	}
	return nil
}

// confirmProject asks at a terminal before a team first gets the namespace of a project.
func (p *planner) confirmProject(yes bool) error {
	if p.project() == "" || p.storedNamespace == nil || p.storedNamespace.Labels[access.TeamKey] == p.name {
		return nil
	}
	return p.cp.Term.Confirm(yes || !p.cp.Term.Interactive, fmt.Sprintf("Let team %q read the Secrets of project %s?", p.name, p.project()))
}
