package identity

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// The names by which the admission webhook of Azure Workload Identity gives a pod its identity.
const (
	// AzureLabel makes the webhook add a token to a pod if it is "true".
	AzureLabel = "azure.workload.identity/use"
	// AzureClientID and AzureTenantID are the annotations of a ServiceAccount that select its identity.
	AzureClientID = "azure.workload.identity/client-id"
	AzureTenantID = "azure.workload.identity/tenant-id"
	// ClientIDVariable selects the identity of one container. The webhook sets it only if the container's env lacks it.
	ClientIDVariable = "AZURE_CLIENT_ID"
)

const (
	// KindAzure is the value of a container's identity.kind that asks for a managed identity.
	KindAzure = "azure.com.workload"
	// None declines the roles that a recipe states, as the kind of a connection's iam or as its annotation.
	None = "none"
	// SecretAccess is the only role that a cloud provider can give a workload. The requests for buckets and keys serve only the
	// subject that owns them.
	SecretAccess = v1alpha1.KindSecretAccess
	// AnnotationBound holds the id of the pods' cloud identity, so that another identity starts a rollout.
	//
	//radial:annotation on pod templates of containers; by the server
	AnnotationBound = radapp.AnnotationPrefix + "cloud-identity"
)

// KindOfRole returns the kind of the grant that gives a role whose scope is not known.
func KindOfRole(role string) string {
	if strings.EqualFold(role, SecretAccess) {
		return arm.GrantProvider
	}
	return arm.GrantAzure
}

// Neither pattern admits a character that is special between a shell's single quotes, in an OData string or in the path of a URL.
var (
	rolePattern  = lazyregexp.New(`^[\pL\pN/]([\pL\pN ._/():&+,-]{0,298}[\pL\pN.)])?$`)
	scopePattern = lazyregexp.New(`^/(?i:subscriptions)(/[\pL\pN_$(-][\pL\pN._$()@~-]*)+$`)
)

// ValidRole reports whether a text can be the name or the ID of a role.
func ValidRole(role string) bool { return rolePattern().MatchString(role) }

// ValidScope reports whether a text is the ID of a subscription, a resource group or a resource in Azure.
func ValidScope(scope string) bool {
	return len(scope) <= 1024 && scopePattern().MatchString(scope) && strings.Count(scope, "/")%2 == 0
}

// IsResource reports whether a scope is a resource in a resource group. Roles are never granted on anything wider.
func IsResource(scope string) bool {
	parts := strings.Split(scope, "/")
	return ValidScope(scope) && len(parts) >= 9 && strings.EqualFold(parts[3], "resourceGroups") && strings.EqualFold(parts[5], "providers")
}

// Contains reports whether the scope outer is inner or one of its ancestors.
func Contains(outer, inner string) bool {
	return outer != "" && strings.HasPrefix(strings.ToLower(inner)+"/", strings.ToLower(outer)+"/")
}

// AccountOf returns the ServiceAccount for which the container of an adopted workload asks for a cloud identity, or "".
func AccountOf(resourceType string, properties map[string]any) string {
	settings, _ := properties["identity"].(map[string]any)
	account, _ := settings["serviceAccount"].(string)
	if account == "" || !strings.EqualFold(resourceType, "Applications.Core/containers") {
		return ""
	}
	return account
}

// Status is the part of a resource's properties.status that concerns grants.
type Status struct {
	Grants   []arm.Grant           `json:"grants"`
	Identity *arm.WorkloadIdentity `json:"identity"`
	// Replaced lists the outputs that are deleted once the controller confirms that no pod needs them.
	Replaced []string `json:"replacedOutputs"`
}

// StatusOf reads the status of a resource, which may be nil.
func StatusOf(r *arm.Resource) (s Status) {
	if r == nil {
		return s
	}
	status, _ := r.Properties["status"].(map[string]any)
	if status["grants"] == nil && status["identity"] == nil && status["replacedOutputs"] == nil {
		return s
	}
	if raw, err := json.Marshal(status); err != nil || json.Unmarshal(raw, &s) != nil {
		return Status{}
	}
	return s
}

// Needed returns the grants of a connection that asks for roles, to a resource whose recipe states grants. Without roles
// they are the stated ones. Otherwise each role applies to each stated scope, or has no scope yet if none is stated.
func Needed(roles []string, stated []arm.Grant) (needed []arm.Grant) {
	if len(roles) == 0 {
		return stated
	}
	add := func(role, scope string) {
		if g := (arm.Grant{Kind: KindOf(role, scope), Role: role, Scope: scope}); !slices.Contains(needed, g) {
			needed = append(needed, g)
		}
	}
	for _, role := range roles {
		scoped := false
		for _, s := range stated {
			if s.Kind != arm.GrantProvider && KindOfRole(role) != arm.GrantProvider {
				scoped = true
				add(role, s.Scope)
			}
		}
		if !scoped {
			add(role, "")
		}
	}
	return needed
}

// Describe returns "role R on SCOPE" for a message.
func Describe(g arm.Grant) string {
	if g.Scope == "" {
		return "role '" + g.Role + "'"
	}
	return "role '" + g.Role + "' on " + g.Scope
}
