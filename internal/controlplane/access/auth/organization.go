package auth

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/store"
)

const (
	typeOrganization = "Radial.Services/organizations"
	typeProject      = "Radial.Services/projects"
)

// organizationRoles holds, by type, the roles that the members of an organization have in the groups of its projects. They may not
// inspect a bucket, because its request names the installation's key.
var organizationRoles = map[string]Role{
	typeProject:                   Reader,
	"Radial.Services/services":    organizationMember,
	"Radial.Services/buckets":     Reader,
	"Radial.Services/credentials": Reader,
}

// organizationAssignments returns the assignments that follow from the membership of organizations. A row that cannot be read grants
// nothing.
func organizationAssignments(ctx context.Context, s store.Lister) ([]Assignment, error) {
	type organization struct {
		Members []struct{ Principal Principal }
	}
	organizations := map[string]organization{}
	for r, err := range store.All(ctx, s, store.Query{Scope: memberPlane, Type: typeOrganization}) {
		if err != nil {
			return nil, err
		}
		var o organization
		if len(r.ID.Scopes) == 0 && json.Unmarshal(r.Properties, &o) == nil {
			organizations[r.ID.Name()] = o
		}
	}
	if len(organizations) == 0 {
		return nil, nil
	}

	var all []Assignment
	for r, err := range store.All(ctx, s, store.Query{Scope: memberPlane, Type: typeProject}) {
		if err != nil {
			return nil, err
		}
		var project struct{ Organization string }
		if json.Unmarshal(r.Properties, &project) != nil {
			continue
		}
		for _, m := range organizations[project.Organization].Members {
			for resourceType, role := range organizationRoles {
				all = append(all, Assignment{ID: r.ID, Principal: m.Principal, Role: role, Scope: r.ID.Resource(resourceType, "")})
			}
		}
	}
	return all, nil
}
