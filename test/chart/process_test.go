//go:build integration && slow

package chart

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// process is a program from bin/ that runs locally with the chart's configuration.
type process struct {
	proctest.Buffer // its log
	exited          chan struct{}
	stop            func()
}

func launch(t *testing.T, program string, environment []string, args ...string) *process {
	t.Helper()
	p := &process{exited: make(chan struct{})}
	cmd := exec.Command(program, args...)
	cmd.Env = append([]string{"HOME=" + t.TempDir()}, environment...)
	cmd.Stdout, cmd.Stderr = p, p
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { _ = cmd.Wait(); close(p.exited) }()
	p.stop = func() { _ = cmd.Process.Kill(); <-p.exited }
	t.Cleanup(func() {
		p.stop()
		if t.Failed() {
			t.Logf("%s:\n%s", filepath.Base(program), p)
		}
	})
	return p
}

// waitForOK waits until a URL returns 200.
func (p *process) waitForOK(t *testing.T, c *http.Client, url string) {
	t.Helper()
	wait.For(t, url+" returns 200", func() error {
		select {
		case <-p.exited:
			t.Fatalf("the process exited before %s returned 200", url)
		default:
		}
		resp, err := c.Get(url)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		raw, _ := io.ReadAll(resp.Body)
		return wait.Unless(resp.StatusCode == http.StatusOK, "%s", raw)
	})
}

// kubeconfig writes a kubeconfig for one of the chart's ServiceAccounts and returns its path.
func kubeconfig(ctx context.Context, t *testing.T, clients kubernetes.Interface, cluster *rest.Config, namespace, account string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, path, clustertest.WithToken(cluster, token(ctx, t, clients, namespace, account)))
	return path
}

func token(ctx context.Context, t *testing.T, clients kubernetes.Interface, namespace, account string, audiences ...string) string {
	t.Helper()
	r, err := clients.CoreV1().ServiceAccounts(namespace).CreateToken(ctx, account, &authenticationv1.TokenRequest{
		Spec: authenticationv1.TokenRequestSpec{Audiences: audiences, ExpirationSeconds: ptr.To(int64(3600))}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return r.Status.Token
}

// The real programs run with the chart's configuration, ServiceAccounts and RBAC rules; only addresses and file
// paths are replaced. The server generates its certificates, and the controller authenticates with its token
// and watches for changes.
func TestProgramsRunWithChartConfigAndRBAC(t *testing.T) {
	server, controller := proctest.Program(t, "radial-server"), proctest.Program(t, "radial-controller")
	c := clustertest.Start(t)
	clients, err := kubernetes.NewForConfig(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	defer cancel()
	const namespace = "chart-processes"
	run := func(args ...string) {
		t.Helper()
		if out, errOut, err := helm(ctx, t, append(args, "--kubeconfig", c.Kubeconfig, "--namespace", namespace)...); err != nil {
			t.Fatalf("helm: %v\n%s\n%s", err, out, errOut)
		}
	}
	run("install", "radial", chartDir, "--create-namespace", "--take-ownership", "--set",
		"server.replicas=0,controller.replicas=0,holding.enabled=false,backup.schedule=@daily,keys.existingSecret=key")
	defer run("uninstall", "radial")
	objects := render(t, namespace, "")

	dir := t.TempDir()
	var settings map[string]any
	text, _, _ := unstructured.NestedString(find(t, objects, "ConfigMap", "radial-server").Object, "data", "config.yaml")
	if err := yaml.Unmarshal([]byte(text), &settings); err != nil {
		t.Fatal(err)
	}
	listen, operator := proctest.FreeAddress(t), proctest.FreeAddress(t)
	settings["listen"], settings["metricsListen"] = listen, operator
	settings["store"], settings["keyFile"] = "sqlite:"+filepath.Join(dir, "radial.db"), filepath.Join(dir, "key")
	settings["storeMark"] = namespace // Other tests have run other stores against this cluster.
	raw, err := yaml.Marshal(settings)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "config.yaml")
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	plane := launch(t, server, nil, "--config", file, "--kubeconfig", kubeconfig(ctx, t, clients, c.Config, namespace, "radial-server"))
	plane.waitForOK(t, http.DefaultClient, "http://"+operator+"/readyz")

	// The server publishes its CA certificate in the ConfigMap that the controller's pod mounts.
	var bundle *corev1.ConfigMap
	for bundle == nil {
		if bundle, err = clients.CoreV1().ConfigMaps(namespace).Get(ctx, "radial-server-tls-ca", metav1.GetOptions{}); err != nil {
			t.Fatalf("the CA certificate was not published: %v", err)
		}
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(bundle.Data["ca.crt"])) {
		t.Fatal("the published CA certificate is invalid")
	}
	tlsClient := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	plane.waitForOK(t, tlsClient, "https://"+listen+"/readyz")
	if resp, err := tlsClient.Get("https://" + listen + "/planes?api-version=2023-10-01-preview"); err != nil ||
		resp.StatusCode != http.StatusUnauthorized {
		t.Errorf("unauthenticated request: got %v, %v, want 401", resp, err)
	}

	caFile, tokenFile := filepath.Join(dir, "ca.crt"), filepath.Join(dir, "token")
	for path, content := range map[string]string{
		caFile: bundle.Data["ca.crt"], tokenFile: token(ctx, t, clients, namespace, "radial-controller", "radial"),
	} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// A cluster administrator has full access. The controller's role is assigned by the configuration.
	cliContexts, err := contexts.Load(filepath.Join(dir, "contexts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	transport, err := cliContexts.Transport(contexts.Context{
		Name: "x", Server: "https://" + listen, CAFile: caFile, Kubeconfig: &contexts.Kubeconfig{Path: c.Kubeconfig},
	})
	if err != nil {
		t.Fatal(err)
	}
	admin := client.New("https://"+listen, client.Options{Transport: transport})
	assignment := core.MustParseID("/planes/radius/local").Resource("System.Authorization/roleAssignments", "ann")
	body := `{"properties":{"role":"Reader","principal":{"kind":"user","name":"ann"}}}`
	if _, err := admin.Put(ctx, assignment, "2023-10-01-preview", jsonBody(body)); err != nil {
		t.Fatalf("the administrator of the cluster cannot assign a role: %v", err)
	}

	// The account of scheduled backups can take one with the chart's context, and do nothing else.
	saved, _, _ := unstructured.NestedString(
		find(t, render(t, namespace, valueSets["scheduled backups"]), "ConfigMap", "radial-backup").Object, "data", "contexts.yaml")
	mount := t.TempDir()
	for name, content := range map[string]string{
		"contexts.yaml": strings.NewReplacer("/etc/radial", mount, "radial-server."+namespace+".svc:443", listen).Replace(saved),
		"ca.crt":        bundle.Data["ca.crt"],
		"token":         token(ctx, t, clients, namespace, "radial-backup", "radial"),
	} {
		if err := os.WriteFile(filepath.Join(mount, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for args, allowed := range map[string]bool{"server backup --keep=1 --to=" + t.TempDir(): true, "keyset list": false, "group list": false} {
		cmd := exec.CommandContext(ctx, proctest.Program(t, "radial"), strings.Fields(args)...)
		cmd.Env = []string{"RADIAL_CONTEXTS=" + filepath.Join(mount, "contexts.yaml")}
		if out, err := cmd.CombinedOutput(); (err == nil) != allowed {
			t.Errorf("radial %s as the backup account: %v, want allowed to be %t\n%s", args, err, allowed, out)
		}
	}

	health := proctest.FreeAddress(t)
	var args []string
	containers, _, _ := unstructured.NestedSlice(find(t, objects, "Deployment", "radial-controller").Object, "spec",
		"template", "spec", "containers")
	for _, a := range containers[0].(map[string]any)["args"].([]any) {
		name, _, _ := strings.Cut(a.(string), "=")
		overrides := map[string]string{
			"--server": "https://" + listen, "--server-ca-file": caFile, "--server-token-file": tokenFile,
			"--health-listen": health, "--metrics-listen": "0",
		}
		if v, ok := overrides[name]; ok {
			a = name + "=" + v
		}
		args = append(args, a.(string))
	}
	controllerProcess := launch(t, controller, nil,
		append(args, "--kubeconfig", kubeconfig(ctx, t, clients, c.Config, namespace, "radial-controller"))...)
	controllerProcess.waitForOK(t, http.DefaultClient, "http://"+health+"/readyz")
	lease := func() bool {
		l, err := clients.CoordinationV1().Leases(namespace).Get(ctx, "radial-controller", metav1.GetOptions{})
		return err == nil && l.Spec.HolderIdentity != nil && *l.Spec.HolderIdentity != ""
	}
	wait.Until(t, "the controller becomes the leader", lease)
	// The leader is ready only once it watches the control plane's changes.
	controllerProcess.waitForOK(t, http.DefaultClient, "http://"+health+"/readyz")
	for _, word := range []string{"forbidden", "Forbidden"} {
		for name, p := range map[string]*process{"server": plane, "controller": controllerProcess} {
			if strings.Contains(p.String(), word) {
				t.Errorf("the %s lacks a permission:\n%s", name, p)
			}
		}
	}
}

type jsonBody []byte

// MarshalJSON implements [json.Marshaler].
func (b jsonBody) MarshalJSON() ([]byte, error) { return b, nil }
