package armtest

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
)

// These are the types that the server treats specially.
const (
	typeSubscription   = "Microsoft.Resources/subscriptions"
	typeGroup          = "Microsoft.Resources/resourceGroups"
	typeTags           = "Microsoft.Resources/tags"
	typeCluster        = "Microsoft.ContainerService/managedClusters"
	typeIdentity       = "Microsoft.ManagedIdentity/userAssignedIdentities"
	typeFederation     = typeIdentity + "/federatedIdentityCredentials"
	typeRoleAssignment = "Microsoft.Authorization/roleAssignments"
	typeRoleDefinition = "Microsoft.Authorization/roleDefinitions"
	typeLock           = "Microsoft.Authorization/locks"
	typeVault          = "Microsoft.KeyVault/vaults"
	typeAccessPolicies = typeVault + "/accessPolicies"
	typeSite           = "Microsoft.Web/sites"
)

// path is a parsed request path: an ID, and possibly the name of a collection or an action after it.
type path struct {
	id, resourceType, name string
	// parent is the ID of the parent resource, the group, the subscription or the scope of an extension resource.
	parent              string
	subscription, group string
	// rest is the last segment if it is not a name. restType is the type that it lists if it is a collection.
	rest, restType string
}

func parsePath(text string) path {
	var p path
	parts := strings.FieldsFunc(text, func(c rune) bool { return c == '/' })
	for len(parts) > 0 {
		step, resourceType := "/"+parts[0], p.resourceType+"/"+parts[0]
		switch {
		case p.id == "" && strings.EqualFold(parts[0], "subscriptions"):
			step, resourceType = "/subscriptions", typeSubscription
		case p.is(typeSubscription) && strings.EqualFold(parts[0], "resourceGroups"):
			step, resourceType = "/resourceGroups", typeGroup
		case strings.EqualFold(parts[0], "providers") && len(parts) > 2:
			step, resourceType = "/providers/"+parts[1]+"/"+parts[2], parts[1]+"/"+parts[2]
			parts = parts[2:]
		}
		if len(parts) == 1 {
			p.rest, p.restType = parts[0], resourceType
			break
		}
		p.parent, p.id, p.resourceType, p.name = p.id, p.id+step+"/"+parts[1], resourceType, parts[1]
		switch resourceType {
		case typeSubscription:
			p.subscription = p.id
		case typeGroup:
			p.group = p.id
		}
		parts = parts[2:]
	}
	return p
}

func (p path) key() string { return strings.ToLower(p.id) }

func (p path) is(resourceType string) bool { return strings.EqualFold(p.resourceType, resourceType) }

func (p path) isChild() bool { return strings.Count(p.resourceType, "/") > 1 }

// isTopLevel reports whether the resource lies directly in a group.
func (p path) isTopLevel() bool { return p.group != "" && p.parent == p.group }

// within reports whether id is scope or lies below it.
func within(id, scope string) bool {
	id, scope = strings.ToLower(id), strings.ToLower(strings.TrimSuffix(scope, "/"))
	return id == scope || strings.HasPrefix(id, scope+"/")
}

func lastSegment(id string) string { return id[strings.LastIndexByte(id, '/')+1:] }

// object is a JSON object.
type object = map[string]any

// at returns the value at a dotted path, or nil.
func at(o object, dotted string) any {
	var v any = o
	for name := range strings.SplitSeq(dotted, ".") {
		parent, _ := v.(object)
		v = parent[name]
	}
	return v
}

func textAt(o object, dotted string) string {
	text, _ := at(o, dotted).(string)
	return text
}

// set writes the value at a dotted path, or removes it if it is nil.
func set(o object, dotted string, value any) {
	name, rest, nested := strings.Cut(dotted, ".")
	child, ok := o[name].(object)
	switch {
	case !nested && value == nil:
		delete(o, name)
	case !nested:
		o[name] = value
	case ok:
		set(child, rest, value)
	case value != nil:
		o[name] = object{}
		set(o, dotted, value)
	}
}

// visit calls change with each object that has the last member of a dotted path, in which * stands for the items of a list.
func visit(v any, dotted string, change func(o object, member string)) {
	name, rest, nested := strings.Cut(dotted, ".")
	o, _ := v.(object)
	switch items, _ := v.([]any); {
	case name == "*":
		for _, item := range items {
			visit(item, rest, change)
		}
	case nested:
		visit(o[name], rest, change)
	case o[name] != nil:
		change(o, name)
	}
}

// clone returns a deep copy that has only the types of decoded JSON. It is never nil.
func clone(o object) object {
	c := object{}
	if raw, err := json.Marshal(o); err == nil && o != nil {
		_ = json.Unmarshal(raw, &c)
	}
	return c
}

// fill adds to o what only defaults has, at any depth.
func fill(o, defaults object) {
	for name, d := range defaults {
		inner, isObject := o[name].(object)
		if innerDefaults, ok := d.(object); ok && isObject {
			fill(inner, innerDefaults)
		} else if o[name] == nil {
			o[name] = d
		}
	}
}

func newGUID() string { return guidOf(rand.Text()) }

func newETag() string { return `W/"` + newGUID() + `"` }

func guidOf(text string) string {
	b := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}
