//go:build integration && slow

package deployment_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestBicepScopeCrossesModulesAsAnID(t *testing.T) {
	t.Parallel()
	remote, arm := secondClusterNamespace(t), armtest.Start(t)
	aks := arm.AddProxiedCluster(t, armtest.ClusterID("prod"), clustertest.Second(t).Config)
	p := newPlane(t, withRemoteScopes(arm, clustertest.Start(t).Config))
	const parameter = "param target resource " + bicepCluster + "\n"
	const existing = "param target string\nvar parts = split(target, '/')\nresource found " + bicepCluster +
		" existing = [for n in ['other', 'prod']: { name: n, scope: resourceGroup(parts[2], parts[4]) }]\n"
	in := func(alias, scope string) string {
		return "import kubernetes as " + alias + " { scope: " + scope + ", namespace: '" + remote.namespace + "' }" + bicepConfigMap
	}
	files := map[string]string{
		"outer.bicep": parameter + "module inner 'inner.bicep' = { params: { target: target } }\noutput same resource = target",
		"inner.bicep": parameter + in("kube", "toDeploymentScope(target)"),
		"echo.bicep":  parameter + "output same resource = target",
	}
	var uid string
	for _, files["main.bicep"] = range []string{
		parameter + "module outer 'outer.bicep' = { params: { target: target } }",
		existing + "module outer 'outer.bicep' = { params: { target: found[1] } }",
		existing + in("k8s", "toDeploymentScope(found[1])"),
		parameter + "module echo 'echo.bicep' = { params: { target: target } }\n" + in("k8s", "toDeploymentScope(echo.outputs.same)"),
		parameter + in("k8s", "{ type: 'AzureResourceManager', id: target.id }"),
	} {
		got := p.apply("shop", bicepStack(t, files, "target", aks.ID()), "succeeded")
		if at(got.body, "properties", "resources", 0, "scope", "id") != aks.ID() || uid != "" && uid != remote.uid("from-bicep") {
			t.Fatalf("want the same object in the cluster's scope for\n%s\ngot %s", files["main.bicep"], got.raw)
		}
		uid = remote.uid("from-bicep")
		wantNoSecrets(t, "the stack", []byte(got.raw), arm.Secrets()...)
	}
	calls := len(arm.Calls())
	for _, id := range []string{"prod", armtest.ResourceID("Microsoft.Storage/storageAccounts", "prod")} {
		if got := p.send("PUT", stacks+"/wrong"+version, bicepStack(t, files, "target", id)); !strings.Contains(got.raw, "must be the id") {
			t.Errorf("%s: got %s, want it refused", id, got.raw)
		}
	}
	if len(arm.Calls()) != calls {
		t.Errorf("a wrong id caused requests: %v", arm.Calls()[calls:])
	}
	aks.Rotate(t)
	if end := p.remove("shop", "", ""); remote.configMaps() != "" {
		t.Errorf("the object outlives its stack: %s", end.raw)
	}
	p.stop()
	wantNoSecrets(t, "the log", []byte(p.log.String()), arm.Secrets()...)
	wantNoSecretsInDir(t, p.dir, arm.Secrets()...)
}

// The proposal "First-class 'scope' concept to support Stacks deletion" is not part of this repository.
func TestSnippetsOfTheScopeProposalDeployUnedited(t *testing.T) {
	t.Parallel()
	file := os.Getenv("SCOPE_PROPOSAL")
	if file == "" {
		t.Skip("SCOPE_PROPOSAL does not name the text of the proposal")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	parameter := regexp.MustCompile(`(?m)^param .*\n`).FindString(string(text))
	snippets := regexp.MustCompile(`(?ms)^import .*?^}`).FindAllString(string(text), -1)
	remote, arm := secondClusterNamespace(t), armtest.Start(t)
	remote.namespace = "default"
	aks := arm.AddProxiedCluster(t, armtest.ClusterID("prod"), clustertest.Second(t).Config)
	p := newPlane(t, withRemoteScopes(arm, clustertest.Start(t).Config))
	var bodies []string
	for _, snippet := range snippets {
		body := bicepStack(t, map[string]string{"main.bicep": parameter + snippet + bicepConfigMap}, "aks", aks.ID())
		bodies = append(bodies, body)
		p.apply("shop", body, "succeeded")
		created := strings.Contains(remote.configMaps(), "from-bicep")
		if p.remove("shop", "", ""); !created || strings.Contains(remote.configMaps(), "from-bicep") {
			t.Errorf("created = %t, want the object created and deleted by\n%s", created, snippet)
		}
	}
	if len(bodies) != 2 || bodies[0] != bodies[1] {
		t.Errorf("want two equal templates, got %v", bodies)
	}
}
