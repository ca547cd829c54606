package armtest

import (
	"net/http"
	"slices"
	"strings"
	"time"
)

// role is a role definition.
type role struct {
	name, guid          string
	actions, notActions []string
}

func builtinRoles() []role {
	const clusters = typeCluster + "/"
	return []role{
		{"Owner", "8e3af657-a8ff-443c-a75c-2fe8c4bcb635", []string{"*"}, nil},
		{"Contributor", "b24988ac-6180-42a0-ab88-20f7382dd24c", []string{"*"},
			[]string{"Microsoft.Authorization/*/Delete", "Microsoft.Authorization/*/Write"}},
		{"Reader", "acdd72a7-3385-48ef-bd42-f606fba81ae7", []string{"*/read"}, nil},
		{"User Access Administrator", "18d7d88d-d35e-4fb5-a5c3-7773c20a72d9", []string{"*/read", "Microsoft.Authorization/*"}, nil},
		{"Role Based Access Control Administrator", "f58310d9-a9f6-439a-9e8d-f62e7b41a168", []string{"*/read", typeRoleAssignment + "/*"}, nil},
		{"Managed Identity Contributor", "e40ec5ca-96e0-45a2-b4ff-59039f2c2b59",
			[]string{typeIdentity + "/*", "Microsoft.Resources/resourceGroups/read"}, nil},
		{"Azure Kubernetes Service Cluster Admin Role", "0ab0b1a8-8aac-4efd-b8c2-3ee1fb270be8",
			[]string{clusters + "listClusterAdminCredential/action", clusters + "read"}, nil},
		{"Azure Kubernetes Service Cluster User Role", "4abbcc35-e782-43d8-92c5-2d3f1bd2253f",
			[]string{clusters + "listClusterUserCredential/action", clusters + "read"}, nil},
		{"Redis Cache Contributor", "e0f68234-74aa-48ed-b826-c38b57376e17", []string{"Microsoft.Cache/redis/*"}, nil},
		{"Storage Blob Data Owner", "b7e6dc6d-f1e8-4753-8033-0f276bb0955b", nil, nil},
		{"Storage Blob Data Contributor", "ba92f5b4-2d11-453d-a403-e96b0029c9fe", nil, nil},
		{"Storage Blob Data Reader", "2a2b9908-6ea1-4ae2-8e65-a410df84e7d1", nil, nil},
		{"Storage Queue Data Contributor", "974c5e8b-45b9-4653-ba55-5f855dd0fb88", nil, nil},
		{"Storage Table Data Contributor", "0a9a7e1f-b9d0-4cc4-a60d-0319b160aaa3", nil, nil},
		{"Key Vault Administrator", "00482a5a-887f-4fb3-b363-3b7fe8e74483", nil, nil},
		{"Key Vault Secrets User", "4633458b-17de-408a-b874-0445c86b69e6", nil, nil},
		{"Key Vault Crypto User", "12338af0-0e69-4776-bea7-57ae8d297424", nil, nil},
		{"Azure Service Bus Data Owner", "090c5cfd-751d-490a-894a-3ce6f1109419", nil, nil},
		{"Azure Service Bus Data Sender", "69a216fc-b8fb-44d8-bc22-1f3c2cd27a39", nil, nil},
		{"Azure Service Bus Data Receiver", "4f6d3b9b-027b-4f4c-9142-0e5a2a2247e0", nil, nil},
		{"AcrPull", "7f951dda-4ed3-4680-a7ca-43fe172d538d", nil, nil},
	}
}

// builtinRole finds a built-in role by its name, its GUID or its ID.
func builtinRole(text string) (role, bool) {
	for _, r := range builtinRoles() {
		if strings.EqualFold(r.name, text) || strings.EqualFold(r.guid, lastSegment(text)) {
			return r, true
		}
	}
	return role{}, false
}

// RoleID returns the ID in [Subscription] of the built-in role with the given name. It panics if the server lacks the role.
func RoleID(name string) string {
	r, ok := builtinRole(name)
	if !ok {
		panic("armtest has no built-in role " + name)
	}
	return "/subscriptions/" + Subscription + "/providers/" + typeRoleDefinition + "/" + r.guid
}

func (r role) definition(subscription string) object {
	return object{
		"id": subscription + "/providers/" + typeRoleDefinition + "/" + r.guid, "name": r.guid, "type": typeRoleDefinition,
		"properties": object{
			"roleName": r.name, "type": "BuiltInRole", "assignableScopes": []string{"/"},
			"permissions": []object{{"actions": append([]string{}, r.actions...), "notActions": append([]string{}, r.notActions...)}},
		},
	}
}

func (r role) allows(action string) bool {
	match := func(pattern string) bool {
		prefix, suffix, wild := strings.Cut(strings.ToLower(pattern), "*")
		lower := strings.ToLower(action)
		return lower == prefix || wild && strings.HasPrefix(lower, prefix) && strings.HasSuffix(lower, suffix)
	}
	return slices.ContainsFunc(r.actions, match) && !slices.ContainsFunc(r.notActions, match)
}

// findRole finds a built-in role, or a custom one that is stored as a resource.
func (s *Server) findRole(text string) (role, bool) {
	if r, ok := builtinRole(text); ok {
		return r, true
	}
	for _, r := range s.resources {
		if !r.is(typeRoleDefinition) || !strings.EqualFold(r.name, lastSegment(text)) && textAt(r.body, "properties.roleName") != text {
			continue
		}
		custom := role{name: textAt(r.body, "properties.roleName"), guid: r.name}
		permissions, _ := at(r.body, "properties.permissions").([]any)
		for _, p := range permissions {
			permission, _ := p.(object)
			custom.actions = append(custom.actions, texts(permission["actions"])...)
			custom.notActions = append(custom.notActions, texts(permission["notActions"])...)
		}
		return custom, true
	}
	return role{}, false
}

func texts(v any) (list []string) {
	values, _ := v.([]any)
	for _, value := range values {
		if text, ok := value.(string); ok {
			list = append(list, text)
		}
	}
	return list
}

// assignment gives a principal a role at a scope.
type assignment struct{ principal, role, scope string }

// Assign gives an application a role, by name, at a scope. The scope "/" covers every subscription.
func (s *Server) Assign(clientID, role, scope string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.assigned = append(s.assigned, assignment{s.mustApplication(clientID).principalID, role, scope})
}

// Unassign takes from an application the roles that [Server.Assign] gave it, and from [Application] its role Owner.
func (s *Server) Unassign(clientID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.assigned = slices.DeleteFunc(s.assigned, func(a assignment) bool { return a.principal == s.mustApplication(clientID).principalID })
}

// HasRole reports whether the application or managed identity with the client ID has the named role at the scope or above it.
func (s *Server) HasRole(clientID, name, scope string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	a := s.applications[clientID]
	return a != nil && s.anyRole(a.principalID, scope, func(r role) bool { return strings.EqualFold(r.name, name) })
}

// anyRole reports whether one of a principal's roles at a scope passes a test.
func (s *Server) anyRole(principal, scope string, test func(role) bool) bool {
	passes := func(a assignment) bool {
		if a.principal != principal || !within(scope, a.scope) {
			return false
		}
		r, ok := s.findRole(a.role)
		return ok && test(r)
	}
	if slices.ContainsFunc(s.assigned, passes) {
		return true
	}
	for _, r := range s.resources {
		if r.is(typeRoleAssignment) && passes(assignmentOf(r.path, r.body)) {
			return true
		}
	}
	return false
}

func assignmentOf(p path, body object) assignment {
	role := lastSegment(textAt(body, "properties.roleDefinitionId"))
	return assignment{textAt(body, "properties.principalId"), strings.ToLower(role), strings.ToLower(p.parent)}
}

// assignmentSkew is how much earlier the createdOn of a role assignment is in the answer to its PUT than in later reads
// (Azure/azure-cli, the recording test_role_assignment_at_scope.yaml of April 2025).
const assignmentSkew = 820 * time.Millisecond

// completeAssignment adds the time of creation, and spells the role's ID as that recording does, below the subscription.
func (r *resource) completeAssignment() {
	role := lastSegment(textAt(r.body, "properties.roleDefinitionId"))
	set(r.body, "properties.roleDefinitionId", r.subscription+"/providers/"+typeRoleDefinition+"/"+role)
	set(r.body, "properties.createdOn", r.created.Format(time.RFC3339Nano))
}

// checkRoles refuses a request that the caller's roles do not allow. Roles at a scope vanish with the scope, so such a
// caller gets 403 and not 404 for what was below it.
func (s *Server) checkRoles(q request) reply {
	action := q.resourceType + "/read"
	switch {
	case q.id == "" || q.method == http.MethodGet && q.is(typeSubscription) && q.rest == "":
		return reply{}
	case q.method == http.MethodPost:
		action = q.restType + "/action"
	case q.method == http.MethodDelete:
		action = q.resourceType + "/delete"
	case isWrite(q.method):
		action = q.resourceType + "/write"
	case q.rest != "":
		action = q.restType + "/read"
	}
	if s.anyRole(q.caller.principalID, q.id, func(r role) bool { return r.allows(action) }) {
		return reply{}
	}
	return failure(http.StatusForbidden, "AuthorizationFailed", "The client '%s' with object id '%s' does not have authorization to perform "+
		"action '%s' over scope '%s' or the scope is invalid.", q.caller.clientID, q.caller.principalID, action, q.id)
}

// AcceptAnyRole lets assignments name the built-in roles that the server lacks. They allow nothing.
func (s *Server) AcceptAnyRole() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.anyRoleExists = true
}

// checkAssignment refuses a role assignment that is invalid, changes an existing one, or repeats another.
func (s *Server) checkAssignment(q request, old *resource, body object) reply {
	if !q.is(typeRoleAssignment) {
		return reply{}
	}
	wanted := assignmentOf(q.path, body)
	since, known := s.principals[wanted.principal]
	_, defined := s.findRole(wanted.role)
	switch {
	case len(q.name) != len(Tenant) || strings.Count(q.name, "-") != 4:
		return failure(http.StatusBadRequest, "InvalidRoleAssignmentId", "The role assignment ID '%s' is not a GUID.", q.name)
	case !defined && !s.anyRoleExists:
		return failure(http.StatusBadRequest, "RoleDefinitionDoesNotExist", "The role definition '%s' does not exist.", wanted.role)
	case old != nil && assignmentOf(old.path, old.body) != wanted:
		return failure(http.StatusBadRequest, "RoleAssignmentUpdateNotPermitted",
			"The principal, the role and the scope of a role assignment cannot be updated.")
	case textAt(body, "properties.principalType") == "" && (!known || time.Since(since) < s.timing.Replication):
		return failure(http.StatusBadRequest, "PrincipalNotFound", "Principal %s does not exist in the directory %s.",
			strings.ReplaceAll(wanted.principal, "-", ""), Tenant)
	}
	for _, r := range s.resources {
		if r != old && r.is(typeRoleAssignment) && assignmentOf(r.path, r.body) == wanted {
			return failure(http.StatusConflict, "RoleAssignmentExists", "The role assignment already exists.")
		}
	}
	return reply{}
}

// Lock puts a lock of the level CanNotDelete or ReadOnly on a scope. It returns the lock's ID, for [Server.Remove].
func (s *Server) Lock(scope, level string) string {
	id := scope + "/providers/" + typeLock + "/" + strings.ToLower(level)
	s.Put(id, object{"properties": object{"level": level}})
	return id
}

// checkLocks refuses what a lock on the resource or above it forbids, and the deletion of a scope with a lock below it.
func (s *Server) checkLocks(q request) reply {
	if q.method == http.MethodGet || q.method == http.MethodHead || q.is(typeLock) {
		return reply{}
	}
	operation := "write"
	if q.method == http.MethodDelete {
		operation = "delete"
	}
	forbids := func(r *resource) bool {
		above := within(q.id, r.parent)
		return operation == "delete" && (above || within(r.parent, q.id)) || above && textAt(r.body, "properties.level") == "ReadOnly"
	}
	refusal := func(r *resource) reply {
		return failure(http.StatusConflict, "ScopeLocked", "The scope '%s' cannot perform %s operation because following scope(s) "+
			"are locked: '%s'. Please remove the lock and try again.", q.id, operation, r.parent)
	}
	for _, r := range s.resources {
		if r.is(typeLock) && forbids(r) {
			return refusal(r)
		}
	}
	for _, r := range s.deleted {
		if r.is(typeLock) && forbids(r) && spend(&r.late) {
			return refusal(r)
		}
	}
	return reply{}
}
