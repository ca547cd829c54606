//go:build integration && slow

package deployment_test

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// The server is killed during a stack operation whose Azure cluster is deleted, or has its credentials rotated,
// before or at the kill. The next server must reach the same result as an uninterrupted run, without leftover
// objects or stored credentials.
func TestKilledStackResumesAfterAzureClusterChanges(t *testing.T) {
	t.Parallel()
	p, g, kubeconfig := newKillablePlane(t)
	other := secondClusterNamespace(t)
	arm := armtest.Start(t)
	p.args, p.env = []string{"--azure-scopes", "*", "--azure-endpoint", arm.URL}, arm.Env(t)
	var good atomic.Value
	farURL, farCA := g.addCluster(t, clustertest.Second(t).Config, func() string { return good.Load().(string) })
	var tokens []string
	rotate := func(aks *armtest.Cluster) {
		token := "rotated-" + rand.Text()
		tokens = append(tokens, token)
		good.Store(token)
		aks.SetKubeconfig([]byte(kubeconfigOf(farURL, farCA, token)))
	}
	server := p.launch(kubeconfig)
	p.must(200, "PUT", group+ucp, `{}`)

	template := func(aks *armtest.Cluster, local, remote string) string {
		var resources []string
		add := func(alias, names string) {
			before := ""
			for _, name := range strings.Fields(names) {
				depends := ""
				if before != "" {
					depends = `"dependsOn":["` + alias + `-` + before + `"],`
				}
				resources = append(resources,
					fmt.Sprintf(`"%s-%s":{"import":%q,%s"type":"core/ConfigMap@v1","properties":{"metadata":{"name":%q},"data":{"a":"b"}}}`,
						alias, name, alias, depends, name))
				before = name
			}
		}
		add("k8s", local)
		add("far", remote)
		imports := strings.TrimSuffix(p.k8s(), "}") + `,"far":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"` +
			other.namespace + `","scope":{"type":"AzureResourceManager","id":"` + aks.ID() + `"}}}}`
		return stackBody(`{`+head+`,`+imports+`,"resources":{`+strings.Join(resources, ",")+`}}`, "")
	}
	begin := func(method, name, body string) string {
		a := p.send(method, stacks+"/"+name+version, body)
		link := a.header.Get("Azure-AsyncOperation")
		if link == "" {
			t.Fatalf("%s %s = %d %s, want an Azure-AsyncOperation header", method, name, a.status, a.raw)
		}
		return strings.TrimPrefix(link, p.url)
	}
	for _, s := range []struct {
		what string
		// before runs before the operation, and atKill runs at the kill point.
		before, atKill func(aks *armtest.Cluster)
		// local and remote are the objects of the update. A local value of "-" deletes the stack.
		local, remote string
		// clusterDeleted indicates that the remote objects can no longer be reached.
		clusterDeleted bool
	}{
		{"deleted first, shrink", (*armtest.Cluster).Remove, nil, "y z", "", true},
		{"deleted first, delete", (*armtest.Cluster).Remove, nil, "-", "", true},
		{"deleted at kill, shrink", nil, (*armtest.Cluster).Remove, "y z", "", true},
		{"deleted at kill, delete", nil, (*armtest.Cluster).Remove, "-", "", true},
		{"rotated, shrink", rotate, rotate, "y", "c d", false},
		{"rotated, delete", rotate, rotate, "-", "", false},
	} {
		writes := 0
		for kills := []killPoint{{}}; len(kills) > 0; kills = kills[1:] {
			at := kills[0]
			name := fmt.Sprintf("s-%s-%d-%t", strings.NewReplacer(" ", "", ",", "-").Replace(s.what), at.n, at.before)
			aks := arm.AddCluster(t, armtest.ClusterID(name), clustertest.Second(t).Config)
			rotate(aks)
			p.apply(name, template(aks, "x y", "a b c"), "succeeded")
			if p.configMaps() != "x y" || other.configMaps() != "a b c" {
				t.Fatalf("%s: got local ConfigMaps %q and remote %q, want x y and a b c", name, p.configMaps(), other.configMaps())
			}
			if s.before != nil {
				s.before(aks)
			}
			g.arm(at.n, at.before, func() {
				if s.atKill != nil {
					s.atKill(aks)
				}
				server.kill()
			})
			var link string
			if s.local == "-" {
				link = begin("DELETE", name, "")
			} else {
				link = begin("PUT", name, template(aks, s.local, s.remote))
			}
			if at.n > 0 {
				server.waitKilled(link, g)
				g.arm(0, false, nil)
				server = p.launch(kubeconfig)
			}
			end := p.await(link)
			if at.n == 0 {
				// On a busy machine the short lease may lapse, and the run then repeats a write that the later runs send once.
				if writes = len(slices.Compact(slices.Sorted(slices.Values(g.recordedWrites())))); writes < 2 {
					t.Fatalf("%s: writes = %v, want at least 2", s.what, g.recordedWrites())
				}
				kills = append(kills, killPoints(t, writes, 2)...)
			}
			where := fmt.Sprintf("%s killed at write %d of %d (before: %t)", s.what, at.n, writes, at.before)
			if end.body["status"] != "Succeeded" {
				t.Fatalf("%s: operation = %s, want Succeeded", where, end.raw)
			}
			if s.local == "-" {
				p.must(404, "GET", stacks+"/"+name+version, "")
			} else {
				if want := strings.TrimSpace(s.local); p.configMaps() != want {
					t.Errorf("%s: local ConfigMaps = %q, want %q", where, p.configMaps(), want)
				}
				if !s.clusterDeleted && other.configMaps() != s.remote {
					t.Errorf("%s: remote ConfigMaps = %q, want %q", where, other.configMaps(), s.remote)
				}
				got := p.must(200, "GET", stacks+"/"+name+version, "")
				want := len(strings.Fields(s.local + " " + s.remote))
				if len(strings.Fields(resourceNames(got, "resources"))) != want || resourceNames(got, "failedResources") != "" {
					t.Errorf("%s: stack = %s, want only the update's resources and no failures", where, got.raw)
				}
				if end := p.remove(name, "", ""); end.body["status"] != "Succeeded" {
					t.Fatalf("%s: deletion = %s, want Succeeded", where, end.raw)
				}
			}
			if p.configMaps() != "" || !s.clusterDeleted && other.configMaps() != "" {
				t.Fatalf("%s: got local ConfigMaps %q and remote %q, want none", where, p.configMaps(), other.configMaps())
			}
			if s.clusterDeleted { // The API server behind the deleted cluster is reused, so clean it up.
				err := other.client.CoreV1().ConfigMaps(other.namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{})
				if err != nil {
					t.Fatal(err)
				}
				wait.Until(p, "the namespace is empty", func() bool { return other.configMaps() == "" })
			}
		}
	}
	server.kill()
	secrets := append(arm.Secrets(), tokens...)
	wantNoSecretsInDir(t, p.dir, secrets...)
	wantNoSecrets(t, "the log", []byte(p.log.String()), secrets...)
}
