//go:build integration

package deployment_test

import (
	"fmt"
	"strings"
	"testing"
)

// A kubeConfig never leaves the process that received it, so the deployment could only fail. Other requests are
// accepted.
func TestServerWithoutWorkersRejectsKubeConfig(t *testing.T) {
	t.Parallel()
	p := newPlane(t, func(p *plane) { p.workless = true })
	kubeconfig := fmt.Sprintf("%q", "apiVersion: v1\nkind: Config\nclusters: []\nusers: []\ncontexts: []\n")
	template := `{` + head + `,"parameters":{"kc":{"type":"securestring"}},"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0",
	 "config":{"namespace":"n","scope":{"type":"UserOwned","kubeConfig":"[parameters('kc')]"}}}},
	 "resources":{"a":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"a"}}}}}`
	with := body(template, "kc", kubeconfig)
	refused := func(what string, a response) {
		t.Helper()
		if at(a.body, "error", "code") != "CredentialsNeeded" || !strings.Contains(a.raw, "--local") {
			t.Errorf("%s: got %d %s, want CredentialsNeeded with advice to use --local", what, a.status, a.raw)
		}
	}
	refused("a deployment", p.send("PUT", deployments+"/own"+version, with))
	refused("a stack", p.send("PUT", stacks+"/own"+version, with))
	p.must(404, "GET", deployments+"/own"+version, "")
	p.must(404, "GET", stacks+"/own"+version, "")
	plain := `{` + head + `,"resources":{}}`
	p.must(201, "PUT", deployments+"/plain"+version, body(plain))
	p.must(201, "PUT", stacks+"/plain"+version, body(plain))
}
