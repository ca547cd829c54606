// Package team reads the resource of a team, and derives the roles of its members. The server and the command line share it.
package team

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Team is a team in one namespace, or in the namespaces with a prefix.
type Team struct {
	ID          core.ID
	Properties  arm.TeamProperties
	Environment core.ID
	// Namespace has a name that ends with "*" if the team has a prefix.
	Namespace core.Namespace
	// Since is the time before which deleted data is not the team's. It is zero if there is no such limit.
	Since time.Time
}

// Role is a role that each member has.
type Role struct {
	Name  string
	Scope core.ID
}

// IsType reports whether a resource type is that of teams.
func IsType(resourceType string) bool { return strings.EqualFold(resourceType, arm.TeamType) }

// Read returns the team that a stored resource describes.
func Read(r core.Resource) (Team, error) {
	t, err := Parse(r.ID, json.RawMessage(r.Properties))
	if !t.Properties.InheritsDeletedData {
		t.Since = r.SystemData.CreatedAt
	}
	return t, err
}

// Parse validates the properties of a team, which may be any value that encodes them as JSON.
func Parse(id core.ID, properties any) (Team, error) {
	t := Team{ID: id}
	raw, err := json.Marshal(properties)
	if err != nil || json.Unmarshal(raw, &t.Properties) != nil {
		return t, core.Errorf(core.CodeInvalidContent, "the properties of %s are not a valid team", id)
	}

	t.Environment, err = core.ParseID(t.Properties.EnvironmentID)
	if err != nil || !t.Environment.IsResource() || !core.IsEnvironment(t.Environment.Type()) {
		return t, core.Errorf(core.CodeInvalidContent, "properties.environmentId must be the id of an environment").
			WithTarget("properties.environmentId")
	}
	if t.Namespace, err = namespaceOf(t.Properties); err != nil {
		return t, err
	}
	for _, member := range t.Properties.Members {
		if err := CheckMember(member); err != nil {
			return t, err
		}
	}
	return t, nil
}

func namespaceOf(p arm.TeamProperties) (core.Namespace, error) {
	switch {
	case p.NamespacePrefix == "" && p.Namespace == "":
		return core.Namespace{}, core.Errorf(core.CodeInvalidContent, "a team needs properties.namespace or properties.namespacePrefix").
			WithTarget("properties.namespace")
	case p.NamespacePrefix == "":
		return core.ParseNamespace(p.Namespace)
	case p.Namespace != "", p.Application != "", p.OwnEnvironment:
		return core.Namespace{}, core.Errorf(core.CodeInvalidContent,
			"a team with a namespacePrefix cannot have a namespace, an applicationName or ownEnvironment").WithTarget("properties.namespacePrefix")
	}
	return core.ParseNamespace(p.NamespacePrefix + "*")
}

// everybody has the names that Kubernetes gives to whole classes of callers.
var everybody = []string{"system:anonymous", "system:unauthenticated", "system:authenticated", "system:serviceaccounts"}

// CheckMember returns an error unless a word is KIND:NAME of a principal that both Radial and Kubernetes know.
func CheckMember(word string) error {
	kind, name, _ := strings.Cut(word, ":")
	valid := kind == "user" || kind == "group"
	if kind == "serviceAccount" {
		namespace, account, _ := strings.Cut(name, "/")
		valid = namespace != "" && account != "" && !strings.ContainsAny(namespace+account, "/: ")
	}

	switch {
	case !valid, name == "", strings.TrimSpace(name) != name:
		return core.Errorf(core.CodeInvalidContent, "%q is not a member: use user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME", word)
	case slices.Contains(everybody, name):
		return core.Errorf(core.CodeInvalidContent, "%s cannot be a member, because it includes those who are not in the team", word)
	}
	return nil
}

// Application returns the name of the application of the team's Recipes and workloads.
func (t Team) Application() string { return cmp.Or(t.Properties.Application, t.Namespace.Name) }

// RecipeGroup returns the group of that application. In a shared environment, it holds the team too.
func (t Team) RecipeGroup() core.ID {
	return core.GroupID(core.ImplicitGroup(t.Namespace.Cluster, t.Environment.Name(), t.Application()))
}

// MemberRole returns the name of the role that the members have at the team's resources.
func (t Team) MemberRole() string {
	if t.Properties.OwnEnvironment {
		return "Contributor"
	}
	return "Operator"
}

// Roles returns the roles of each member. For a team with a prefix, the server adds Operator at the group of each namespace.
func (t Team) Roles() []Role {
	if t.IsPrefix() {
		return []Role{{"Reader", t.ID}, {"Reader", t.Environment}}
	}
	if !t.Properties.OwnEnvironment {
		return []Role{{"Operator", t.ID.Scope()}, {"Reader", t.Environment}}
	}

	roles := []Role{{"Contributor", t.ID.Scope()}, {"Reader", t.Environment}}
	if t.Properties.Application != "" {
		roles = append(roles, Role{"Operator", t.RecipeGroup()})
	}
	return roles
}

// Uses reports whether the team is that of a namespace in an environment.
func (t Team) Uses(environment core.ID, n core.Namespace) bool {
	return t.Environment.Equal(environment) && t.Has(n)
}

// IsPrefix reports whether the team has the namespaces with a prefix, such as those of pull requests.
func (t Team) IsPrefix() bool { return t.Properties.NamespacePrefix != "" }

// Has reports whether a namespace is the team's, or has its prefix.
func (t Team) Has(n core.Namespace) bool { return n.AllowedBy([]string{t.Namespace.String()}) }

// Overlaps reports whether two different teams have a namespace in common in one environment, through the prefix of either.
func (t Team) Overlaps(other Team) bool {
	if strings.EqualFold(t.ID.Name(), other.ID.Name()) || !t.Environment.Equal(other.Environment) {
		return false
	}
	return (t.IsPrefix() && t.Has(other.Namespace)) || (other.IsPrefix() && other.Has(t.Namespace))
}
