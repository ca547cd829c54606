package grant

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/reference"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// maxRoles limits the roles of one workload, because a subscription has a quota of role assignments.
const maxRoles = 100

// request is the part of a container's properties that asks for grants.
type request struct {
	Connections map[string]struct {
		Source string
		IAM    *struct {
			Kind  string
			Roles []string
		}
	}
	Identity struct{ Kind, OIDCIssuer, ServiceAccount string }
}

func readRequest(properties map[string]any) (q request, err error) {
	raw, err := json.Marshal(map[string]any{"connections": properties["connections"], "identity": properties["identity"]})
	if err == nil {
		err = json.Unmarshal(raw, &q)
	}
	if err != nil {
		return q, core.Errorf(core.CodeInvalidContent, "the container's identity or connections do not match its type").WithTarget("properties")
	}
	return q, nil
}

// askedRoles returns the roles that a connection names in place of the stated ones.
func (q request) askedRoles(connection string) []string {
	if iam := q.Connections[connection].IAM; iam != nil {
		return iam.Roles
	}
	return nil
}

// Check validates the iam of a container's connections. What the environment allows is checked by each run instead.
func Check(properties map[string]any) error {
	q, err := readRequest(properties)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(q.Connections)) {
		c := q.Connections[name]
		if c.IAM == nil {
			continue
		}
		if path, problem := checkIAM(c.Source, c.IAM.Kind, c.IAM.Roles); problem != "" {
			target := reference.ConnectionPath(name) + "." + path
			return core.Errorf(core.CodeInvalidContent, "%s: %s", target, problem).WithTarget(target)
		}
	}
	return nil
}

// checkIAM returns what is wrong with one connection, and the property that has to change.
func checkIAM(source, kind string, roles []string) (path, problem string) {
	id, _ := reference.ParseSource(source)
	ofProvider := kind == arm.GrantProvider
	switch {
	case !slices.Contains([]string{arm.GrantAzure, identity.GrantRecipe, arm.GrantProvider, identity.None}, kind):
		return "iam.kind", `must be "azure", "recipe" for AWS and Google Cloud, "provider" for the installation's cloud provider, or "none"`
	case len(roles) == 0:
		return "", ""
	case kind == identity.None:
		return "iam.roles", `the kind "none" declines all roles: remove the roles, or change the kind`
	case len(roles) > maxRoles:
		return "iam.roles", "has too many roles: ask for a role that includes the others"
	case slices.ContainsFunc(roles, func(role string) bool { return !identity.ValidRole(role) }):
		return "iam.roles", "each must be the name or the ID of a role, such as Storage Blob Data Reader"
	case slices.ContainsFunc(roles, func(role string) bool { return (identity.KindOfRole(role) == arm.GrantProvider) != ofProvider }):
		return "iam.roles", `the kind "provider" has the one role "secret-access", which no other kind has`
	case id.IsZero() && (ofProvider || !isCloudID(source)):
		return "source", "a role needs a connection to a resource: use its ID or its ARN without wildcards, or remove iam"
	case azureid.IsARMID(source) && !identity.IsResource(source):
		return "source", "a role is granted on one resource, not on a resource group or a subscription: use the ID of the resource"
	}
	return "", ""
}
