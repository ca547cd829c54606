//go:build integration && slow

package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
)

const (
	extenders      = "Applications.Core/extenders"
	environments   = "/providers/Applications.Core/environments/"
	loginStore     = group + "/providers/Applications.Core/secretStores/login"
	previewVersion = "?api-version=2025-08-01-preview"
	loginData      = `"data":{"username":{"value":"` + ocitest.Username + `"},"password":{"value":"` + ocitest.Password +
		`"},"token":{"value":"` + ocitest.Password + `"}}`
)

// newRegistryUser starts the registry, and creates the environment "default" and a secret store with the login.
func newRegistryUser(u user) registryUser {
	u.expect(200, "", "PUT", group+ucp, `{}`)
	u.expect(200, "", "PUT", group+environments+"default"+ucp, `{"properties":{"compute":{"kind":"kubernetes","namespace":"default"}}}`)
	u.expect(201, "", "PUT", loginStore+ucp, `{"properties":{`+loginData+`}}`)
	registry := ocitest.Private(u.t)
	return registryUser{u, registry, ocitest.DockerConfig(u.t, registry)}
}

func (u registryUser) writeFile(name, text string) {
	name = filepath.Join(u.dir, name)
	_ = os.MkdirAll(filepath.Dir(name), 0o700)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		u.t.Fatal(err)
	}
}

// publishTemplate publishes a template that outputs a text as r:1, and returns its digest.
func (u registryUser) publishTemplate(text string) string {
	u.writeFile("r.json", strings.TrimSuffix(emptyTemplate, "}")+`,"parameters":{"size":{"type":"string","defaultValue":""}},
		"outputs":{"text":{"type":"string","value":"`+text+`"}}}`)
	return u.radial(`sha256:\w+`, "recipe publish --force --plain-http -f r.json --target "+u.registry+"/r:1")
}

// provision creates a resource with the recipe of the same name, and checks that the resource then contains want.
func (u registryUser) provision(name, want string) {
	u.t.Helper()
	u.expect(201, "", "PUT", extender(name), fmt.Sprintf(`{"properties":{"environment":%q,"recipe":{"name":%q}}}`,
		group+environments+"default", name))
	u.expect(200, want, "GET", extender(name), "")
}

func TestPrivateTemplateIsPublishedPinnedAndRun(t *testing.T) {
	t.Parallel()
	u := newRegistryUser(user{launch(t, t.TempDir()), http.DefaultClient})
	first := u.publishTemplate("first")
	register := "recipe register --resource-type " + extenders + " -p size=large --plain-http --template-path " + u.registry + "/r:1 "
	u.radial("denied read access.*--registry-secret", register+"pinned --pin")
	u.radial("invalid value", "env update default --registry-secret "+u.registry+"=user:"+ocitest.Password)
	u.radial("updated", "env update default --registry-secret "+u.registry+"="+loginStore)
	u.radial("/r:1@"+first, register+"pinned --pin")
	u.radial("registered", register+"tagged")

	second := u.publishTemplate("second")
	u.radial("(?s)"+second+".*large", "recipe show tagged --digest")
	u.provision("tagged", `"text":"second"`)
	u.provision("pinned", `"digest":"`+first)
	u.radial("Succeeded", "recipe rollout tagged --pin")
	u.radial("(?s)/r:1@"+second+".*large", "recipe show tagged")

	u.writeFile("cosign.pub",
		"-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAXnhdtxUQkn/zQfYujBxdwHbnWVKk4aX6nfqXfNeiuKQ=\n-----END PUBLIC KEY-----\n")
	u.radial("PEM format", "env update default --signature-key "+u.registry+"=r.json")
	u.radial("updated", "env update default --signature-key "+u.registry+"=cosign.pub")
	u.radial("has no signature", "recipe show pinned --digest")
	u.radial("updated", "env update default --signature-key "+u.registry+"= --registry-secret "+u.registry+"=")
	u.radial("denied read access", "recipe show pinned --digest")
	if u.kill(); strings.Contains(u.log.String(), ocitest.Password) {
		t.Error("the server's log contains the password")
	}
}

// namespaceWithLogin returns a new namespace with the image pull Secret "login".
func (u registryUser) namespaceWithLogin(cluster *clustertest.Cluster) string {
	namespace := cluster.Namespace(u.t, "login")
	config, err := os.ReadFile(filepath.Join(u.dir, "config.json"))
	if err == nil {
		_, err = clientset.NewForConfigOrDie(cluster.Config).CoreV1().Secrets(namespace).Create(u.t.Context(), &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: "login"}, Data: map[string][]byte{corev1.DockerConfigJsonKey: config},
		}, metav1.CreateOptions{})
	}
	if err != nil {
		u.t.Fatal(err)
	}
	return namespace
}

func TestTenantUsesOnlyItsOwnRegistryLogins(t *testing.T) {
	cluster := clustertest.Start(t)
	t.Parallel()
	ann, bob := launchWithRoots(t, "user:ann", "--kubeconfig", cluster.Kubeconfig, "--allow-private-addresses", "127.0.0.1")
	root := newRegistryUser(ann)
	digest, own, foreign := root.publishTemplate("private"), root.namespaceWithLogin(cluster), root.namespaceWithLogin(cluster)
	team := "/planes/radius/local/resourceGroups/" + own // A namespace is granted to the group of the same name.
	root.expect(200, "", "PUT", team+ucp, `{}`)
	for scope, role := range map[string]string{team: "Owner", group: "Reader"} {
		root.expect(200, "", "PUT", scope+"/providers/System.Authorization/roleAssignments/bob"+ucp,
			`{"properties":{"principal":{"kind":"user","name":"bob"},"role":"`+role+`"}}`)
	}
	recipe := `{"templateKind":"bicep","plainHttp":true,"templatePath":"` + root.registry + `/r:1","parameters":{"size":"large"}}`
	environment := func(namespace, secret string) string {
		return fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},"recipes":{%q:{"default":%s}},
			"recipeConfig":{"bicep":{"authentication":{%q:{"secret":%q}}}}}}`, namespace, extenders, recipe, root.registry, secret)
	}
	store := team + "/providers/Applications.Core/secretStores/"
	for _, namespace := range []string{own, foreign} {
		bob.expect(201, "", "PUT", store+namespace+ucp, `{"properties":{"resource":"`+namespace+`/login","data":{".dockerconfigjson":{}}}}`)
	}
	for i, c := range []struct {
		author                  user
		namespace, secret, want string
	}{
		{ann, own, foreign + "/login", digest},
		{ann, own, store + foreign, "is not allowed"},
		{bob, own, "login", digest},
		{bob, own, store + own, digest},
		{bob, own, "missing", "LoadSecretsFailed"},
		{bob, own, foreign + "/login", "is not allowed"},
		{bob, own, store + foreign, "is not allowed"},
		{bob, foreign, "login", "is not granted"},
	} {
		id, status, written := fmt.Sprint(team, environments, "e", i), 200, ""
		if c.want != digest {
			status, written = 400, `"size":null` // The parameter would be visible if the write had fetched the template.
		}
		c.author.expect(200, written, "PUT", id+ucp, environment(c.namespace, c.secret))
		c.author.expect(200, written, "PUT", id+ucp, environment(c.namespace, c.secret))
		c.author.expect(status, c.want, "POST", id+"/pinRecipe"+ucp, recipe)
	}
	bob.expect(403, loginStore, "PUT", team+environments+"e"+ucp, environment(own, loginStore))

	const next = "/providers/Radius.Core/environments/next"
	settings, secret := group+"/providers/Radius.Core/bicepSettings/s", group+"/providers/Radius.Security/secrets/s"
	root.expect(200, "", "PUT", group+next+previewVersion, `{"properties":{"simulated":true,"bicepSettings":"`+settings+`"}}`)
	root.expect(201, "", "PUT", secret+previewVersion, `{"properties":{"environment":"`+group+next+`",`+loginData+`}}`)
	root.expect(200, "", "PUT", settings+previewVersion, fmt.Sprintf(
		`{"properties":{"registryAuthentications":{%q:{"authenticationMethod":"BasicAuth","basicAuthSecretId":%q}}}}`, root.registry, secret))
	root.expect(200, digest, "POST", group+next+"/pinRecipe"+previewVersion, recipe)
	bob.expect(403, settings, "PUT", team+next+previewVersion, `{"properties":{"bicepSettings":"`+settings+`"}}`)
}
