package armtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// step is a request, with the status of its answer and, if path is set, the value that the answer has there.
type step struct {
	method, id, body string
	status           int
	path, value      string
}

func typeQuirks() map[string][]step {
	group, vault := ResourceID("Microsoft.Network/networkSecurityGroups", "g"), ResourceID(typeVault, "v")
	site, static := ResourceID(typeSite, "s"), ResourceID("Microsoft.Web/staticSites", "s")
	app := ResourceID("Microsoft.App/containerApps", "a")
	defender := site + "/providers/Microsoft.Security/defenderForStorageSettings/current"
	with := func(properties string) string { return `{"location":"westeurope","properties":{` + properties + `}}` }
	policy := func(permission string) string {
		return with(`"accessPolicies":[{"objectId":"a","permissions":{"secrets":["` + permission + `"]}}]`)
	}
	return map[string][]step{
		"a PUT without the list deletes the children": {
			{"PUT", group, with(`"securityRules":[{"name":"a"}]`), 201, "", ""}, {"GET", group + "/securityRules/a", "", 200, "name", "a"},
			{"PUT", group + "/securityRules/b", "{}", 201, "", ""}, {"PATCH", group, `{"tags":{}}`, 200, "", ""},
			{"GET", group + "/securityRules/b", "", 200, "", ""}, {"PUT", group, located, 200, "properties.securityRules", "[]"},
			{"GET", group + "/securityRules/b", "", 404, "", ""},
		},
		"access policies change their vault": {
			{"PUT", vault, policy("get"), 200, "", ""}, {"PUT", vault + "/accessPolicies/add", policy("list"), 200, "", ""},
			{"GET", vault, "", 200, "properties.accessPolicies", "[map[objectId:a permissions:map[secrets:[get list]]]]"},
			{"GET", vault + "/accessPolicies/add", "", 405, "", ""}, {"PUT", vault + "/accessPolicies/replace", policy("set"), 200, "", ""},
			{"PUT", vault + "/accessPolicies/remove", policy("set"), 200, "", ""}, {"GET", vault, "", 200, "properties.accessPolicies", "[]"},
		},
		"a secret shows a location and cannot be deleted": {
			{"PUT", vault, located, 200, "", ""}, {"PUT", vault + "/secrets/a", `{"properties":{"value":"x"}}`, 200, "location", Location},
			{"DELETE", vault + "/secrets/a", "", 400, "error.code", "DisallowedResourceOperation"},
		},
		"settings exist from the start and hide their values": {
			{"PUT", site, located, 200, "", ""}, {"GET", defender, "", 200, "properties.isEnabled", "false"},
			{"PUT", site + "/config/appsettings", with(`"A":"b"`), 200, "properties", "map[]"},
			{"POST", site + "/config/appsettings/list", "", 200, "properties.A", "b"}, {"DELETE", defender, "", 405, "", ""},
		},
		"a type has no GET": {
			{"PUT", static, located, 200, "", ""}, {"PUT", static + "/config/appsettings", "{}", 200, "", ""},
			{"GET", static + "/config/appsettings", "", 405, "", ""},
		},
		"values come back changed": {{
			"PUT", app, with(`"configuration":{"ingress":{"fqdn":"a","transport":"auto"},"secrets":[{"name":"a","value":"b"}]}`), 201,
			"properties.configuration", "map[ingress:map[fqdn:a transport:Auto] secrets:[map[name:a]]]",
		}},
	}
}

func lateChanges() map[string][]step {
	assignment := GroupID(Group) + "/providers/" + typeRoleAssignment + "/" + Tenant
	account, bus := ResourceID(accountType, "files"), ResourceID("Microsoft.ServiceBus/namespaces", "bus")
	lock, cart := account+"/providers/"+typeLock+"/a", ResourceID("Contoso.Shop/carts", "a")
	provider := "/subscriptions/" + Subscription + "/providers/Contoso.Shop"
	return map[string][]step{
		"a role assignment": {
			{"PUT", assignment, `{"properties":{"roleDefinitionId":"` + RoleID("Reader") + `","principalId":"` + Principal + `"}}`, 201, "", ""},
			{"GET", assignment, "", 404, "", ""}, {"GET", assignment, "", 200, "", ""}, {"DELETE", assignment, "", 200, "", ""},
			{"GET", assignment, "", 200, "", ""}, {"GET", assignment, "", 404, "", ""},
		},
		"a deleted lock": {
			{"PUT", account, located, 202, "", ""}, {"PUT", lock, `{"properties":{"level":"CanNotDelete"}}`, 201, "", ""},
			{"DELETE", lock, "", 200, "", ""}, {"DELETE", account, "", 409, "error.code", "ScopeLocked"}, {"DELETE", account, "", 200, "", ""},
		},
		"a namespace": {
			{"PUT", bus, located, 200, "properties.provisioningState", "Created"}, {"PUT", bus + "/queues/a", "{}", 404, "", ""},
			{"PUT", bus + "/queues/a", "{}", 200, "location", Location},
		},
		"a provider": {
			{"PUT", cart, located, 409, "error.code", "MissingSubscriptionRegistration"},
			{"GET", provider, "", 200, "registrationState", "NotRegistered"},
			{"POST", provider + "/register", "", 200, "registrationState", "Registering"}, {"PUT", cart, located, 201, "", ""},
		},
	}
}

func (s *Server) answer(method, id, body string) (int, object) {
	w := s.exchange(method, id, body)
	var o object
	_ = json.Unmarshal(w.Body.Bytes(), &o)
	return w.Code, o
}

func TestQuirks(t *testing.T) {
	for delay, cases := range []map[string][]step{typeQuirks(), lateChanges()} {
		for name, steps := range cases {
			t.Run(name, func(t *testing.T) {
				s := Start(t)
				s.SetTiming(Timing{})
				s.SetDelays(Delays{delay, delay, delay, delay, delay})
				s.Unregister("Contoso.Shop")
				for i, c := range steps {
					status, body := s.answer(c.method, c.id, c.body)
					if status != c.status || c.path != "" && fmt.Sprint(at(body, c.path)) != c.value {
						t.Fatalf("step %d, %s %s: got %d %v, want %d with %s %s", i, c.method, c.id, status, body, c.status, c.path, c.value)
					}
				}
			})
		}
	}
}

func TestNetworkKeepsItsSubnetsInNewerVersions(t *testing.T) {
	s, network := Start(t), ResourceID("Microsoft.Network/virtualNetworks", "net")
	s.Put(network+"/subnets/a", nil)
	if _, code := send(t, s, s.Credential(), "PUT", network, located); code != "" || s.Resource(network+"/subnets/a") == nil {
		t.Errorf("got %q and %v, want the subnet kept", code, s.Resources())
	}
	s.Put(ResourceID(accountType, "user"), object{"properties": object{"subnet": object{"id": network + "/subnets/a"}}})
	if w := s.exchange("PUT", network, located); w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "InUseSubnet") {
		t.Errorf("got %d %s, want an older version to refuse the deletion of a subnet in use", w.Code, w.Body)
	}
}

func TestRoleAssignmentHasTwoTimesOfCreation(t *testing.T) {
	s, put := Start(t), lateChanges()["a role assignment"][0]
	_, written := s.answer(put.method, put.id, put.body)
	first, later := textAt(written, "properties.createdOn"), textAt(s.Resource(put.id), "properties.createdOn")
	if first == "" || later == "" || first == later {
		t.Errorf("got %q and %q, want two different times", first, later)
	}
}
