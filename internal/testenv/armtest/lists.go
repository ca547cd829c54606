package armtest

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// pageSize is the number of entries on a page of a list. It is small, so that tests meet a nextLink.
const pageSize = 50

// list answers the GET of a collection.
func (s *Server) list(q request) reply {
	filter, all := q.query.Get("$filter"), strings.EqualFold(q.rest, "resources")
	authorization := strings.HasPrefix(strings.ToLower(q.restType), "microsoft.authorization/")
	if s.types[strings.ToLower(q.restType)].Unreadable {
		return methodNotAllowed(q)
	}
	var entries []object
	if strings.EqualFold(q.restType, typeRoleDefinition) {
		for _, role := range builtinRoles() {
			entries = append(entries, role.definition(q.subscription))
		}
	}
	for _, r := range s.sorted() {
		switch {
		case all && within(r.id, q.id) && !r.is(typeGroup) && s.typeOf(r.path).tracks(r.path):
			entries = append(entries, r.summary(q.query.Get("$expand")))
		case !r.is(q.restType):
		case authorization && within(q.id, r.parent):
			// Assignments and locks are inherited.
			entries = append(entries, s.view(r))
		case within(r.id, q.id) && !strings.Contains(filter, "atScope()"):
			entries = append(entries, s.view(r))
		}
	}
	entries = slices.DeleteFunc(entries, func(e object) bool { return !matches(e, filter) })
	skip, _ := strconv.Atoi(q.query.Get("$skiptoken"))
	entries = entries[min(max(skip, 0), len(entries)):]
	body := object{"value": append([]object{}, entries[:min(pageSize, len(entries))]...)}
	if len(entries) > pageSize {
		query := maps.Clone(q.query)
		query.Set("$skiptoken", strconv.Itoa(skip+pageSize))
		body["nextLink"] = s.URL + q.url + "?" + query.Encode()
	}
	return reply{status: http.StatusOK, body: body}
}

// summary returns a resource's entry in the list of its group, which has no properties.
func (r *resource) summary(expand string) object {
	entry := object{}
	for _, name := range []string{"id", "name", "type", "location", "tags", "kind", "sku", "identity", "managedBy", "systemData"} {
		set(entry, name, r.body[name])
	}
	for name, value := range (object{
		"createdTime": r.created.Format(time.RFC3339Nano), "changedTime": r.changed.Format(time.RFC3339Nano),
		"provisioningState": at(r.body, "properties.provisioningState"),
	}) {
		if strings.Contains(expand, name) {
			set(entry, name, value)
		}
	}
	return entry
}

// matches evaluates a filter whose terms have the form NAME eq 'VALUE' and are joined by "and". It ignores other terms.
func matches(entry object, filter string) bool {
	fields := map[string]string{
		"resourceType": "type", "name": "name", "roleName": "properties.roleName", "principalId": "properties.principalId",
	}
	tags, _ := entry["tags"].(object)
	tag := ""
	for term := range strings.SplitSeq(filter, " and ") {
		name, value, _ := strings.Cut(strings.TrimSpace(term), " eq ")
		value = strings.ReplaceAll(strings.TrimSuffix(strings.TrimPrefix(value, "'"), "'"), "''", "'")
		if name == "tagName" {
			tag = value
		}
		if name == "tagName" && tags[tag] == nil || name == "tagValue" && tags[tag] != value ||
			fields[name] != "" && !strings.EqualFold(textAt(entry, fields[name]), value) {
			return false
		}
	}
	return true
}

// describe answers the reads that need no role: tenants, providers, locations and built-in roles. It returns the zero
// reply for other requests.
func (s *Server) describe(q request) reply {
	ok := func(body object) reply { return reply{status: http.StatusOK, body: body} }
	switch {
	case q.method != http.MethodGet:
	case q.id == "" && q.rest == "tenants":
		return ok(object{"value": []object{{
			"id": "/tenants/" + Tenant, "tenantId": Tenant, "countryCode": "US", "displayName": "Test tenant", "tenantCategory": "Home",
		}}})
	case q.is(typeSubscription) && q.rest == "locations":
		var list []object
		for _, name := range slices.Sorted(maps.Keys(displayNames())) {
			location := object{"id": q.id + "/locations/" + name, "name": name, "displayName": displayNames()[name]}
			if name == Location {
				location["availabilityZoneMappings"] = []object{
					{"logicalZone": "1", "physicalZone": name + "-az3"}, {"logicalZone": "2", "physicalZone": name + "-az1"},
					{"logicalZone": "3", "physicalZone": name + "-az2"},
				}
			}
			list = append(list, location)
		}
		return ok(object{"value": list})
	case q.rest == "" && (q.is(typeSubscription+"/providers") || q.is("/providers")):
		return ok(s.provider(q.id, q.name))
	case q.rest == "" && q.is(typeRoleDefinition):
		if role, found := builtinRole(q.name); found {
			return ok(role.definition(q.subscription))
		}
	}
	return reply{}
}

// provider describes the types of a namespace that are defined or have resources.
func (s *Server) provider(id, namespace string) object {
	names := map[string]string{}
	for _, r := range s.resources {
		names[strings.ToLower(r.resourceType)] = r.resourceType
	}
	for key, t := range s.types {
		names[key] = t.name
	}
	types := []object{}
	for _, key := range slices.Sorted(maps.Keys(names)) {
		prefix, name, _ := strings.Cut(names[key], "/")
		if !strings.EqualFold(prefix, namespace) {
			continue
		}
		entry := object{"resourceType": name, "locations": []string{}, "apiVersions": []string{"2024-01-01"}, "capabilities": "None"}
		if t := s.types[key]; t.Tags == KeepsTags || t.Tags == TagsIfTopLevel && !strings.Contains(name, "/") {
			entry["capabilities"], entry["locations"] = "SupportsTags, SupportsLocation", slices.Sorted(maps.Values(displayNames()))
		}
		if s.types[key].Zones {
			entry["zoneMappings"] = []object{
				{"location": "West Europe", "zones": []string{"2", "3", "1"}}, {"location": "West US", "zones": []string{}},
			}
		}
		types = append(types, entry)
	}
	return object{"id": id, "namespace": namespace, "registrationState": s.registrationState(namespace), "resourceTypes": types}
}

func displayNames() map[string]string {
	return map[string]string{
		"westeurope": "West Europe", "northeurope": "North Europe", "eastus": "East US", "eastus2": "East US 2",
		"westus": "West US", "westus2": "West US 2", "westus3": "West US 3",
	}
}

// locationName turns a display name, such as "West Europe", into the name of the location.
func locationName(location string) string {
	return strings.ToLower(strings.ReplaceAll(location, " ", ""))
}
