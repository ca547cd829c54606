//go:build integration && slow

package e2e

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/granttest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// family is the story of one family of types. Its name is that of its template and of its environment.
type family struct {
	*azureStory
	name, containers string
	// shop is the group and the namespace of the application that the commands examine, and port is that of its api.
	shop string
	port int
}

func TestBothFamiliesOfTypesWorkAlike(t *testing.T) {
	azure, registry := armtest.Start(t), ocitest.Registry(t, "")
	s := &azureStory{azure: azure, twoReplicas: startTwoReplicas(t,
		[]string{"SSL_CERT_FILE=" + azure.CAFile(t), "AZURE_AUTHORITY_HOST=" + azure.URL + "/"},
		"--azure-endpoint", azure.URL, "--allow-private-addresses", registry)}
	t.Chdir("testdata/families")
	s.radial(t, 0, "group create default")
	s.radial(t, 0, "credential register azure wi --tenant-id "+armtest.Tenant+" --client-id "+armtest.Application)
	families := []*family{
		{azureStory: s, name: "applications", containers: "Applications.Core/containers"},
		{azureStory: s, name: "radius", containers: "Radius.Compute/containers"},
	}
	for _, f := range families {
		f.prepare(t, registry)
		for _, step := range []struct {
			name string
			run  func(*testing.T)
		}{
			{"two applications share an environment", f.share}, {"why and doctor", f.diagnose}, {"logs", f.readLogs},
			{"port-forward", f.forward}, {"run", f.runLocally}, {"drift", f.drift}, {"grants", f.grant},
		} {
			t.Run(f.name+"/"+step.name, step.run)
		}
	}
	t.Run("a tenant does not reach the namespace of another", func(t *testing.T) { families[1].refuseIntruder(t, families) })
}

func (f *family) prepare(t *testing.T, registry string) {
	f.shop, f.port = f.name+"-shop", proctest.FreePort(t)
	for _, name := range []string{f.name, f.shop} {
		f.Kubectl(t, "", "create", "namespace", name)
		f.radial(t, 0, "group create "+name)
	}
	f.radial(t, 0, "env create "+f.name)
	f.radial(t, 0, "env update "+f.name+" --azure-subscription-id "+armtest.Subscription+" --azure-resource-group "+armtest.Group+
		" --oidc-issuer local="+granttest.Issuer)
	register := "recipe register default -e " + f.name + " --plain-http --publish " + registry
	f.radial(t, 0, register+"/storage:1 --resource-type Applications.Core/extenders --template-path ../azure/recipe.bicep")
	f.radial(t, 0, register+"/containers:1 --resource-type Radius.Compute/containers --connection-secrets "+
		"--template-path ../../../../recipes/containers/template.json")
	words := strings.Fields(f.radial(t, 0, "credential grant azure -e "+f.name))
	issuer, subject := words[slices.Index(words, "Issuer:")+1], words[len(words)-1]
	keys, err := f.Admin.Discovery().RESTClient().Get().AbsPath("/openid/v1/jwks").DoRaw(t.Context())
	if err = errors.Join(err, f.azure.TrustKeys(issuer, keys)); err != nil {
		t.Fatal(err)
	}
	f.azure.Federate(armtest.Application, issuer, subject)
}

// apply returns the command that applies an application in a group.
func (f *family) apply(name, group string) string {
	return fmt.Sprintf("stack apply %s -f %s.bicep -e %[2]s -g %s -p name=%[1]s -p port=%[4]d", name, f.name, group, f.port)
}

func (f *family) applyShop() string { return f.apply("shop", f.shop) + " -p namespace=" + f.shop }

func (f *family) share(t *testing.T) {
	f.radial(t, 0, f.apply("blog", f.name))
	f.radial(t, 1, f.apply("shop", f.shop), "nothing is deployed", "namespace: '"+f.shop+"'")
	if got := f.radial(t, 0, "app list -o name -g "+f.shop) + f.radial(t, 0, "stack list -o name -g "+f.shop); strings.Contains(got, "shop") {
		t.Errorf("the refused application has left %s", got)
	}
	if got := f.radial(t, 1, f.applyShop(), "--allow-namespace "+f.shop); strings.Contains(got, "0 failed") {
		t.Errorf("a failure is summarized as none:\n%s", got)
	}
	f.radial(t, 0, "env update "+f.name+" --allow-namespace "+f.shop)
	f.radial(t, 0, f.applyShop())
	if got := f.radial(t, 0, f.applyShop()); strings.Contains(got, "creating") {
		t.Errorf("an unchanged application is said to be created:\n%s", got)
	}
	for _, namespace := range []string{f.name, f.shop} {
		f.Kubectl(t, "", "get", "deployment/web", "-n", namespace)
	}
}

func (f *family) diagnose(t *testing.T) {
	f.radial(t, 0, "wait app/shop --settle 0s -g "+f.shop)
	f.radial(t, 0, "why web -g "+f.shop, "is ready")
	if got := f.Run(t, "doctor", "-n", f.shop); strings.Contains(got.Out+got.Err, "Deployment "+f.shop+"/") {
		t.Errorf("doctor finds fault with a healthy container:\n%s%s", got.Out, got.Err)
	}
	f.Kubectl(t, "", "annotate", "pods", "-l", "radapp.io/resource=api", "-n", f.name, "fakenode/fate=crash")
	f.awaitWhy(t, "api -g "+f.name, "is not ready", "Pod "+f.name+"/api-")
}

func (f *family) readLogs(t *testing.T) {
	f.Kubectl(t, "", "annotate", "pods", "-l", "radapp.io/resource=web", "-n", f.shop, "fakenode/log=hello")
	wait.Until(t, "the log has the line", func() bool { return strings.Contains(f.Run(t, "logs", "web", "-g", f.shop).Out, "hello") })
}

// wantPod checks that an address leads to a pod of a container, which answers with its name.
func wantPod(t *testing.T, address, container string) {
	t.Helper()
	response, err := http.Get("http://" + address)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); !strings.Contains(string(body), container+"-") {
		t.Errorf("%s answers %q, want a pod of %s", address, body, container)
	}
}

// background starts a command with the kubeconfig of the installation.
func (f *family) background(t *testing.T, command string, rest ...string) background {
	return f.startWith(t, f.File("kubeconfig"), append([]string{command, "web", "-g", f.shop}, rest...)...)
}

func (f *family) forward(t *testing.T) {
	wantPod(t, f.background(t, "port-forward", ":8080").await(`Forwarding (\S+) `), "web")
}

func (f *family) runLocally(t *testing.T) {
	// The program takes the address from the variables of its family. The hosts of a container have no port.
	script := fmt.Sprintf(`echo "at $CONNECTION_API_HOSTNAME$CONNECTION_API_HOSTS:${CONNECTION_API_PORT:-%d} now"; exec sleep 600`, f.port)
	reach := func(program background) {
		t.Helper()
		wantPod(t, regexp.MustCompile(`\{"api":"|"\}`).ReplaceAllString(program.await(`at (\S+) now`), ""), "api")
	}
	reach(f.background(t, "run", "--", "sh", "-c", script))
	if f.name != "radius" || runtime.GOOS != "linux" {
		return
	}
	// The first program holds the port of 127.0.0.1, so the second needs another loopback address.
	reach(f.background(t, "run", "--", "sh", "-c", script))

	f.radial(t, 0, fmt.Sprintf("%s -p webPort=%d", f.applyShop(), f.port))
	f.background(t, "run", "--", "sh", "-c", script).await("CONNECTION_API_HOSTS is not rewritten: .* use --take-ports")
	reach(f.background(t, "run", "--take-ports", "--", "sh", "-c", script))
}

func (f *family) drift(t *testing.T) {
	check := "drift check " + f.containers + "/web --exit-code -g " + f.shop
	f.radial(t, 0, check)
	f.Kubectl(t, "", "patch", "deployment/web", "-n", f.shop, "-p",
		`{"spec":{"template":{"spec":{"containers":[{"name":"web","image":"x"}]}}}}`)
	f.radial(t, 5, check, "image")
	f.radial(t, 0, "drift repair "+f.containers+"/web -g "+f.shop)
	f.radial(t, 0, check)
}

func (f *family) grant(t *testing.T) {
	connected := f.applyShop() + " -p account=" + f.name
	field := func(object, path string) string {
		return f.Kubectl(t, "", "get", object, "-n", f.shop, "-o", "jsonpath={"+path+"}")
	}
	f.radial(t, 1, connected, "--allow-role '"+granttest.Stated+"'")
	f.MustRun(t, "env", "update", f.name, "--allow-role", granttest.Stated)
	f.radial(t, 0, connected)
	client := field("serviceaccount/web", `.metadata.annotations.azure\.workload\.identity/client-id`)
	hasRole := func() bool { return f.azure.HasRole(client, granttest.Stated, granttest.Account(f.name)) }
	if !hasRole() || field("deployment/web", ".spec.template.spec.serviceAccountName") != "web" ||
		field("deployment/web", `.spec.template.metadata.labels.azure\.workload\.identity/use`) != "true" {
		t.Fatalf("the pods are not bound to an identity with the role: Azure has %q", f.azure.Resources())
	}
	f.radial(t, 0, "why web -g "+f.shop, "Grant "+granttest.Stated)
	f.radial(t, 0, strings.Replace(connected, "apply", "what-if --exit-code", 1))
	f.radial(t, 0, "drift check "+f.containers+"/web --exit-code -g "+f.shop)

	f.MustRun(t, "env", "update", f.name, "--disallow-role", granttest.Stated)
	wait.Until(t, "the withdrawn role is gone", func() bool { return !hasRole() })
	f.awaitWhy(t, "web -g "+f.shop, "--allow-role")
	f.MustRun(t, "env", "update", f.name, "--allow-role", granttest.Stated)
	wait.Until(t, "the role is back", hasRole)
	f.radial(t, 0, "wait resource/"+f.containers+"/web -g "+f.shop)

	f.radial(t, 0, f.applyShop())
	if left, account := f.azure.Resources(), field("deployment/web", ".spec.template.spec.serviceAccountName"); len(left) > 0 ||
		account != "default" {
		t.Errorf("without the connection, Azure has %q and the pods run as %q", left, account)
	}
	f.radial(t, 0, connected)
	f.radial(t, 0, "stack apply shop -f empty.bicep -g "+f.shop)
	f.awaitResources(t, 0)
	f.radial(t, 0, f.applyShop())
}

// refuseIntruder lets a second tenant of the environment name the namespace of shop, with the applications of each family.
func (f *family) refuseIntruder(t *testing.T, families []*family) {
	f.Kubectl(t, "", "create", "namespace", "wiki")
	f.Kubectl(t, "", "create", "serviceaccount", "bob")
	f.radial(t, 0, "group create wiki")
	f.radial(t, 0, "env update "+f.name+" --allow-namespace wiki")
	f.radial(t, 0, "role assign serviceAccount:default/bob Contributor -g wiki")
	f.radial(t, 0, "role assign serviceAccount:default/bob Reader -g default")
	f.login(t, "bob", "--account", "default/bob")
	for _, other := range families {
		apply := fmt.Sprintf("stack apply wiki -f %s.bicep -e %s -g wiki --context bob", other.name, f.name) +
			" -p name=wiki -p suffix=-wiki -p namespace="
		f.radial(t, 1, apply+f.shop, "is not granted to resource group wiki")
		f.radial(t, 0, apply+"wiki")
		f.radial(t, 0, "stack delete wiki -g wiki --yes --context bob")
	}
}

func TestEveryExampleOfTheCatalogDeploys(t *testing.T) {
	i := newInstallation(t)
	crdtest.GatewayAPI(t, i.Cluster(t)) // An operator must provide the Gateway of routes.
	i.MustRun(t, "recipe", "rollout", "Radius.Compute/routes/default", "-e", "default", "-p", "gatewayName=public")
	for n, offered := range decode[arm.Catalog](t, i.MustRun(t, "catalog", "-o", "json")).Types {
		t.Run(offered.Name, func(t *testing.T) {
			t.Parallel()
			e, namespace := decode[arm.Catalog](t, i.MustRun(t, "catalog", offered.Name, "-o", "json")).Example, fmt.Sprint("example-", n)
			i.Kubectl(t, "", "create", "namespace", namespace)
			for _, note := range e.Notes {
				if _, command, ok := strings.Cut(note, "Create it with: kubectl "); ok {
					i.Kubectl(t, "", append(strings.Fields(strings.ReplaceAll(command, "VALUE", "a-secret-value")), "-n", namespace)...)
				}
			}
			recipe := strings.Fields(i.Kubectl(t, e.Manifest, "apply", "-n", namespace, "-o", "name", "-f", "-"))[0]
			i.MustRun(t, "wait", recipe, "-n", namespace, "--kubeconfig", i.Dir+"/kubeconfig", "--timeout", "90s")
		})
	}
}
