//go:build integration

package deployment_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
)

// sendOwned sends a stack for a DeploymentTemplate in a namespace, which may have a cluster, and expects a refusal or success.
func (w *tenants) sendOwned(who, namespace, name, template, refusal string) {
	w.Helper()
	cluster, bare, ok := strings.Cut(namespace, "/")
	if !ok {
		cluster, bare = "local", namespace
	}
	w.serial++
	w.token = w.tokens[who]
	got := w.send("PUT", stacks+"/"+name+version, fmt.Sprintf(`{"properties":{"template":%s},
		"owner":{"cluster":%q,"namespace":%q,"kind":"DeploymentTemplate","name":%q,"uid":"u%d"}}`, template, cluster, bare, name, w.serial),
		arm.HeaderOwnerNamespace, namespace)
	if got.status < 300 {
		got = w.await(got.header.Get("Azure-AsyncOperation"))
	}
	if (got.body["status"] == "Succeeded") != (refusal == "") || !strings.Contains(got.raw, refusal) {
		w.Errorf("stack %s as %s for %s: want the refusal %q, got %s", name, who, namespace, refusal, got.raw)
	}
}

func (w *tenants) assignNamespace(namespace, role string) {
	w.Helper()
	w.token = w.tokens["root"]
	w.must(200, "PUT", group+"/providers/System.Authorization/roleAssignments/"+strings.ReplaceAll(namespace, "/", "-")+ucp,
		fmt.Sprintf(`{"properties":{"principal":{"kind":"namespace","name":%q},"role":%q}}`, namespace, role))
}

func resourceTemplate(resourceType, name, properties string) string {
	return fmt.Sprintf(`{%s,"resources":{"r":{"type":%q,"apiVersion":"2023-10-01-preview","name":%q,"properties":%s}}}`,
		head, resourceType, name, properties)
}

func TestAStackWithAnOwnerHasOnlyTheRightsOfItsNamespace(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	mine, configMap := w.accounts, func(namespace string) string { return objectIn(namespace, "core/ConfigMap", "") }
	for _, who := range []string{"controller", "root"} {
		w.sendOwned(who, mine, "own", configMap(""), "radial role assign namespace:"+mine+" Contributor")
	}
	w.assignNamespace(mine, "Contributor")
	w.assignNamespace("east/"+mine, "Contributor")
	w.sendOwned("controller", mine, "own", configMap(""), "")
	w.sendOwned("controller", mine, "own", configMap(mine), "") // An object that was created again takes over its stack.
	w.sendOwned("owner", mine, "forged", configMap(""), "may not act for a cluster's objects")
	w.sendOwned("controller", "east/"+mine, "east", configMap(""), "does not match the request")
	w.expect("controller", "Microsoft.Resources/deploymentStacks", `{"properties":{"template":`+configMap(mine)+`}}`, "the body has no owner")
	w.token = w.tokens["root"]
	w.must(409, "PUT", stacks+"/own"+version, `{"properties":{"template":`+configMap(mine)+`}}`)
	w.must(409, "DELETE", stacks+"/own"+version, "", arm.HeaderOwnerUID, "another")

	local := strings.Replace(configMap(mine), `"config":{`, `"config":{"scope":{"type":"Radial","id":"/planes/kubernetes/local"},`, 1)
	for _, who := range []string{"controller", "root"} { // Even the rights of root are not lent.
		w.sendOwned(who, mine, "foreign", configMap(w.foreign), "may not use namespace "+w.foreign)
		w.sendOwned(who, mine, "reads", asExisting(objectIn(w.foreign, "core/Secret", "")), "may not use namespace "+w.foreign)
		w.sendOwned(who, mine, "cluster", objectIn("", "core/Namespace", ""), "only root may use cluster-scoped objects")
		w.sendOwned(who, mine, "governs", resourceTemplate("Applications.Core/environments", "e", "{}"), "no role that may govern")
	}
	w.sendOwned("root", "east/"+mine, "home", local, "the server's own credentials")
	w.assignNamespace(w.foreign, "Contributor")
	w.sendOwned("controller", w.foreign, "own", configMap(""), "belongs to an object of another namespace")
	w.assignNamespace(w.platform, "Contributor")
	w.sendOwned("controller", w.platform, "platform", configMap(""), "belongs to the platform")

	w.assignNamespace(mine, "Owner")
	w.sendOwned("controller", mine, "foreign", configMap(w.foreign), confine.GroupsAnnotation)
	w.setMetadata(w.foreign, "annotations", confine.GroupsAnnotation, "default")
	w.sendOwned("controller", mine, "foreign", configMap(w.foreign), "")
}

func TestTheRecipesOfANamespacesStackReachNoOtherUserOfTheirEnvironment(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	mine := w.accounts
	allow := func(namespaces ...string) {
		w.token = w.tokens["root"]
		w.must(200, "PATCH", environments+"default"+ucp, `{"properties":{"allowedNamespaces":["`+strings.Join(namespaces, `","`)+`"]}}`)
	}
	cache := func(name, parent, namespace string) string {
		return resourceTemplate("Applications.Datastores/redisCaches", name,
			`{`+parent+`,"recipe":{"name":"default","parameters":{"namespace":"`+namespace+`"}}}`)
	}
	environment, application := `"environment":"`+environments+`default"`, group+"/providers/Applications.Core/applications/a"
	w.environment("root", "default", w.namespace)
	w.must(200, "PUT", application+ucp, `{"properties":{`+environment+`}}`)
	w.assignNamespace(mine, "Contributor")
	allow(w.foreign)
	w.sendOwned("controller", mine, "a", cache("a", environment, ""), "may not use environment")
	w.sendOwned("controller", mine, "a", cache("a", `"application":"`+application+`"`, ""), "may not use environment")
	allow(w.foreign, "*")
	w.sendOwned("controller", mine, "a", cache("a", environment, ""), "")
	w.sendOwned("controller", mine, "b", cache("b", environment, mine), "")
	w.sendOwned("controller", mine, "c", cache("c", environment, w.foreign), "may not use namespace "+w.foreign)
}
