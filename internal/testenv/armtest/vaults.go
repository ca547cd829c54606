package armtest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
)

// vaultsPath precedes the name of a vault in its address, which is on this server. vaultAudience is that of its tokens.
const (
	vaultsPath    = "/vaults/"
	vaultAudience = "https://vault.azure.net"
)

// serveSecret answers Get Secret of Key Vault's own API. A secret has only the version 1.
func (s *Server) serveSecret(r *http.Request) reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	token, known := s.tokens[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]
	if !known || token.audience != vaultAudience {
		return failure(http.StatusUnauthorized, "Unauthorized", "The token is missing, or is not for Key Vault.")
	}
	name, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, vaultsPath), "/")
	for _, vault := range s.resources {
		if !vault.is(typeVault) || !strings.EqualFold(vault.name, name) {
			continue
		}
		if !s.mayGetSecrets(token.principalID, vault) {
			return failure(http.StatusForbidden, "Forbidden", "The caller is not authorized to get secrets of the vault '%s'.", name)
		}
		if secret := s.find(vault.id + "/" + strings.TrimSuffix(rest, "/1")); secret != nil {
			return reply{status: http.StatusOK, body: object{"id": s.URL + r.URL.Path, "value": at(secret.written, "properties.value")}}
		}
	}
	return failure(http.StatusNotFound, "SecretNotFound", "The secret was not found in this key vault.")
}

// mayGetSecrets reports whether a principal has a role or an access policy for the secrets of a vault, whichever the vault uses.
func (s *Server) mayGetSecrets(principal string, vault *resource) bool {
	if at(vault.body, "properties.enableRbacAuthorization") == true {
		return s.anyRole(principal, vault.id, func(r role) bool {
			return r.name == "Key Vault Secrets User" || r.name == "Key Vault Administrator"
		})
	}
	policies, _ := at(vault.body, "properties.accessPolicies").([]any)
	return slices.ContainsFunc(policies, func(v any) bool {
		policy, _ := v.(object)
		return policy["objectId"] == principal &&
			slices.ContainsFunc(texts(at(policy, "permissions.secrets")), func(p string) bool { return strings.EqualFold(p, "get") })
	})
}

// serveAccessPolicies answers accessPolicies/add, replace and remove, which change the list of their vault and are stored nowhere.
// The specification has only a PUT for them (Vaults_UpdateAccessPolicy), and a read is refused (Azure/azure-policy issue 333).
func (s *Server) serveAccessPolicies(q request) reply {
	if q.method != http.MethodPut {
		return methodNotAllowed(q)
	}
	var body object
	_ = json.Unmarshal(q.raw, &body)
	given, listed := at(body, "properties.accessPolicies").([]any)
	kind := strings.ToLower(q.name)
	if !listed || !slices.Contains([]string{"add", "replace", "remove"}, kind) {
		return failure(http.StatusBadRequest, "BadRequest", "The operation '%s' is unknown, or has no access policies.", q.name)
	}
	vault := s.find(q.parent)
	policies, _ := at(clone(vault.body), "properties.accessPolicies").([]any)
	for _, v := range given {
		policy, _ := v.(object)
		policies = changePolicy(policies, clone(policy), kind)
	}
	policies = append([]any{}, policies...)
	set(vault.body, "properties.accessPolicies", policies)
	set(vault.written, "properties.accessPolicies", policies)
	return reply{status: http.StatusOK, body: object{
		"id": vault.id + "/accessPolicies/", "type": typeAccessPolicies, "properties": object{"accessPolicies": given},
	}}
}

// changePolicy adds, replaces or removes the permissions of one principal.
func changePolicy(policies []any, policy object, kind string) []any {
	i := slices.IndexFunc(policies, func(v any) bool {
		other, _ := v.(object)
		return other["objectId"] == policy["objectId"] && other["applicationId"] == policy["applicationId"]
	})
	switch {
	case i < 0 && kind == "remove":
		return policies
	case i < 0:
		return append(policies, policy)
	case kind == "replace":
		policies[i] = policy
		return policies
	}
	present, _ := policies[i].(object)
	changes, _ := policy["permissions"].(object)
	for subject, v := range changes {
		changed, permissions := texts(v), []any{}
		for _, permission := range texts(at(present, "permissions."+subject)) {
			if !slices.Contains(changed, permission) || kind == "add" {
				permissions = append(permissions, permission)
			}
		}
		for _, permission := range changed {
			if kind == "add" && !slices.Contains(permissions, any(permission)) {
				permissions = append(permissions, permission)
			}
		}
		set(present, "permissions."+subject, permissions)
	}
	remaining, _ := present["permissions"].(object)
	for _, permissions := range remaining {
		if len(texts(permissions)) > 0 {
			return policies
		}
	}
	return slices.Delete(policies, i, i+1)
}
