//go:build integration && slow

package deployment_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func secondClusterNamespace(t *testing.T) remoteNamespace {
	t.Helper()
	return newRemoteNamespace(t, clustertest.Second(t))
}

func newRemoteNamespace(t *testing.T, c *clustertest.Cluster) remoteNamespace {
	t.Helper()
	client, err := clientset.NewForConfig(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	return remoteNamespace{t, client, c.Namespace(t, "stack")}
}

func TestStackResolvesAzureCredentialsOnEachRun(t *testing.T) {
	t.Parallel()
	cluster := clustertest.Start(t)
	remote := secondClusterNamespace(t)
	arm := armtest.Start(t)
	aks := arm.AddCluster(t, armtest.ClusterID("prod"), clustertest.Second(t).Config)
	p := newPlane(t, withRemoteScopes(arm, cluster.Config))
	in := func(names ...string) string {
		return stackBody(scopedTemplate(`{"type":"AzureResourceManager","id":"`+aks.ID()+`"}`, remote.namespace, names...), "")
	}
	got := p.apply("shop", in("a", "b"), "succeeded")
	if remote.configMaps() != "a b" || p.configMaps() != "" || at(got.body, "properties", "resources", 0, "scope", "id") != aks.ID() {
		t.Fatalf("got remote ConfigMaps %q and local %q, want only remote a b with the Azure scope: %s", remote.configMaps(),
			p.configMaps(), got.raw)
	}
	// Restart the server and rotate the cluster's credentials.
	p.stop()
	aks.Rotate(t)
	p.start()
	if got = p.apply("shop", in("b"), "succeeded"); remote.configMaps() != "b" || resourceNames(got, "deletedResources") != "a" {
		t.Fatalf("remote ConfigMaps = %q, want b, with a deleted: %s", remote.configMaps(), got.raw)
	}
	// If the id now refers to another cluster, an object of the same name in it must survive.
	home := remoteNamespace{t, p.client, remote.namespace}
	if _, err := home.client.CoreV1().Namespaces().Create(t.Context(), namespaceObject(remote.namespace), metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := home.client.CoreV1().ConfigMaps(remote.namespace).Create(t.Context(), configMap("b"), metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	aks.Replace(t, cluster.Config)
	got = p.apply("shop", in(), "failed")
	if home.configMaps() != "b" || remote.configMaps() != "b" || resourceNames(got, "failedResources") != "b" ||
		at(got.body, "properties", "failedResources", 0, "error", "code") != "TargetMismatch" ||
		at(got.body, "properties", "resources", 0, "status") != "deleteFailed" {
		t.Fatalf("got %q in the new cluster and %q in the old one, want b in both and TargetMismatch: %s", home.configMaps(),
			remote.configMaps(), got.raw)
	}
	// The objects of a deleted cluster count as deleted.
	aks.Remove()
	end := p.remove("shop", "", "")
	if end.body["status"] != "Succeeded" || home.configMaps() != "b" {
		t.Fatalf("deletion = %s, want Succeeded without deleting b", end.raw)
	}
	p.must(404, "GET", stacks+"/shop"+version, "")
	p.stop()
	wantNoSecrets(t, "the log", []byte(p.log.String()), arm.Secrets()...)
	wantNoSecretsInDir(t, p.dir, arm.Secrets()...)
}

// Only the cluster's fingerprint is stored.
func TestUserOwnedStackNeedsKubeConfigOnEachRequest(t *testing.T) {
	t.Parallel()
	cluster := clustertest.Start(t)
	remote := secondClusterNamespace(t)
	arm := armtest.Start(t)
	p := newPlane(t, withRemoteScopes(arm, cluster.Config))
	own := string(armtest.Kubeconfig(t, clustertest.Second(t).Config))
	other := string(armtest.Kubeconfig(t, cluster.Config))
	quoted := func(text string) string { raw, _ := json.Marshal(text); return string(raw) }
	with := func(config string, names ...string) string {
		return `{"properties":{"template":` + scopedTemplate(`{"type":"UserOwned","kubeConfig":"[parameters('config')]"}`,
			remote.namespace, names...) + `,"parameters":{"config":{"value":` + quoted(config) + `}}}}`
	}
	var output strings.Builder
	got := p.apply("shop", with(own, "a", "b", "c"), "succeeded")
	output.WriteString(got.raw)
	if remote.configMaps() != "a b c" || asString(at(got.body, "properties", "resources", 0, "scope", "fingerprint")) == "" {
		t.Fatalf("remote ConfigMaps = %q, want a b c and a scope fingerprint: %s", remote.configMaps(), got.raw)
	}
	if got = p.apply("shop", with(own, "a", "b"), "succeeded"); remote.configMaps() != "a b" {
		t.Fatalf("remote ConfigMaps = %q, want a b: %s", remote.configMaps(), got.raw)
	}
	// Without the kubeConfig, the update fails and deletes nothing.
	none := p.configMapTemplate("", "here")
	got = p.apply("shop", stackBody(none, ""), "failed")
	output.WriteString(got.raw)
	if remote.configMaps() != "a b" || at(got.body, "properties", "failedResources", 0, "error", "code") != "CredentialsNeeded" {
		t.Fatalf("remote ConfigMaps = %q, want a b and CredentialsNeeded: %s", remote.configMaps(), got.raw)
	}
	credentials := func(config string) string {
		return `"credentials":{"*":{"kubeConfig":{"value":` + quoted(config) + `}}}`
	}
	got = p.apply("shop", `{`+credentials(other)+`,"properties":{"template":`+none+`}}`, "failed")
	output.WriteString(got.raw)
	if remote.configMaps() != "a b" || at(got.body, "properties", "failedResources", 0, "error", "code") != "TargetMismatch" {
		t.Fatalf("remote ConfigMaps = %q, want a b and TargetMismatch: %s", remote.configMaps(), got.raw)
	}
	// Deleting the stack also needs the kubeConfig.
	end := p.remove("shop", "", "")
	output.WriteString(end.raw)
	if end.body["status"] != "Failed" || remote.configMaps() != "a b" || p.configMaps() != "" {
		t.Fatalf("got remote ConfigMaps %q and local %q, want only remote a b and a failed deletion: %s", remote.configMaps(),
			p.configMaps(), end.raw)
	}
	if end = p.remove("shop", "", `{`+credentials(own)+`}`); end.body["status"] != "Succeeded" || remote.configMaps() != "" {
		t.Fatalf("remote ConfigMaps = %q, want none after a successful deletion: %s", remote.configMaps(), end.raw)
	}
	p.stop()
	output.WriteString(p.log.String())
	for _, config := range []string{own, other} {
		secrets := append(tokensOf(t, config), config)
		wantNoSecrets(t, "responses and logs", []byte(output.String()), secrets...)
		wantNoSecretsInDir(t, p.dir, secrets...)
	}
}

// tokensOf returns the tokens in a kubeconfig.
func tokensOf(t *testing.T, config string) []string {
	t.Helper()
	var found []string
	for line := range strings.SplitSeq(config, "\n") {
		if _, token, ok := strings.Cut(line, "token: "); ok {
			found = append(found, strings.TrimSpace(token))
		}
	}
	if len(found) == 0 {
		t.Fatal("the kubeconfig has no token")
	}
	return found
}

func namespaceObject(name string) *corev1.Namespace {
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
}

func configMap(name string) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}}
}

// An entry of deletedResources needs only an import and an id.
func TestDeletionWithoutIdentityIsReportedUnverified(t *testing.T) {
	t.Parallel()
	cluster := clustertest.Start(t)
	remote := secondClusterNamespace(t)
	arm := armtest.Start(t)
	aks := arm.AddCluster(t, armtest.ClusterID("seed"), clustertest.Second(t).Config)
	p := newPlane(t, withRemoteScopes(arm, cluster.Config))
	for _, name := range []string{"web", "other"} {
		_, err := remote.client.CoreV1().ConfigMaps(remote.namespace).Create(t.Context(), configMap(name), metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
	}
	const seed = `{"languageVersion":"2.0","contentVersion":"1.0.0.0",
	  "imports":{"k8s":{"type":"Kubernetes","version":"1.0.0","config":{"scope":{"type":"AzureResourceManager","id":"%s"}}}},
	  "resources":{},
	  "deletedResources":[{"import":"k8s",
	  	"id":"/planes/Kubernetes/import.namespace/%s/type/core%%2FConfigMap/properties.metadata.name/web"}]}`
	got := p.deploy("seed", body(fmt.Sprintf(seed, aks.ID(), remote.namespace)), core.StateSucceeded)
	one := at(got.body, "properties", "deletedResources", 0)
	if remote.configMaps() != "other" || !strings.HasSuffix(asString(at(one, "id")), "/web") || at(one, "scope", "id") != aks.ID() ||
		at(one, "unverified") != true {
		t.Errorf("remote ConfigMaps = %q, want other, with web deleted as unverified: %s", remote.configMaps(), got.raw)
	}
	// Deleting a missing object succeeds.
	p.deploy("seed", body(fmt.Sprintf(seed, aks.ID(), remote.namespace)), core.StateSucceeded)
}
