//go:build integration && slow

package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func newStateFixture(t *testing.T, inSecret bool) *stateFixture {
	flags, cluster := tofutest.ServerFlags(t), clustertest.Start(t)
	t.Parallel()
	f := &stateFixture{
		dir: t.TempDir(), owner: "null",
		namespace: cluster.Namespace(t, "state"), kube: clientset.NewForConfigOrDie(cluster.Config), reached: make(chan struct{}, 1),
	}
	address, kubeconfig := f.intercept(t, cluster.Config), filepath.Join(f.dir, "kubeconfig")
	clustertest.WriteKubeconfig(t, kubeconfig, &rest.Config{Host: address})
	f.flags, f.module = append(flags, "--kubeconfig", kubeconfig), tofutest.Module(t, fmt.Sprintf(stateModule, address))
	f.process = launch(t, f.dir, f.flags...)
	settings, backend := group+"/providers/Radius.Core/terraformSettings/s", ""
	if inSecret {
		backend = `"backend":{"type":"kubernetes","namespace":"` + f.namespace + `"}`
	}
	f.must(200, "PUT", group+ucp, `{}`)
	f.must(200, "PUT", settings+stateVersion, `{"properties":{`+backend+`}}`)
	f.register("terraform", f.module)
	f.must(200, "PUT", stateEnvironment+stateVersion, fmt.Sprintf(
		`{"properties":{"recipePacks":["p"],"allowedNamespaces":["*"],
			"terraformSettings":%q,"providers":{"kubernetes":{"namespace":%q}}}}`, settings, f.namespace))
	return f
}

func (f *stateFixture) intercept(t *testing.T, config *rest.Config) string {
	host, _ := url.Parse(config.Host)
	proxy := httputil.NewSingleHostReverseProxy(host)
	var err error
	if proxy.Transport, err = rest.TransportFor(config); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch p := f.armed.Load(); {
		case p != nil && r.Method == p.method && strings.Contains(r.URL.Path, p.path) && f.armed.CompareAndSwap(p, nil):
			if p.delivered {
				proxy.ServeHTTP(httptest.NewRecorder(), r)
			}
			f.reached <- struct{}{}
			<-t.Context().Done()
		case r.URL.Path == "/nested.zip":
			archive := zip.NewWriter(w)
			_, _ = archive.Create("main.tf")
			_ = archive.Close()
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// operate writes the resource with the given ConfigMaps, or deletes it if there are none, and returns the finished operation.
// The server is killed and restarted at each of the points.
func (f *stateFixture) operate(want, names string, points ...killPoint) string {
	f.t.Helper()
	method, body := "DELETE", ""
	if names != "" {
		method, body = "PUT", fmt.Sprintf(`{"owner":%s,"properties":{"environment":%q,"recipe":{"parameters":{"names":["%s"]}}}}`,
			f.owner, stateEnvironment, strings.ReplaceAll(names, " ", `","`))
	}
	if len(points) > 0 {
		f.armed.Store(&points[0])
	}
	started, err := f.send(method, stateResource+ucp, body)
	link := strings.TrimPrefix(started.header.Get("Azure-AsyncOperation"), f.url)
	if link == "" {
		f.t.Fatalf("%s: %s, error %v", method, started.raw, err)
	}
	for i, point := range points {
		select {
		case <-f.reached:
		case <-time.After(wait.Timeout):
			f.t.Fatalf("%v was not reached: %s", point, f.must(200, "GET", link, "").raw)
		}
		if f.kill(); i+1 < len(points) {
			f.armed.Store(&points[i+1])
		}
		f.process = launch(f.t, f.dir, f.flags...)
	}
	for {
		if got := f.must(200, "GET", link, "", "Prefer", "wait=50"); got.body["status"] == want {
			return got.raw
		} else if got.body["endTime"] != nil {
			f.t.Fatalf("%s: operation = %s, want %s", method, got.raw, want)
		}
	}
}

// wantObjects checks that exactly the named ConfigMaps exist and that they come from one state. It returns the first.
func (f *stateFixture) wantObjects(want string) (first corev1.ConfigMap) {
	f.t.Helper()
	list, err := f.kube.CoreV1().ConfigMaps(f.namespace).List(f.t.Context(), metav1.ListOptions{LabelSelector: "test=state"})
	var names []string
	for _, m := range list.Items {
		if names, first = append(names, m.Name), list.Items[0]; m.Data["value"] != first.Data["value"] {
			f.t.Errorf("%s and %s have different generated values", m.Name, first.Name)
		}
	}
	if err != nil || strings.Join(names, " ") != want {
		f.t.Fatalf("ConfigMaps = %v (error %v), want %q", names, err, want)
	}
	return first
}

func TestTerraformRecipeConvergesAfterKills(t *testing.T) {
	f := newStateFixture(t, false)
	created := killPoint{"POST", "/configmaps", true}
	f.operate("Succeeded", "a b", killPoint{"GET", "/nested.zip", false}, created)
	before := f.wantObjects("a b")
	f.operate("Succeeded", "a c", created)
	if after := f.wantObjects("a c"); after.UID != before.UID || after.Data["value"] != before.Data["value"] {
		t.Error("the interrupted update replaced an object or its generated value")
	}
	visible := []byte(f.must(200, "GET", stateResource+ucp, "").raw + f.must(200, "POST", stateResource+"/listSecrets"+ucp, "{}").raw)
	if bytes.Contains(visible, []byte(before.Data["value"])) {
		t.Errorf("the API shows the state: %s", visible)
	}
	if err := os.RemoveAll(strings.TrimPrefix(f.module, "file://")); err != nil {
		t.Fatal(err)
	}
	f.operate("Succeeded", "", killPoint{"DELETE", "/configmaps", true})
	f.wantObjects("")
}

func TestTerraformStateSurvivesKillsWhileItIsWritten(t *testing.T) {
	f := newStateFixture(t, true)
	f.operate("Succeeded", "a", killPoint{"POST", "/secrets", false}, killPoint{"POST", "/secrets", true})
	f.wantObjects("a")
	f.operate("Succeeded", "", killPoint{"PATCH", "/secrets", true}, killPoint{"DELETE", "/secrets", false})
	f.wantObjects("")
	if left, err := f.kube.CoreV1().Secrets(f.namespace).List(t.Context(), metav1.ListOptions{}); err != nil || len(left.Items) > 0 {
		t.Errorf("%d Secrets are left (error %v)", len(left.Items), err)
	}
}

func TestLostTerraformStateFailsDeletionUntilItIsReset(t *testing.T) {
	f := newStateFixture(t, true)
	f.owner = `{"cluster":"local","namespace":"` + f.namespace + `","kind":"Recipe","name":"db","uid":"1"}`
	f.operate("Succeeded", "a")
	if err := f.kube.CoreV1().Secrets(f.namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
	failure, before := f.operate("Failed", ""), f.wantObjects("a")
	advice := regexp.MustCompile("RecipeStateMissing.*`radial (.*?)`").FindStringSubmatch(failure)
	if advice == nil {
		t.Fatalf("the failure names no command: %s", failure)
	}
	f.must(409, "PATCH", stateResource+ucp, `{"tags":{"radapp.io/reset-state":"x","other":"x"}}`)
	cmd := exec.Command(proctest.Program(t, "radial"), append(strings.Fields(advice[1]), "--server", f.url)...)
	cmd.Env = []string{"HOME=" + t.TempDir()}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("radial %s: %v\n%s", advice[1], err, out)
	}
	if f.wantObjects("a").UID != before.UID {
		t.Error("the object was replaced instead of taken over")
	}
}

func TestChangeOfRecipeKindTakesObjectsOver(t *testing.T) {
	f := newStateFixture(t, false)
	template := filepath.Join(t.TempDir(), "template.json")
	if err := os.WriteFile(template, []byte(`{"languageVersion":"2.1-experimental","contentVersion":"1.0.0.0",
		"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
		"parameters":{"names":{"type":"array"}},
		"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"kubeConfig":"","namespace":"`+f.namespace+`"}}},
		"resources":{"a":{"import":"k","type":"core/ConfigMap@v1",
			"properties":{"metadata":{"name":"a","labels":{"test":"state"}},"data":{"value":"template"}}}}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	f.register("bicep", "file://"+template)
	f.operate("Succeeded", "a")
	before := f.wantObjects("a")
	f.register("terraform", f.module)
	f.operate("Succeeded", "a b")
	f.wantObjects("a b")
	f.register("bicep", "file://"+template)
	f.operate("Succeeded", "a")
	if after := f.wantObjects("a"); after.UID != before.UID || after.Data["value"] != "template" {
		t.Errorf("got UID %s with %v, want UID %s with the template's value", after.UID, after.Data, before.UID)
	}
	if shown := f.must(200, "GET", stateResource+ucp, "").raw; strings.Contains(shown, "Terraform.State") {
		t.Errorf("the workspace is left: %s", shown)
	}
}
