//go:build integration && slow

package deployment_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// killProxy is a proxy for a cluster that counts writes other than dry runs. At a chosen write it calls kill,
// either before forwarding the write or before returning its response.
type killProxy struct {
	url, ca string

	mu     sync.Mutex
	writes []string
	at     int
	before bool
	kill   func()
}

func newKillProxy(t *testing.T, config *rest.Config) *killProxy {
	t.Helper()
	g := &killProxy{}
	g.url, g.ca = g.addCluster(t, config, nil)
	return g
}

// addCluster proxies another cluster, whose writes are counted with the others. If validToken is not nil, it
// returns the only token that is currently accepted.
func (g *killProxy) addCluster(t *testing.T, config *rest.Config, validToken func() string) (server, ca string) {
	t.Helper()
	transport, err := rest.TransportFor(config)
	if err != nil {
		t.Fatal(err)
	}
	target, err := url.Parse(config.Host)
	if err != nil {
		t.Fatal(err)
	}
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.Transport = transport
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if validToken != nil && r.Header.Get("Authorization") != "Bearer "+validToken() {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusUnauthorized)
			_, _ = w.Write([]byte(`{"kind":"Status","apiVersion":"v1","status":"Failure","message":"Unauthorized","reason":"Unauthorized",
				"code":401}`))
			return
		}
		r.Header.Del("Authorization")
		if r.Method == http.MethodGet || r.URL.Query().Get("dryRun") != "" {
			forward.ServeHTTP(w, r)
			return
		}
		g.mu.Lock()
		g.writes = append(g.writes, r.Method+" "+r.URL.Path)
		hit := g.kill != nil && len(g.writes) == g.at
		kill, before := g.kill, g.before
		if hit {
			g.kill = nil
		}
		g.mu.Unlock()
		switch {
		case hit && before:
			kill()
			panic(http.ErrAbortHandler)
		case hit:
			forward.ServeHTTP(httptest.NewRecorder(), r)
			kill()
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	return s.URL, base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
}

// arm schedules kill for the n-th write from now.
func (g *killProxy) arm(n int, before bool, kill func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.writes, g.at, g.before, g.kill = nil, n, before, kill
}

func (g *killProxy) recordedWrites() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return append([]string(nil), g.writes...)
}

// kubeconfig returns a kubeconfig that points to the proxy.
func (g *killProxy) kubeconfig(token string) string { return kubeconfigOf(g.url, g.ca, token) }

func kubeconfigOf(url, ca, token string) string {
	return fmt.Sprintf("apiVersion: v1\nkind: Config\nclusters:\n- name: c\n  cluster:\n    server: "+
		"%s\n    certificate-authority-data: %s\nusers:\n- name: u\n  user:\n    token: %s\ncontexts:\n- name: "+
		"x\n  context:\n    cluster: c\n    user: u\ncurrent-context: x\n", url, ca, token)
}

// process is a real radial-server.
type process struct {
	*plane
	cmd    *exec.Cmd
	exited chan struct{}
}

// launch starts a radial-server on the plane's directory.
func (p *plane) launch(kubeconfig string) *process {
	p.Helper()
	ready := filepath.Join(p.dir, "ready")
	_ = os.Remove(ready)
	x := &process{plane: p, exited: make(chan struct{})}
	x.cmd = exec.Command(proctest.Program(p.T, "radial-server"), append([]string{
		"--developer-mode", "--listen", "127.0.0.1:0", "--store", filepath.Join(p.dir, "radial.db"), "--key-file", filepath.Join(p.dir, "key"),
		"--ready-file", ready, "--lease", "1s", "--kubeconfig", kubeconfig, "--log-level", "debug"}, p.args...)...)
	x.cmd.Env = slices.Concat(os.Environ(), []string{"HOME=" + p.TempDir()}, p.env)
	x.cmd.Stderr = p.log
	if err := x.cmd.Start(); err != nil {
		p.Fatal(err)
	}
	go func() { _ = x.cmd.Wait(); close(x.exited) }()
	p.Cleanup(x.kill)
	wait.Until(p, "radial-server is ready", func() bool {
		raw, err := os.ReadFile(ready)
		p.url = strings.TrimSpace(string(raw))
		return err == nil && p.url != ""
	})
	return x
}

// kill sends SIGKILL and waits for the process to exit.
func (x *process) kill() {
	for deadline := time.Now().Add(wait.Timeout); x.unanswered.Load() > 0 && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond)
	}
	_ = x.cmd.Process.Signal(syscall.SIGKILL)
	<-x.exited
}

// waitKilled waits until the proxy has killed the process.
func (x *process) waitKilled(link string, g *killProxy) {
	x.Helper()
	select {
	case <-x.exited:
	case <-time.After(wait.Timeout):
		x.Fatalf("the kill point was not reached; writes: %v; operation: %s", g.recordedWrites(), x.send("GET", link, "").raw)
	}
}

// newKillablePlane returns a plane whose server is not yet launched, a proxy and the path of the proxy's
// kubeconfig.
func newKillablePlane(t *testing.T) (*plane, *killProxy, string) {
	t.Helper()
	cluster := clustertest.Start(t)
	client, err := clientset.NewForConfig(cluster.Config)
	if err != nil {
		t.Fatal(err)
	}
	p := &plane{T: t, dir: t.TempDir(), client: client, log: &proctest.Buffer{}, namespace: cluster.Namespace(t, "kill")}
	g := newKillProxy(t, cluster.Config)
	return p, g, p.file("kubeconfig", g.kubeconfig("unused"))
}

// wantInputsDeleted checks that the store no longer has the inputs of the named deployments.
func (p *plane) wantInputsDeleted(names ...string) {
	p.Helper()
	db, err := sqlite.Open(context.Background(), filepath.Join(p.dir, "radial.db"), sqlite.Options{Listener: changefeed.New().Publish})
	if err != nil {
		p.Fatal(err)
	}
	defer db.Close()
	for _, name := range names {
		r, live, err := db.Get(context.Background(), core.MustParseID(deployments+"/"+name))
		if err != nil || live != nil {
			p.Fatalf("deployment %s: got error %v and running operation %v, want neither", name, err, live)
		}
		if _, kept := r.Secrets["$operation"]; kept {
			p.Errorf("the sealed inputs of %s are still in the store", name)
		}
	}
}

// The server is killed before and after every cluster write. The next server must reach the same result as an
// uninterrupted run.
func TestKilledDeploymentResumes(t *testing.T) {
	t.Parallel()
	p, g, kubeconfig := newKillablePlane(t)
	server := p.launch(kubeconfig)
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", group+"/providers/Applications.Core/environments/default"+ucp,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"x"}}}`)
	const secret = "killed-Horse-Battery"
	template := func(name string) string {
		return `{` + head + `,` + p.k8s() +
			`,"parameters":{"password":{"type":"securestring"},"made":{"type":"string","defaultValue":"[newGuid()]"}},"resources":{
		 "app":{"type":"Applications.Core/applications","apiVersion":"2023-10-01-preview","name":"` + name +
			`","properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}},
		 "one":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"` + name +
			`-one"},"data":{"made":"[parameters('made')]"}}},
		 "two":{"import":"k8s","type":"core/Secret@v1","dependsOn":["one"],"properties":{"metadata":{"name":"` + name +
			`-two"},"stringData":{"password":"[parameters('password')]","made":"[reference('one').data.made]"}}},
		 "in":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"` + name +
			`-in","dependsOn":["two","app"],"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},
		   "parameters":{"made":{"value":"[parameters('made')]"}},
		   "template":{` + head + `,` + p.k8s() +
			`,"parameters":{"made":{"type":"string"}},"resources":{"three":{"import":"k8s","type":"core/ConfigMap@v1",
				"properties":{"metadata":{"name":"` + name + `-three"},"data":{"made":"[parameters('made')]"}}}}}}}},
		 "outputs":{"made":{"type":"string","value":"[parameters('made')]"}}}`
	}
	const writes = 3
	var names []string
	for n := 1; n <= writes; n++ {
		for _, before := range []bool{true, false} {
			name := fmt.Sprintf("d%d-%t", n, before)
			names = append(names, name)
			g.arm(n, before, server.kill)
			link := strings.TrimPrefix(p.begin(name, body(template(name), "password", `"`+secret+`"`)), p.url)
			server.waitKilled(link, g)
			first := g.recordedWrites()
			g.arm(0, false, nil)
			server = p.launch(kubeconfig)
			if end := p.await(link); end.body["status"] != "Succeeded" {
				t.Fatalf("killed at write %d (before: %t): operation = %s, want Succeeded", n, before, end.raw)
			}
			got := p.must(200, "GET", deployments+"/"+name+version, "")
			guid := asString(at(got.body, "properties", "outputs", "made", "value"))
			one, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), name+"-one", metav1.GetOptions{})
			if err != nil || one.Data["made"] != guid || guid == "" {
				t.Errorf("%s: ConfigMap one has %v, want the output %q (error: %v)", name, one.Data, guid, err)
			}
			two, err := p.client.CoreV1().Secrets(p.namespace).Get(t.Context(), name+"-two", metav1.GetOptions{})
			if err != nil || string(two.Data["made"]) != guid || string(two.Data["password"]) != secret {
				t.Errorf("%s: Secret two lacks the GUID or the password (error: %v)", name, err)
			}
			three, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), name+"-three", metav1.GetOptions{})
			if err != nil || three.Data["made"] != guid {
				t.Errorf("%s: ConfigMap three has %v, want the output's GUID (error: %v)", name, three.Data, err)
			}
			// The next attempt must not repeat writes that the journal recorded.
			writeCounts := map[string]int{}
			for _, w := range append(first, g.recordedWrites()...) {
				writeCounts[w]++
			}
			killed := name + []string{"-one", "-two", "-three"}[n-1]
			for w, times := range writeCounts {
				if times > 1 && !strings.HasSuffix(w, killed) && !amongLastTwo(first, w) {
					t.Errorf("%s: %s was written %d times, want once: %v then %v", name, w, times, first, g.recordedWrites())
				}
			}
			if n := len(at(got.body, "properties", "outputResources").([]any)); n != 4 {
				t.Errorf("%s: got %d output resources, want 4", name, n)
			}
			nested := p.must(200, "GET", deployments+"/"+name+"-in"+version, "")
			if at(nested.body, "properties", "provisioningState") != "Succeeded" {
				t.Errorf("%s: nested deployment = %s, want Succeeded", name, nested.raw)
			}
		}
	}
	server.kill()
	p.wantInputsDeleted(names...)
	wantNoSecretsInDir(t, p.dir, secret)
	wantNoSecrets(t, "the log", []byte(p.log.String()), secret)
}

// amongLastTwo reports whether w is one of the last two writes before the kill, which the journal may not have
// recorded.
func amongLastTwo(writes []string, w string) bool {
	for i := max(0, len(writes)-2); i < len(writes); i++ {
		if writes[i] == w {
			return true
		}
	}
	return false
}

// A kubeConfig is never stored, so a killed deployment fails with CredentialsNeeded. The next PUT resumes its
// run.
func TestKilledDeploymentNeedsKubeConfigAgain(t *testing.T) {
	t.Parallel()
	p, g, kubeconfig := newKillablePlane(t)
	server := p.launch(kubeconfig)
	p.must(200, "PUT", group+ucp, `{}`)
	const token, secret = "token-of-the-owner-0123456789", "owned-Horse-Battery"
	template := `{` + head + `,"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"` + p.namespace +
		`","scope":{"type":"UserOwned","kubeConfig":"[parameters('kc')]"}}}},
	 "parameters":{"kc":{"type":"securestring"},"password":{"type":"securestring"},
	 	"made":{"type":"string","defaultValue":"[newGuid()]"}},"resources":{
	 "one":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"own-one"},"data":{"made":"[parameters('made')]"}}},
	 "two":{"import":"k8s","type":"core/Secret@v1","dependsOn":["one"],
	 	"properties":{"metadata":{"name":"own-two"},"stringData":{"password":"[parameters('password')]","made":"[parameters('made')]"}}}},
	 "outputs":{"made":{"type":"string","value":"[parameters('made')]"}}}`
	send := func(token string) string {
		return body(template, "kc", fmt.Sprintf("%q", g.kubeconfig(token)), "password", `"`+secret+`"`)
	}
	g.arm(2, true, server.kill)
	link := strings.TrimPrefix(p.begin("own", send(token)), p.url)
	server.waitKilled(link, g)
	wantNoSecretsInDir(t, p.dir, token, secret) // The operation is still unfinished.
	g.arm(0, false, nil)
	server = p.launch(kubeconfig)
	if end := p.await(link); at(end.body, "error", "code") != "CredentialsNeeded" {
		t.Fatalf("operation = %s, want CredentialsNeeded", end.raw)
	}
	got := p.must(200, "GET", deployments+"/own"+version, "")
	if at(got.body, "properties", "error", "code") != "CredentialsNeeded" || !strings.Contains(got.raw, "send the deployment again") {
		t.Errorf("deployment = %s, want CredentialsNeeded with advice to send it again", got.raw)
	}
	one, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "own-one", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	// A new token for the same cluster resumes the run, so the GUID is the same.
	p.deploy("own", send("another-token-of-the-owner-98765"), core.StateSucceeded)
	got = p.must(200, "GET", deployments+"/own"+version, "")
	made := at(got.body, "properties", "outputs", "made", "value")
	after, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "own-one", metav1.GetOptions{})
	if err != nil || after.ResourceVersion != one.ResourceVersion || after.Data["made"] != made {
		t.Errorf("the ConfigMap was rewritten: %v, then %v; the output is %v", one.Data, after.Data, made)
	}
	if at(got.body, "properties", "outputResources", 0, "scope", "type") != "UserOwned" ||
		at(got.body, "properties", "outputResources", 0, "scope", "fingerprint") == nil {
		t.Errorf("deployment = %s, want a UserOwned scope with a fingerprint", got.raw)
	}
	wantNoSecrets(t, "GET", []byte(got.raw), token, "another-token-of-the-owner-98765")
	// A different password starts a new run.
	p.deploy("own", strings.Replace(send(token), secret, "changed-"+secret, 1), core.StateSucceeded)
	two, err := p.client.CoreV1().Secrets(p.namespace).Get(t.Context(), "own-two", metav1.GetOptions{})
	if err != nil || !bytes.Equal(two.Data["password"], []byte("changed-"+secret)) {
		t.Errorf("the Secret lacks the new password (error: %v)", err)
	}
	server.kill()
	p.wantInputsDeleted("own")
	wantNoSecretsInDir(t, p.dir, token, "another-token-of-the-owner-98765", secret)
	wantNoSecrets(t, "the log", []byte(p.log.String()), token, secret)
}
