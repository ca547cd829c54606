package template

import "strings"

// scopeID is the ID of a deployment scope: a resource group in a plane (/planes/radius/local/resourceGroups/g)
// or in a subscription (/subscriptions/s/resourceGroups/g), a subscription, a management group
// (/providers/Microsoft.Management/managementGroups/m), or "" for the tenant.
type scopeID string

const managementGroups = "/providers/Microsoft.Management/managementGroups/"

// subscription returns the subscription ID, or "" if there is none.
func (a scopeID) subscription() string { return a.segment("subscriptions") }

// group returns the resource group name, or "" if there is none.
func (a scopeID) group() string { return a.segment("resourceGroups") }

func (a scopeID) managementGroup() string {
	rest, ok := cutFold(string(a), managementGroups)
	if !ok {
		return ""
	}
	return rest
}

func (a scopeID) segment(kind string) string {
	parts := strings.Split(string(a), "/")
	for i := 0; i+1 < len(parts); i++ {
		if strings.EqualFold(parts[i], "providers") {
			break
		}
		if strings.EqualFold(parts[i], kind) {
			return parts[i+1]
		}
	}
	return ""
}

// level returns the kind of scope.
func (a scopeID) level() Level {
	switch {
	case a.group() != "":
		return LevelGroup
	case a.subscription() != "":
		return LevelSubscription
	case a.managementGroup() != "":
		return LevelManagementGroup
	}
	return LevelTenant
}

// withGroup returns the ID of the named resource group in the same subscription or plane.
func (a scopeID) withGroup(name string) scopeID {
	if s := a.subscription(); s != "" {
		return scopeID("/subscriptions/" + s + "/resourceGroups/" + name)
	}
	parts := strings.Split(string(a), "/")
	for i := 0; i+1 < len(parts); i++ {
		if strings.EqualFold(parts[i], "resourceGroups") {
			parts[i+1] = name
			return scopeID(strings.Join(parts[:i+2], "/"))
		}
	}
	return a + scopeID("/resourceGroups/"+name)
}

// resourceScope returns the scope of a resource: at, unless subscriptionId, resourceGroup,
// managementGroup or scope overrides it.
func (p *Expansion) resourceScope(e *evaluator, r *Resource, at scopeID) (scopeID, error) {
	text := func(name string) (string, error) { return e.staticString(r.n.get(name), name) }
	sub, err := text("subscriptionId")
	if err != nil {
		return at, err
	}
	group, err := text("resourceGroup")
	if err != nil {
		return at, err
	}
	mg, err := text("managementGroup")
	if err != nil {
		return at, err
	}
	if (sub != "" || group != "" || mg != "") && !r.Existing && !r.hasDeploymentType() {
		return at, r.n.errorf("only deployments and existing resources can have subscriptionId, resourceGroup or managementGroup")
	}
	if sub != "" {
		at = scopeID("/subscriptions/" + sub)
	}
	if group != "" {
		at = at.withGroup(group)
	}
	if mg != "" {
		at = scopeID(managementGroups + mg)
	}
	scope, err := text("scope")
	if err != nil || scope == "" {
		return at, err
	}
	if scope == "/" {
		return "", nil
	}
	if strings.HasPrefix(scope, "/") {
		return scopeID(strings.TrimRight(scope, "/")), nil
	}
	// A relative scope has the form Namespace/type/name[/type/name…].
	parts := strings.Split(scope, "/")
	if cutName, ok := cutFold(scope, "Microsoft.Management/managementGroups/"); ok {
		return scopeID(managementGroups + cutName), nil
	}
	if len(parts) < 3 || len(parts)%2 == 0 {
		return at, r.n.get("scope").errorf("the scope is neither an id (/…) nor of the form Namespace/type/name")
	}
	return at + scopeID("/providers/"+scope), nil
}

func (r *Resource) hasDeploymentType() bool { return strings.EqualFold(r.Type, deploymentType) }
