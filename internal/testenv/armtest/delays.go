package armtest

import (
	"net/http"
	"strings"
)

// Delays says for how many requests a change has not taken effect. A new server has none.
type Delays struct {
	// NewAssignment is the number of reads that do not find a new role assignment
	// (hashicorp/terraform-provider-azurerm issues 8584 and 9379).
	NewAssignment int
	// DeletedAssignment is the number of reads that still find a deleted one (the same project's issue 5038).
	DeletedAssignment int
	// DeletedLock is the number of requests that a deleted lock still refuses (its issues 5025 and 10013).
	DeletedLock int
	// Unfinished is the number of requests, for a resource or for its children, during which an operation of the style
	// [ProvisioningState] goes on (Azure/azure-cli, the recording test_sb_queue.yaml of 2022).
	Unfinished int
	// Registration is the number of requests, for a provider or for its resources, during which it is Registering
	// (the specification's Providers_Register).
	Registration int
}

// Late switches every delay on.
var Late = Delays{NewAssignment: 2, DeletedAssignment: 2, DeletedLock: 2, Unfinished: 2, Registration: 2}

// SetDelays replaces the delays of the changes that follow.
func (s *Server) SetDelays(d Delays) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delays = d
}

// lateness holds the changes that have not taken effect. Its maps are keyed by lowercase IDs and namespaces.
type lateness struct {
	delays Delays
	// deleted holds the role assignments and the locks that outlive their deletion.
	deleted       map[string]*resource
	registrations map[string]*registration
}

// registration is the state of a provider that is not registered.
type registration struct {
	requested bool
	late      int
}

// spend uses up one request of a delay, and reports whether one was left.
func spend(late *int) bool {
	if *late == 0 {
		return false
	}
	*late--
	return true
}

// outlive lets a resource that a request has deleted go on for the delay of its type.
func (s *Server) outlive(r *resource) {
	switch {
	case r.is(typeRoleAssignment):
		r.late, s.deleted[r.key()] = s.delays.DeletedAssignment, r
	case r.is(typeLock):
		r.late, s.deleted[r.key()] = s.delays.DeletedLock, r
	}
}

// findLate returns the resource as a read finds it, or nil.
func (s *Server) findLate(p path) *resource {
	r := s.find(p.id)
	if !p.is(typeRoleAssignment) {
		return r
	}
	if deleted := s.deleted[p.key()]; r == nil && deleted != nil && spend(&deleted.late) {
		return deleted
	}
	if r != nil && spend(&r.late) {
		return nil
	}
	return r
}

// Unregister makes a provider, such as Microsoft.Cache, unregistered in every subscription, until a request registers it.
func (s *Server) Unregister(namespace string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.registrations[strings.ToLower(namespace)] = &registration{}
}

// registrationState returns the state of a provider, and counts as a request for it.
func (s *Server) registrationState(namespace string) string {
	switch r := s.registrations[strings.ToLower(namespace)]; {
	case r != nil && !r.requested:
		return "NotRegistered"
	case r != nil && spend(&r.late):
		return "Registering"
	}
	return "Registered"
}

func (s *Server) register(q request) reply {
	namespace, _, _ := strings.Cut(q.restType, "/")
	if r := s.registrations[strings.ToLower(namespace)]; r != nil && !r.requested {
		r.requested, r.late = true, s.delays.Registration
	}
	return reply{status: http.StatusOK, body: s.provider(q.id+"/providers/"+namespace, namespace)}
}

// checkRegistration refuses to write a resource of an unregistered provider, with the code on which Microsoft's SDK registers
// it (Azure/azure-sdk-for-go, sdk/azcore/arm/runtime/policy_register_rp.go).
func (s *Server) checkRegistration(q request) reply {
	namespace, _, _ := strings.Cut(q.resourceType, "/")
	if q.method != http.MethodPut || s.registrationState(namespace) == "Registered" {
		return reply{}
	}
	message := "The subscription is not registered to use namespace '" + namespace + "'."
	const code = "MissingSubscriptionRegistration"
	return reply{status: http.StatusConflict, body: object{"error": object{
		"code": code, "message": message, "details": []object{{"code": code, "target": namespace, "message": message}},
	}}}
}
