//go:build integration && slow

package deployment_test

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The server is killed before and after cluster writes while a stack shrinks and gets deny settings, or is
// deleted. The next server must reach the same result as an uninterrupted run, without leftover objects.
func TestKilledStackResumes(t *testing.T) {
	t.Parallel()
	p, g, kubeconfig := newKillablePlane(t)
	server := p.launch(kubeconfig)
	p.must(200, "PUT", group+ucp, `{}`)
	const deny = `"denySettings":{"mode":"denyDelete"}`
	policies := func() (names []string) {
		list, err := p.client.AdmissionregistrationV1().ValidatingAdmissionPolicies().List(t.Context(), metav1.ListOptions{})
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range list.Items {
			if strings.HasPrefix(l.Annotations["radapp.io/resource-id"], stacks+"/k-"+p.namespace) {
				names = append(names, l.Name)
			}
		}
		return names
	}
	begin := func(method, name, body string) string {
		a := p.send(method, stacks+"/"+name+version, body)
		link := a.header.Get("Azure-AsyncOperation")
		if link == "" {
			t.Fatalf("%s %s = %d %s, want an Azure-AsyncOperation header", method, name, a.status, a.raw)
		}
		return strings.TrimPrefix(link, p.url)
	}
	for what, scenario := range map[string]struct {
		act  func(name string) string
		end  string
		gone bool
	}{
		"shrink": {func(name string) string {
			return begin("PUT", name, stackBody(p.configMapTemplate("", "c", "d"), deny))
		}, "c d", false},
		"delete": {func(name string) string { return begin("DELETE", name, "") }, "", true},
	} {
		// The first run is uninterrupted and counts the writes.
		writes := 0
		for kills := []killPoint{{}}; len(kills) > 0; kills = kills[1:] {
			n, before := kills[0].n, kills[0].before
			name := fmt.Sprintf("k-%s-%s-%d-%t", p.namespace, what, n, before)
			p.apply(name, stackBody(p.configMapTemplate("", "a", "b:a", "c:b"), map[bool]string{true: deny}[scenario.gone]), "succeeded")
			g.arm(n, before, server.kill)
			link := scenario.act(name)
			if n > 0 {
				server.waitKilled(link, g)
				g.arm(0, false, nil)
				server = p.launch(kubeconfig)
			}
			end := p.await(link)
			if n == 0 {
				writes = len(g.recordedWrites())
				if writes < 4 {
					t.Fatalf("%s: writes = %v, want at least 4", what, g.recordedWrites())
				}
				kills = append(kills, killPoints(t, writes, 3)...)
			}
			at := fmt.Sprintf("%s killed at write %d of %d (before: %t)", what, n, writes, before)
			if end.body["status"] != "Succeeded" {
				t.Fatalf("%s: operation = %s, want Succeeded", at, end.raw)
			}
			if p.configMaps() != scenario.end {
				t.Errorf("%s: ConfigMaps = %q, want %q", at, p.configMaps(), scenario.end)
			}
			if scenario.gone {
				p.must(404, "GET", stacks+"/"+name+version, "")
			} else if got := p.must(200, "GET", stacks+"/"+name+version, ""); resourceNames(got, "resources") != "c d" || len(policies()) != 2 {
				t.Errorf("%s: got %d policies and stack %s, want 2 and resources c d", at, len(policies()), got.raw)
			}
			if !scenario.gone {
				if end := p.remove(name, "", ""); end.body["status"] != "Succeeded" {
					t.Fatalf("%s: deletion = %s, want Succeeded", at, end.raw)
				}
			}
			if left := policies(); len(left) > 0 || p.configMaps() != "" {
				t.Errorf("%s: got policies %v and ConfigMaps %q, want none", at, left, p.configMaps())
			}
		}
	}
	server.kill()
}
