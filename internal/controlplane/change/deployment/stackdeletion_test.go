//go:build integration

package deployment_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	cacheType     = "Applications.Datastores/redisCaches"
	cacheID       = group + "/providers/" + cacheType + "/db"
	inEnvironment = `"environment":"` + group + `/providers/Applications.Core/environments/default"`
	keepMetadata  = `,"annotations":{"helm.sh/resource-policy":"keep"}`
)

// cacheWith declares the cache db with more fields.
func cacheWith(more string) string {
	return `"db":{"type":"` + cacheType + `","apiVersion":"2023-10-01-preview","name":"db",` + more + `}`
}

var declaredCache = cacheWith(`"properties":{` + inEnvironment + `}`)

// objectWith declares a Kubernetes object with more fields, which end in a comma, and more metadata.
func objectWith(kind, name, more, metadata string) string {
	return fmt.Sprintf(`%q:{"import":"k8s","type":"%s@v1",%s"properties":{"metadata":{"name":%[1]q%[4]s}}}`, name, kind, more, metadata)
}

// templateOf returns a template with the imports k8s and radius.
func (p *plane) templateOf(resources ...string) string {
	imports := strings.Replace(p.k8s(), `{`, `{"radius":{"provider":"Radius","version":"1.0.0"},`, 1)
	return `{` + head + `,` + imports + `,"resources":{` + strings.Join(resources, ",") + `}}`
}

func (p *plane) applyShop(want string, resources ...string) response {
	p.Helper()
	return p.apply("shop", stackBody(p.templateOf(resources...), ""), want)
}

// write sends a request that starts an operation, and returns the log of that operation once it has succeeded.
func (p *plane) write(method, path, body string) string {
	p.Helper()
	link := p.send(method, path, body).header.Get("Azure-AsyncOperation")
	if end := p.await(link); end.body["status"] != "Succeeded" {
		p.Fatalf("%s %s ended with %s, want Succeeded", method, path, end.raw)
	}
	base, query, _ := strings.Cut(link, "?")
	return p.must(200, "GET", base+"/messages?"+query, "").raw
}

func wantDetached[T ~string](t *testing.T, stack response, names string, reason T) {
	t.Helper()
	note := asString(at(stack.body, "properties", "detachedResources", 0, "note"))
	if resourceNames(stack, "detachedResources") != names || !strings.Contains(note, string(reason)) {
		t.Errorf("stack = %s, want %q detached because %s", stack.raw, names, reason)
	}
}

func TestStackLeavesWhatItReadsAsExisting(t *testing.T) {
	t.Parallel()
	existing := objectWith("core/ConfigMap", "c", `"existing":true,`, "")
	for name, next := range map[string]func(*plane) []string{
		"directly": func(*plane) []string { return []string{existing, cacheWith(`"existing":true`)} },
		"in a module": func(p *plane) []string {
			return []string{`"m":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"m","properties":{
				"expressionEvaluationOptions":{"scope":"inner"},"template":` + p.templateOf(existing, cacheWith(`"existing":true`)) + `}}`}
		},
		"spelled differently": func(*plane) []string {
			return []string{objectWith("configmap", "c", `"existing":true,`, ""),
				`"db":{"import":"radius","existing":true,"type":"` + cacheType + `@2023-10-01-preview","properties":{"name":"DB"}}`}
		},
		"by its id, before the run is parked": func(*plane) []string {
			return []string{existing, `"other":{"type":"` + cacheType + `","apiVersion":"2023-10-01-preview","name":"other",
				"tags":{"host":"[reference('` + cacheID + `','2023-10-01-preview').host]"},"properties":{` + inEnvironment + `}}`}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlane(t)
			p.applyShop("succeeded", objectWith("core/ConfigMap", "c", "", ""), objectWith("core/ConfigMap", "old", "", ""), declaredCache)
			got := p.applyShop("succeeded", next(p)...)
			wantDetached(t, got, "c db", deletion.Existing)
			if resourceNames(got, "deletedResources") != "old" || !strings.Contains(got.raw, string(deletion.Removed)) {
				t.Errorf("stack = %s, want only old deleted, with the reason", got.raw)
			}
			p.write("DELETE", stacks+"/shop"+version, "")
			p.must(200, "GET", cacheID+ucp, "")
			if p.configMaps() != "c" {
				t.Errorf("ConfigMaps = %q, want c", p.configMaps())
			}
		})
	}
}

func TestStackKnowsItsResourcesUnderOtherNames(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.applyShop("succeeded", objectWith("core/ConfigMap", "c", "", ""), declaredCache)
	for _, next := range [][]string{
		{objectWith("ConfigMap", "c", "", `,"namespace":"`+p.namespace+`"`),
			`"db":{"import":"radius","type":"` + cacheType + `@2023-10-01-preview",
				"properties":{"name":"db","properties":{` + inEnvironment + `}}}`},
		{objectWith("core/ConfigMap", "c", "", ""), strings.Replace(declaredCache, "Datastores", "Link", 1)}, // This is an alias.
		{objectWith("core/ConfigMap", "c", "", ""), declaredCache},
		{objectWith("core/ConfigMap", "c", `"@options":{"onlyIfNotExists":[]},`, ""),
			cacheWith(`"@options":{"onlyIfNotExists":[]},"properties":{` + inEnvironment + `}`)},
	} {
		got := p.applyShop("succeeded", next...)
		if resourceNames(got, "deletedResources") != "" || len(strings.Fields(resourceNames(got, "resources"))) != 2 {
			t.Fatalf("stack = %s, want both resources managed and none deleted", got.raw)
		}
	}
	p.write("DELETE", stacks+"/shop"+version, "")
	p.must(404, "GET", cacheID+ucp, "")
}

func TestStackDeletesNoResourceThatItDidNotMake(t *testing.T) {
	t.Parallel()
	for name, resource := range map[string]string{
		"patched": cacheWith(`"method":"PATCH","tags":{"seen":"yes"}`),
		"found":   cacheWith(`"@options":{"onlyIfNotExists":[]},"properties":{` + inEnvironment + `}`),
		"found through the import": `"db":{"import":"radius","type":"` + cacheType + `@2023-10-01-preview",
			"@options":{"onlyIfNotExists":[]},"properties":{"name":"db","properties":{` + inEnvironment + `}}}`,
		"made again by somebody else": declaredCache,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlane(t)
			create := func() { p.write("PUT", cacheID+ucp, `{"properties":{`+inEnvironment+`}}`) }
			create()
			// The other cache parks the update, so that it reads its journal again.
			p.applyShop("succeeded", resource, strings.ReplaceAll(declaredCache, `"db"`, `"other"`))
			if resource == declaredCache {
				p.write("DELETE", cacheID+ucp, "")
				create()
			}
			p.write("DELETE", stacks+"/shop"+version, "")
			p.must(200, "GET", cacheID+ucp, "")
		})
	}
}

func TestStackDeletesAResourceOnlyWhenNothingConnectsToIt(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const user = group + "/providers/Applications.Core/extenders/user"
	const connected = `"properties":{` + inEnvironment + `,"resourceProvisioning":"manual","connections":{"db":{"source":"` + cacheID + `"}}}`
	p.applyShop("succeeded", declaredCache,
		`"own":{"type":"Applications.Core/extenders","apiVersion":"2023-10-01-preview","name":"own","dependsOn":["db"],`+connected+`}`)
	p.write("PUT", user+ucp, `{`+connected+`}`)
	got := p.applyShop("failed")
	if resourceNames(got, "resources") != "db" || !strings.Contains(got.raw, user+" still uses it") {
		t.Errorf("stack = %s, want db to stay managed, and its user named", got.raw)
	}
	p.write("DELETE", user+ucp, "")
	if got := p.applyShop("succeeded"); resourceNames(got, "deletedResources") != "db" {
		t.Errorf("stack = %s, want db deleted", got.raw)
	}
}

func TestStackLeavesAKeptObjectAndItsNamespace(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	full, empty := p.namespace+"-full", p.namespace+"-empty"
	in := func(namespace string) string { return `,"namespace":"` + namespace + `"` }
	p.applyShop("succeeded", objectWith("core/Namespace", full, "", ""), objectWith("core/Namespace", empty, "", ""),
		objectWith("core/ConfigMap", "kept", "", in(full)+keepMetadata), objectWith("core/ConfigMap", "plain", "", in(empty)))
	got := p.applyShop("succeeded", objectWith("core/Namespace", empty, "", ""))
	if resourceNames(got, "deletedResources") != "plain" || !strings.Contains(got.raw, string(deletion.HelmPolicy)) ||
		!strings.Contains(got.raw, "deleting it would also delete ConfigMap "+full+"/kept") {
		t.Errorf("stack = %s, want plain deleted, and kept and its namespace left with their reasons", got.raw)
	}
	kept, err := p.client.CoreV1().ConfigMaps(full).Get(t.Context(), "kept", metav1.GetOptions{})
	if err != nil || kept.Labels[radapp.AnnotationOwner] != "" {
		t.Errorf("got %v and %v, want the kept object without its owner's mark", kept, err)
	}
	p.send("DELETE", stacks+"/shop"+version, "")
	wait.Until(t, "the empty namespace is being deleted", func() bool {
		namespace, err := p.client.CoreV1().Namespaces().Get(t.Context(), empty, metav1.GetOptions{})
		return err != nil || namespace.Status.Phase == corev1.NamespaceTerminating
	})
}

func TestStackLeavesADefinitionThatHasForeignObjects(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	apiGroup := p.namespace + ".example.com"
	p.applyShop("succeeded", `"d":{"import":"k8s","type":"apiextensions.k8s.io/CustomResourceDefinition@v1","properties":{
		"metadata":{"name":"widgets.`+apiGroup+`"},"spec":{"group":"`+apiGroup+`","scope":"Namespaced",
		"names":{"kind":"Widget","plural":"widgets"},
		"versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"}}}]}}}`)
	p.deploy("other", body(p.templateOf(objectWith(apiGroup+"/Widget", "w", "", ""))), core.StateSucceeded)
	wantDetached(t, p.applyShop("succeeded"), "widgets."+apiGroup, "Widget "+p.namespace+"/w")
}

func TestStackLeavesANamespaceThatRadialMayNotDelete(t *testing.T) {
	t.Parallel()
	config := rest.CopyConfig(clustertest.Start(t).Config)
	p := newPlane(t, func(p *plane) {
		config.Impersonate.UserName = p.namespace
		p.resolver = scope.NewResolver(map[string]scope.Connect{
			"local": func(context.Context) (*kubernetes.Cluster, error) {
				return kubernetes.New("local", config, kubernetes.Options{})
			},
		})
	})
	meta := metav1.ObjectMeta{Name: p.namespace}
	rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"namespaces"}, Verbs: []string{"get", "create", "patch"}}
	_, roleErr := p.client.RbacV1().ClusterRoles().Create(t.Context(),
		&rbacv1.ClusterRole{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{rule}}, metav1.CreateOptions{})
	_, err := p.client.RbacV1().ClusterRoleBindings().Create(t.Context(), &rbacv1.ClusterRoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: p.namespace},
		Subjects: []rbacv1.Subject{{Kind: "User", Name: p.namespace}},
	}, metav1.CreateOptions{})
	if roleErr != nil || err != nil {
		t.Fatal(roleErr, err)
	}
	client := clientset.NewForConfigOrDie(config)
	wait.For(t, "the authorizer sees the binding", func() error {
		_, err := client.CoreV1().Namespaces().Get(t.Context(), p.namespace, metav1.GetOptions{})
		return err
	})
	p.applyShop("succeeded", objectWith("core/Namespace", p.namespace+"-made", "", ""))
	if log := p.write("DELETE", stacks+"/shop"+version, ""); !strings.Contains(log, string(deletion.Forbidden)) {
		t.Errorf("log = %s, want the reason why the namespace was left", log)
	}
}

func TestRecipeLeavesWhatIsKeptAndLogsEveryReason(t *testing.T) {
	t.Parallel()
	p := newPlane(t, withTemplateRecipes)
	object := func(name string) string {
		return "/planes/kubernetes/local/namespaces/" + p.namespace + "/providers/core/ConfigMap/" + name
	}
	declared := func(name string) string { return objectWith("core/ConfigMap", name, "", "") }
	kept := objectWith("core/ConfigMap", "kept", "", keepMetadata)
	first := p.templateOf(declared("read"), declared("listed"), declared("old"), declared("last"), kept)
	second := strings.Replace(p.templateOf(objectWith("core/ConfigMap", "read", `"existing":true,`, ""), declared("last"), kept),
		`"resources"`, `"outputs":{"result":{"type":"object","value":{"resources":["`+object("listed")+`"]}}},"resources"`, 1)
	recipe := func(name, text string) string {
		return `"` + name + `":{"templateKind":"template","templatePath":"file://` + p.file(name+".json", text) + `"}`
	}
	p.must(200, "PUT", group+"/providers/Applications.Core/environments/default"+ucp, `{"properties":{"compute":{"kind":"kubernetes",
		"namespace":"`+p.namespace+`"},"recipes":{"`+cacheType+`":{`+recipe("first", first)+`,`+recipe("second", second)+`}}}}`)
	run := func(name string) string {
		return p.write("PUT", cacheID+ucp, `{"properties":{`+inEnvironment+`,"recipe":{"name":"`+name+`"}}}`)
	}
	run("first")
	log := run("second") + p.write("DELETE", cacheID+ucp, "")
	for _, line := range []string{
		"leaving " + object("read") + " because " + string(deletion.Existing),
		"leaving " + object("listed") + " because " + string(deletion.Listed),
		"deleting " + object("old") + " because " + string(deletion.Removed),
		"leaving " + object("kept") + " because " + string(deletion.HelmPolicy),
		"deleting " + object("last") + " because " + string(deletion.OwnerDeleted),
	} {
		if !strings.Contains(log, line) {
			t.Errorf("the log lacks %q: %s", line, log)
		}
	}
	if got := p.configMaps(); got != "kept listed read" {
		t.Errorf("ConfigMaps = %q, want kept, listed and read", got)
	}
	run("first") // The same resource takes over what it has left.
}

func TestTemplateReportsAKeptObjectAsLeft(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	made := p.deploy("make", body(p.templateOf(objectWith("core/ConfigMap", "kept", "", keepMetadata))), core.StateSucceeded)
	entry := fmt.Sprintf(`"deletedResources":[{"import":"k8s","id":%q}],"resources"`, at(made.body, "properties", "outputResources", 0, "id"))
	got := p.deploy("remove", body(strings.Replace(p.templateOf(), `"resources"`, entry, 1)), core.StateSucceeded)
	if p.configMaps() != "kept" || resourceNames(got, "deletedResources") != "" || !strings.Contains(got.raw, string(deletion.HelmPolicy)) {
		t.Errorf("deployment = %s with ConfigMaps %q, want the object left with a warning", got.raw, p.configMaps())
	}
}

func TestCascadeLogsWhyItDeletes(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.write("PUT", cacheID+ucp, `{"properties":{`+inEnvironment+`}}`)
	if log := p.write("DELETE", group+ucp+"&cascade=true", ""); !strings.Contains(log, cacheID+" because "+string(deletion.Cascaded)) {
		t.Errorf("log = %s, want the reason for deleting the cache", log)
	}
}

func TestStackWaitsForTheUsersOfWhatARecipeCreated(t *testing.T) {
	t.Parallel()
	p := newPlane(t, withTemplateRecipes)
	const extenders, manual = group + "/providers/Applications.Core/extenders/", inEnvironment + `,"resourceProvisioning":"manual"`
	file := p.file("parts.json", p.templateOf(
		`"part":{"type":"Applications.Core/extenders","apiVersion":"2023-10-01-preview","name":"part","properties":{`+manual+`}}`))
	p.must(200, "PUT", group+"/providers/Applications.Core/environments/default"+ucp, `{"properties":{"compute":{"kind":"kubernetes",
		"namespace":"`+p.namespace+`"},"recipes":{"`+cacheType+`":{"default":{"templateKind":"template","templatePath":"file://`+file+`"}}}}}`)
	p.applyShop("succeeded", declaredCache)
	p.write("PUT", extenders+"user"+ucp, `{"properties":{`+manual+`,"connections":{"db":{"source":"`+extenders+`part"}}}}`)
	if got := p.applyShop("failed"); !strings.Contains(got.raw, extenders+"user still uses it") {
		t.Errorf("stack = %s, want the user of the part named", got.raw)
	}
	p.write("DELETE", cacheID+ucp, "") // A user who names the resource is not stopped.
	p.must(404, "GET", extenders+"part"+ucp, "")
}

func TestRecipeDeletesAResourceThatItDroppedOnceItIsUnused(t *testing.T) {
	t.Parallel()
	p := newPlane(t, withTemplateRecipes)
	const extenders, manual = group + "/providers/Applications.Core/extenders/", inEnvironment + `,"resourceProvisioning":"manual"`
	part := func(name, more string) string {
		return `"` + name + `":{"type":"Applications.Core/extenders","apiVersion":"2023-10-01-preview","name":"` + name + `",` + more + `}`
	}
	made := `"properties":{` + manual + `}`
	recipe := func(name string, resources ...string) string {
		return `"` + name + `":{"templateKind":"template","templatePath":"file://` + p.file(name+".json", p.templateOf(resources...)) + `"}`
	}
	p.must(200, "PUT", group+"/providers/Applications.Core/environments/default"+ucp, `{"properties":{"compute":{"kind":"kubernetes",
		"namespace":"`+p.namespace+`"},"recipes":{"`+cacheType+`":{`+recipe("first", part("used", made), part("read", made))+`,`+
		recipe("second", part("read", `"existing":true`))+`,`+recipe("third")+`}}}}`)
	run := func(name string) string {
		return p.write("PUT", cacheID+ucp, `{"properties":{`+inEnvironment+`,"recipe":{"name":"`+name+`"}}}`)
	}
	run("first")
	p.write("PUT", extenders+"user"+ucp, `{"properties":{`+manual+`,"connections":{"db":{"source":"`+extenders+`used"}}}}`)
	if log := run("second"); !strings.Contains(log, "not deleting "+extenders+"used yet because "+extenders+"user still uses it") {
		t.Errorf("log = %s, want the deletion postponed", log)
	}
	p.must(200, "GET", extenders+"used"+ucp, "")
	p.write("DELETE", extenders+"user"+ucp, "")
	run("third")
	p.must(404, "GET", extenders+"used"+ucp, "")
	p.must(200, "GET", extenders+"read"+ucp, "")
}

func TestStackDeletesASecretOnlyWhenNothingMountsIt(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const user, keys = group + "/providers/Applications.Core/extenders/user", group + "/providers/Applications.Core/secretStores/keys"
	p.applyShop("succeeded", `"keys":{"type":"Applications.Core/secretStores","apiVersion":"2023-10-01-preview","name":"keys",
		"properties":{`+inEnvironment+`,"data":{}}}`)
	p.write("PUT", user+ucp, `{"properties":{`+inEnvironment+`,"resourceProvisioning":"manual","mounts":[{"source":"`+keys+`"}]}}`)
	if got := p.applyShop("failed"); !strings.Contains(got.raw, user+" still uses it") {
		t.Errorf("stack = %s, want the user of the secret named", got.raw)
	}
	p.write("DELETE", user+ucp, "")
	if got := p.applyShop("succeeded"); resourceNames(got, "deletedResources") != "keys" {
		t.Errorf("stack = %s, want keys deleted", got.raw)
	}
}
