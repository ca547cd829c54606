package armtest

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// Tags says what a type does with tags. A type that keeps them also needs a location, and is listed in its group.
type Tags int

const (
	// TagsIfTopLevel keeps the tags of a resource that lies directly in a group, and ignores those of others.
	TagsIfTopLevel Tags = iota
	// KeepsTags keeps them.
	KeepsTags
	// IgnoresTags accepts tags and does not store them.
	IgnoresTags
	// RefusesTags answers a body with tags with 400.
	RefusesTags
	// KeepsOnlyTags keeps them, although the type takes no location and is not listed in its group.
	KeepsOnlyTags
)

// Type describes how a resource type behaves. The zero value, which unknown types have, ends every request at once,
// returns what was written with systemData and a provisioningState, and ignores preconditions.
type Type struct {
	// Create, Update and Delete say how these requests end.
	Create, Update, Delete Style
	// Created, Updated and Deleted are the statuses of the first response, by default 201, 200 and 200. A long deletion
	// always has 202.
	Created, Updated, Deleted int
	Tags                      Tags
	// Defaults is a JSON object with what the service adds to a body. In it, {name} becomes the resource's name,
	// {parent} for its parent's, {scope} for its parent's ID, and {guid} for a GUID that depends on its ID.
	Defaults string
	// WriteOnly lists the dotted paths that a response never has, such as properties.administratorLoginPassword.
	// Capitalized lists those whose text is returned with a capital letter. In both, * stands for the items of a list.
	WriteOnly, Capitalized []string
	// ListedOnly has the names of the resources whose properties a response never has.
	ListedOnly []string
	// Lists maps the lowercase names of actions to the path, below the resource, of the setting whose written properties they return.
	Lists map[string]string
	// FromParent lists the members, such as location, in which a resource shows the values of its parent.
	FromParent []string
	// Children has the collections of child resources that are also lists in the properties. A PUT writes the children that it
	// lists, and deletes the others. The value, if set, is the first API version in which a PUT without the list keeps them.
	Children map[string]string
	// Actions maps the names of actions to their results, as JSON like Defaults. In them, {key} becomes a secret.
	Actions map[string]string
	// NameTaken, if set, makes names globally unique, and is the error code for a name that is in use.
	NameTaken string
	// NotFound and Busy replace the error codes for a missing resource and for a write during a long operation.
	NotFound, Busy string
	// Overlap, if set, is the error code for a write during another write below the same parent.
	Overlap string
	// Validate, if set, returns the code and the message of a 400, or empty strings.
	Validate func(name string, body map[string]any) (code, message string)
	// InUse, if set, is the error code for the deletion of a resource to which another one refers with a member "id".
	InUse string
	// WeakReferences says that the references of this type keep nothing in use.
	WeakReferences bool
	// Inactive, if set, is the error code for a request for a child during the creation of its parent.
	Inactive string
	// Running, Updating and Succeeded replace the provisioningStates Creating, Updating and Succeeded.
	Running, Updating, Succeeded string
	// Terse answers a write with only the properties, and Echo answers an immediate deletion with the resource.
	Terse, Echo bool
	// SelfLocation adds the header Location, with the resource's path and no host, to the 201 of an immediate creation.
	SelfLocation bool
	// Hidden makes a GET return 404 until the creation has ended.
	Hidden bool
	// Inline gives an id to the named items of the arrays in the properties, such as the subnets of a network.
	Inline bool
	// ETags adds an etag to the resource, and honors If-Match and If-None-Match.
	ETags bool
	// NoSystemData and NoState leave out systemData and the provisioningState.
	NoSystemData, NoState bool
	// DisplayLocation returns a location as "West Europe" instead of "westeurope".
	DisplayLocation bool
	// Implicit makes the resource exist whenever its parent does. Undeletable refuses DELETE with 405.
	Implicit, Undeletable bool
	// ImplicitName is like Implicit, for one name only.
	ImplicitName string
	// Initial is the body, as JSON like Defaults, of an implicit resource that was never written.
	Initial string
	// DeleteDisallowed refuses DELETE with 400, and Unreadable refuses GET with 405.
	DeleteDisallowed, Unreadable bool
	// Zones gives the type three availability zones in [Location].
	Zones bool

	// name is the type as the service spells it.
	name string
}

// Define sets the behavior of a resource type.
func (s *Server) Define(resourceType string, t Type) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.name = resourceType
	s.types[strings.ToLower(resourceType)] = t
}

func (s *Server) typeOf(p path) Type { return s.types[strings.ToLower(p.resourceType)] }

// tracks reports whether a resource has a location and tags.
func (t Type) tracks(p path) bool {
	return t.Tags == KeepsTags || t.Tags == TagsIfTopLevel && p.isTopLevel()
}

// render turns a written body into what the service returns for it.
func (t Type) render(p path, body object) object {
	for _, dotted := range t.WriteOnly {
		visit(body, dotted, func(o object, member string) { delete(o, member) })
	}
	for _, dotted := range t.Capitalized {
		visit(body, dotted, func(o object, member string) {
			if text := textAt(o, member); text != "" {
				o[member] = strings.ToUpper(text[:1]) + text[1:]
			}
		})
	}
	for collection := range t.Children {
		set(body, "properties."+collection, nil)
	}
	if slices.Contains(t.ListedOnly, strings.ToLower(p.name)) {
		body["properties"] = object{}
	}
	dropNulls(body)
	body["id"], body["name"], body["type"] = p.id, p.name, cmp.Or(t.name, p.resourceType)
	if location := locationName(textAt(body, "location")); !t.tracks(p) {
		delete(body, "location")
		if t.Tags != KeepsOnlyTags {
			delete(body, "tags")
		}
	} else if body["location"] = location; t.DisplayLocation {
		body["location"] = cmp.Or(displayNames()[location], location)
	}
	fill(body, expand(t.Defaults, p, ""))
	t.setState(body, cmp.Or(t.Succeeded, "Succeeded"))
	if t.Inline {
		nameItems(body)
	}
	if t.ETags {
		body["etag"] = newETag()
	}
	if p.is(typeSubscription) {
		return object{
			"id": p.id, "subscriptionId": p.name, "tenantId": Tenant, "displayName": "Test subscription", "state": "Enabled",
		}
	}
	return body
}

func (t Type) setState(body object, state string) {
	if !t.NoState {
		set(body, "properties.provisioningState", state)
	}
}

func nameItems(body object) {
	properties, _ := body["properties"].(object)
	for collection, v := range properties {
		items, _ := v.([]any)
		for _, item := range items {
			if o, ok := item.(object); ok && textAt(o, "name") != "" {
				o["id"] = textAt(body, "id") + "/" + collection + "/" + textAt(o, "name")
			}
		}
	}
}

func dropNulls(o object) {
	for name, v := range o {
		if inner, ok := v.(object); ok {
			dropNulls(inner)
		} else if v == nil {
			delete(o, name)
		}
	}
}

// expand decodes the JSON of a type's defaults or of an action's result, with its placeholders replaced.
func expand(text string, p path, key string) object {
	quoted := func(value string) string {
		raw, _ := json.Marshal(value)
		return string(raw[1 : len(raw)-1])
	}
	o := object{}
	if text == "" {
		return o
	}
	text = strings.NewReplacer("{name}", quoted(p.name), "{parent}", quoted(lastSegment(p.parent)), "{scope}", quoted(p.parent),
		"{guid}", guidOf(p.key()), "{key}", key).Replace(text)
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		panic("armtest: the type " + p.resourceType + " has invalid JSON: " + err.Error())
	}
	return o
}
