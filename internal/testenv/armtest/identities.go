package armtest

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"
)

// maxFederations is the number of federated credentials that a managed identity may have.
const maxFederations = 20

// addPrincipals creates the principal of a managed identity, or of a resource with a system-assigned identity, or keeps
// the one that the former body had.
func (s *Server) addPrincipals(r *resource, former object) {
	principal := func(field string) string {
		id := textAt(former, field+".principalId")
		if id == "" {
			id = newGUID()
			s.principals[id] = time.Now()
		}
		set(r.body, field+".principalId", id)
		set(r.body, field+".tenantId", Tenant)
		return id
	}
	if strings.Contains(textAt(r.body, "identity.type"), "SystemAssigned") {
		principal("identity")
	}
	if r.is(typeIdentity) {
		clientID := cmp.Or(textAt(former, "properties.clientId"), newGUID())
		set(r.body, "properties.clientId", clientID)
		s.applications[clientID] = &application{clientID: clientID, principalID: principal("properties"), identity: r.id}
	}
}

func (s *Server) federationsOf(a *application) []federation {
	list := slices.Clone(a.federations)
	for _, r := range s.resources {
		if r.is(typeFederation) && strings.EqualFold(r.parent, a.identity) {
			list = append(list, federationOf(r.body))
		}
	}
	return list
}

func federationOf(body object) federation {
	return federation{textAt(body, "properties.issuer"), textAt(body, "properties.subject"), texts(at(body, "properties.audiences"))}
}

// checkFederation refuses a federated credential that is incomplete, repeats another, or is one too many.
func (s *Server) checkFederation(q request, old *resource, body object) reply {
	if !q.is(typeFederation) {
		return reply{}
	}
	wanted, others := federationOf(body), 0
	if wanted.issuer == "" || wanted.subject == "" || len(wanted.audiences) != 1 {
		return failure(http.StatusBadRequest, "BadRequest", "A federated credential needs an issuer, a subject and exactly one audience.")
	}
	for _, r := range s.resources {
		if r == old || !r.is(typeFederation) || !strings.EqualFold(r.parent, q.parent) {
			continue
		}
		if f := federationOf(r.body); f.issuer == wanted.issuer && f.subject == wanted.subject {
			return failure(http.StatusConflict, "Conflict", "The identity already has a federated credential with this issuer and subject.")
		}
		others++
	}
	if others >= maxFederations {
		return failure(http.StatusBadRequest, "BadRequest", "The identity has reached its limit of %d federated credentials.", maxFederations)
	}
	return reply{}
}
