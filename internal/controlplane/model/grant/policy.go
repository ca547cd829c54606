package grant

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// Policy is what the owner of an environment has decided about grants. The zero value allows nothing.
type Policy struct {
	Environment core.ID
	Roles       []arm.AllowedRole
	cloudauth.NamedIssuers
}

// PolicyOf reads the policy of an environment of either family. An environment that cannot be read allows nothing.
func PolicyOf(environment core.Resource) Policy {
	var props struct{ AllowedRoles []arm.AllowedRole }
	if json.Unmarshal(environment.Properties, &props) != nil {
		return Policy{Environment: environment.ID}
	}
	return Policy{Environment: environment.ID, Roles: props.AllowedRoles, NamedIssuers: cloudauth.IssuersOf(environment)}
}

// allows reports whether a role may be granted on a scope. own means that the scope is the connected resource's own.
func (p Policy) allows(role, scope string, own bool) bool {
	return slices.ContainsFunc(p.Roles, func(a arm.AllowedRole) bool {
		return strings.EqualFold(a.Role, role) && ((a.Scope == "" && own) || covers(strings.TrimSuffix(a.Scope, "/"), scope))
	})
}

// covers reports whether a scope includes another. Only those of Azure form a hierarchy and ignore letter case.
func covers(outer, inner string) bool {
	if identity.IsRecipeScope(inner) {
		return outer == inner
	}
	return identity.Contains(outer, inner)
}

// spelling returns a role as the environment's owner has written it.
func (p Policy) spelling(role string) string {
	for _, a := range p.Roles {
		if strings.EqualFold(a.Role, role) {
			return a.Role
		}
	}
	return role
}

// names reports whether an entry allows a role on exactly this scope.
func (p Policy) names(role, scope string) bool {
	return slices.ContainsFunc(p.Roles, func(a arm.AllowedRole) bool {
		return strings.EqualFold(a.Role, role) && strings.EqualFold(a.Scope, scope) && covers(a.Scope, scope)
	})
}

// update returns the command that changes the environment with one flag. The value must contain no single quote.
func (p Policy) update(flag, value string) string {
	command := "radial env update " + p.Environment.Name()
	if group := p.Environment.Group(); !strings.EqualFold(group, "default") {
		command += " -g " + group
	}
	return command + " " + flag + " '" + value + "'"
}

// refused returns the error for a grant that the environment does not allow or cannot serve.
func refused(format string, args ...any) *core.Error {
	return core.Errorf(arm.CodeGrantRefused, format, args...)
}
