package armtest

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// resource is a stored subscription, group or resource.
type resource struct {
	path
	// body is what a GET returns, and written is the body of the last write.
	body, written    object
	created, changed time.Time
	// operation is the long operation that is running, or nil.
	operation *operation
	// number orders the resources by their creation.
	number int
	// late is the number of requests that are left of a delay.
	late int
}

// author is who writes a resource, as its systemData names it.
type author struct{ name, kind string }

func (r *resource) creating() bool { return r.operation != nil && r.operation.creates }

func (r *resource) deleting() bool { return r.operation != nil && r.operation.deletes }

// AddGroup adds the resource group with the given ID in [Location], and its subscription if that is new.
func (s *Server) AddGroup(id string) { s.AddResource(id) }

// AddResource is [Server.Put] with only a location.
func (s *Server) AddResource(id string) { s.Put(id, object{"location": Location}) }

// latestVersion sorts after every API version.
const latestVersion = "9999"

// Put creates or replaces a resource at once and without checks, as if a person had done it. It also creates the
// subscription, the group and the parents that are missing. It is not recorded as a call.
func (s *Server) Put(id string, body map[string]any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	s.place(parsePath(id), clone(body))
}

func (s *Server) place(p path, body object) {
	if p.parent != "" && s.find(p.parent) == nil {
		s.place(parsePath(p.parent), object{"location": Location})
	}
	somebody := author{"somebody@example.com", "User"}
	s.writeChildren(s.store(p, body, somebody), latestVersion, somebody)
}

// Remove deletes a resource or a group with everything below it, as if a person had done it.
func (s *Server) Remove(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(id)
}

func (s *Server) remove(id string) {
	s.changeParent(parsePath(id))
	maps.DeleteFunc(s.deleted, func(_ string, r *resource) bool { return within(r.parent, id) })
	for key, r := range s.resources {
		if within(key, id) {
			delete(s.resources, key)
			if r.is(typeIdentity) {
				delete(s.applications, textAt(r.body, "properties.clientId"))
			}
		}
	}
	s.assigned = slices.DeleteFunc(s.assigned, func(a assignment) bool { return within(a.scope, id) })
}

// Resource returns a copy of what a GET of the resource returns, or nil if it does not exist.
func (s *Server) Resource(id string) map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	if r := s.find(id); r != nil {
		return s.view(r)
	}
	return nil
}

// UID returns a text that differs from that of every other resource, also of an earlier one with the same ID. It is empty if
// the resource is not stored.
func (s *Server) UID(id string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.resources[strings.ToLower(id)]; r != nil {
		return strconv.Itoa(r.number)
	}
	return ""
}

// Written returns a copy of the body that last wrote the resource, with its write-only properties, or nil.
func (s *Server) Written(id string) map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.find(id); r != nil {
		return clone(r.written)
	}
	return nil
}

// Resources returns the sorted IDs of all resources, or of those of the given types. Groups are listed only on request.
func (s *Server) Resources(types ...string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	var ids []string
	for _, r := range s.sorted() {
		if slices.ContainsFunc(types, r.is) || len(types) == 0 && !r.is(typeGroup) && !r.is(typeSubscription) {
			ids = append(ids, r.id)
		}
	}
	return ids
}

func (s *Server) sorted() []*resource {
	return slices.SortedFunc(maps.Values(s.resources), func(a, b *resource) int { return cmp.Compare(a.key(), b.key()) })
}

// find returns a stored resource, or one that exists because its parent does, or nil.
func (s *Server) find(id string) *resource {
	if r := s.resources[strings.ToLower(id)]; r != nil || id == "" {
		return r
	}
	p := parsePath(id)
	if t := s.typeOf(p); (t.Implicit || t.ImplicitName != "" && strings.EqualFold(t.ImplicitName, p.name)) && s.find(p.parent) != nil {
		return &resource{path: p, body: t.render(p, expand(t.Initial, p, ""))}
	}
	return nil
}

// store writes a resource in the state Succeeded.
func (s *Server) store(p path, written object, by author) *resource {
	t, now := s.typeOf(p), time.Now().UTC()
	r := s.resources[p.key()]
	if r == nil {
		s.stored++
		r = &resource{path: p, created: now, number: s.stored}
		delete(s.deleted, p.key())
		if parent := s.find(p.parent); parent != nil {
			// The ID keeps the spelling with which its parent was created.
			r.path = parsePath(parent.id + p.id[len(p.parent):])
		}
		s.resources[p.key()] = r
	}
	former := r.body
	r.body, r.written, r.changed = t.render(r.path, clone(written)), written, now
	if !t.NoSystemData {
		r.body["systemData"] = object{
			"createdBy":      cmp.Or(textAt(former, "systemData.createdBy"), by.name),
			"createdByType":  cmp.Or(textAt(former, "systemData.createdByType"), by.kind),
			"createdAt":      r.created.Format(time.RFC3339Nano),
			"lastModifiedBy": by.name, "lastModifiedByType": by.kind, "lastModifiedAt": now.Format(time.RFC3339Nano),
		}
	}
	s.addPrincipals(r, former)
	if r.is(typeRoleAssignment) {
		r.completeAssignment()
	}
	if r.is(typeVault) {
		fill(r.body, object{"properties": object{"vaultUri": s.URL + vaultsPath + r.name + "/"}})
	}
	s.changeParent(p)
	return r
}

func (s *Server) get(q request) reply {
	r := s.findLate(q.path)
	switch {
	case s.typeOf(q.path).Unreadable:
		return methodNotAllowed(q)
	case r == nil, r.creating() && s.typeOf(q.path).Hidden:
		return s.notFound(q.path)
	case q.method == http.MethodHead:
		return reply{status: http.StatusNoContent}
	}
	return s.show(r, http.StatusOK)
}

// show returns the response that has a resource as its body.
func (s *Server) show(r *resource, status int) reply {
	answer := reply{status: status, body: s.view(r), header: map[string]string{}}
	if etag := textAt(r.body, "etag"); etag != "" {
		answer.header["ETag"] = etag
	}
	return answer
}

func (s *Server) put(q request) reply {
	var body object
	if json.Unmarshal(q.raw, &body) != nil || body == nil {
		return failure(http.StatusBadRequest, "InvalidRequestContent", "The request content is not a JSON object.")
	}
	t, old := s.typeOf(q.path), s.find(q.id)
	if q.method == http.MethodPatch {
		if old == nil {
			return s.notFound(q.path)
		}
		// A patch replaces the tags as a whole, and merges everything else.
		kept := clone(old.written)
		if body["tags"] != nil {
			delete(kept, "tags")
		}
		fill(body, kept)
	}
	checks := []func(request, *resource, object) reply{
		s.checkState, s.checkContent, s.checkNew, s.checkAssignment, s.checkFederation, s.checkOmitted,
	}
	for _, check := range checks {
		if r := check(q, old, body); r.refuses() {
			return r
		}
	}
	by := author{q.caller.clientID, "Application"}
	r := s.store(q.path, body, by)
	s.moveSiteConfig(r, q.method, by)
	if q.method == http.MethodPut {
		s.writeChildren(r, q.query.Get("api-version"), by)
	}
	style, status := t.Create, cmp.Or(t.Created, http.StatusCreated)
	if old != nil {
		style, status = t.Update, cmp.Or(t.Updated, http.StatusOK)
	}
	answer := s.begin(q, r, style, status, old == nil)
	if shown, ok := answer.body.(object); ok && old == nil && r.is(typeRoleAssignment) {
		r.late = s.delays.NewAssignment
		set(shown, "properties.createdOn", r.created.Add(-assignmentSkew).Format(time.RFC3339Nano))
	}
	return answer
}

// checkState refuses a write during a long operation, and one whose precondition fails.
func (s *Server) checkState(q request, old *resource, _ object) reply {
	if old != nil && old.operation != nil {
		return failure(http.StatusConflict, cmp.Or(s.typeOf(q.path).Busy, "AnotherOperationInProgress"),
			"Another operation on the resource '%s' is in progress.", q.name)
	}
	match, noneMatch := q.header.Get("If-Match"), q.header.Get("If-None-Match")
	mismatch := match != "" && (old == nil || match != "*" && match != old.body["etag"])
	if s.typeOf(q.path).ETags && (mismatch || noneMatch == "*" && old != nil) {
		return failure(http.StatusPreconditionFailed, "PreconditionFailed", "The precondition for the resource '%s' failed.", q.name)
	}
	return reply{}
}

func (s *Server) checkContent(q request, old *resource, body object) reply {
	t, location := s.typeOf(q.path), textAt(body, "location")
	switch {
	case t.tracks(q.path) && location == "":
		return failure(http.StatusBadRequest, "LocationRequired", "The location property is required for this definition.")
	case t.tracks(q.path) && old != nil && locationName(location) != locationName(textAt(old.body, "location")):
		code := "InvalidResourceLocation"
		if q.is(typeGroup) {
			code = "InvalidResourceGroupLocation"
		}
		return failure(http.StatusConflict, code, "The resource '%s' already exists in location '%s'.", q.name, old.body["location"])
	case t.Tags == RefusesTags && body["tags"] != nil:
		return failure(http.StatusBadRequest, "InvalidRequestContent", "The request content has the unknown member 'tags'.")
	case t.Validate != nil:
		if code, message := t.Validate(q.name, body); code != "" {
			return failure(http.StatusBadRequest, code, "%s", message)
		}
	}
	return reply{}
}

// checkNew refuses a new resource whose global name is taken or whose quota is used up.
func (s *Server) checkNew(q request, old *resource, _ object) reply {
	if old != nil {
		return reply{}
	}
	t := s.typeOf(q.path)
	limit, limited := s.quotas[strings.ToLower(q.resourceType)]
	taken, count := s.takenNames[strings.ToLower(q.resourceType+"/"+q.name)], 0
	if limited || t.NameTaken != "" {
		for _, r := range s.resources {
			taken = taken || t.NameTaken != "" && r.is(q.resourceType) && strings.EqualFold(r.name, q.name)
			if r.is(q.resourceType) && within(r.id, q.subscription) {
				count++
			}
		}
	}
	switch {
	case taken:
		return failure(http.StatusConflict, cmp.Or(t.NameTaken, "NameNotAvailable"), "The name '%s' is already taken.", q.name)
	case limited && count >= limit:
		return failure(http.StatusConflict, "QuotaExceeded", "The subscription has reached its quota of %d resources of the type '%s'. "+
			"Request an increase.", limit, q.resourceType)
	}
	return reply{}
}

func (s *Server) delete(q request) reply {
	t, r := s.typeOf(q.path), s.find(q.id)
	switch {
	case t.Undeletable:
		return failure(http.StatusMethodNotAllowed, "DeleteNotSupported", "The type '%s' does not support deletion.", q.resourceType)
	case t.DeleteDisallowed:
		return failure(http.StatusBadRequest, "DisallowedResourceOperation", "The operation 'delete' on resource type '%s' is disallowed.",
			q.resourceType)
	case r == nil:
		return reply{status: http.StatusNoContent}
	case r.deleting():
		return s.accepted(r.operation, http.StatusAccepted)
	}
	if refusal := s.checkState(q, r, nil); refusal.refuses() {
		return refusal
	}
	if refusal := s.checkUnused(r); refusal.refuses() {
		return refusal
	}
	s.removeEmptyPlan(q, r)
	s.resources[r.key()] = r
	return s.begin(q, r, t.Delete, cmp.Or(t.Deleted, http.StatusOK), false)
}

// checkUnused refuses to delete a resource to which, or to a part of which, another one refers, if its type cares.
func (s *Server) checkUnused(r *resource) reply {
	code := s.typeOf(r.path).InUse
	if code == "" {
		return reply{}
	}
	for _, other := range s.sorted() {
		if within(other.id, r.id) || s.typeOf(other.path).WeakReferences {
			continue
		}
		raw, _ := json.Marshal(other.body["properties"])
		text, reference := strings.ToLower(string(raw)), `"id":"`+r.key()
		if strings.Contains(text, reference+`"`) || strings.Contains(text, reference+"/") {
			return failure(http.StatusBadRequest, code, "The resource '%s' is in use by '%s' and cannot be deleted.", r.name, other.id)
		}
	}
	return reply{}
}

// act answers an action, such as listKeys.
func (s *Server) act(q request) reply {
	r, action := s.find(q.id), strings.ToLower(q.rest)
	if r != nil && (r.is(typeCluster) || s.clusters[r.key()] != nil) &&
		slices.Contains([]string{"listclusteradmincredential", "listclusterusercredential", "listcredentials"}, action) {
		return s.credentials(r, action)
	}
	if below, ok := s.typeOf(q.path).Lists[action]; ok && r != nil {
		setting := s.find(r.id + below)
		listed := s.view(setting)
		listed["properties"] = s.listedProperties(setting)
		return reply{status: http.StatusOK, body: listed}
	}
	for name, result := range s.typeOf(q.path).Actions {
		if r == nil || !strings.EqualFold(name, action) {
			continue
		}
		key := "key-" + guidOf(s.URL+r.key()+strconv.Itoa(r.number))
		if !slices.Contains(s.secrets, key) {
			s.secrets = append(s.secrets, key)
		}
		return reply{status: http.StatusOK, body: expand(result, r.path, key)}
	}
	return failure(http.StatusNotFound, "InvalidResourceType", "The action '%s' is not known for the type '%s'.", q.rest, q.resourceType)
}

// serveTags answers the extension resource that represents the tags of its scope.
func (s *Server) serveTags(q request) reply {
	r := s.find(q.parent)
	if r == nil || !s.typeOf(r.path).tracks(r.path) {
		return failure(http.StatusMethodNotAllowed, "ProviderError", "The resource '%s' does not support tags.", q.parent)
	}
	var body object
	_ = json.Unmarshal(q.raw, &body)
	given, _ := at(body, "properties.tags").(object)
	tags, _ := r.body["tags"].(object)
	switch tags = clone(tags); {
	case q.method == http.MethodGet:
	case strings.EqualFold(textAt(body, "operation"), "Merge"):
		maps.Copy(tags, given)
	case strings.EqualFold(textAt(body, "operation"), "Delete"):
		maps.DeleteFunc(tags, func(name string, _ any) bool { return given[name] != nil })
	default:
		tags = clone(given)
	}
	if q.method != http.MethodGet {
		r.body["tags"], r.written["tags"] = tags, tags
	}
	return reply{status: http.StatusOK, body: object{"id": q.id, "name": "default", "type": typeTags, "properties": object{"tags": tags}}}
}
