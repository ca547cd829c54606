//go:build integration && slow

package e2e

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

func createConfigMap(t *testing.T, client kubernetes.Interface, name string) {
	t.Helper()
	cm := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}, Data: map[string]string{"kept": "yes"}}
	if _, err := client.CoreV1().ConfigMaps(namespace).Create(t.Context(), cm, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

func checkConfigMap(t *testing.T, client kubernetes.Interface, name string) {
	t.Helper()
	cm, err := client.CoreV1().ConfigMaps(namespace).Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatalf("get the ConfigMap after the restart: %v", err)
	}
	if cm.Data["kept"] != "yes" {
		t.Errorf("data after the restart = %v, want kept=yes", cm.Data)
	}
}

func TestRestartKeepsStateAndKubeconfig(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	readyFile := filepath.Join(t.TempDir(), "ready")
	r := startCluster(t, dir, "--ready-file", readyFile, "--fake-nodes", "2")
	createConfigMap(t, r.client(), "before")
	createDeployment(t, r.client(), deployment("web", 2, nil))
	waitAvailable(t, r.client(), "web", 2)
	old := filepath.Join(t.TempDir(), "copied.kubeconfig")
	content, err := os.ReadFile(r.kubeconfig())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(old, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if !waitsForDefaults(t, r.client()) {
		t.Error("the first start was ready without waiting for the default roles")
	}
	if err := r.client().RbacV1().ClusterRoles().Delete(t.Context(), "view", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	r.stop()
	if r.err != nil {
		t.Errorf("exit after SIGTERM = %v, want success\n%s", r.err, r.output())
	}
	if _, err := os.Stat(readyFile); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the ready file outlived the cluster: %v", err)
	}

	r = startCluster(t, dir, "--ready-file", readyFile) // one node fewer than before
	if b, err := os.ReadFile(readyFile); err != nil || strings.TrimSpace(string(b)) != r.kubeconfig() {
		t.Errorf("ready file: %q, %v; want %s", b, err, r.kubeconfig())
	}
	client := clientFor(t, old)
	checkConfigMap(t, client, "before")
	waitAvailable(t, client, "web", 2)
	nodes, err := client.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if len(nodes.Items) != 1 || nodes.Items[0].Name != "fake-0" {
		t.Errorf("got %d nodes, want only fake-0 after restarting with one node", len(nodes.Items))
	}
	if waitsForDefaults(t, client) {
		t.Error("the second start waited for the default roles, which exist already")
	}
	eventually(t, "the deleted default role to be restored", func() error {
		_, err := client.RbacV1().ClusterRoles().Get(t.Context(), "view", metav1.GetOptions{})
		return err
	})

	r.stop()
	if r = startCluster(t, dir, "--apiserver-args", "--v=1"); !waitsForDefaults(t, r.client()) {
		t.Error("a start with other flags did not wait for the default roles, which may depend on them")
	}
}

// waitsForDefaults reports whether the readiness of the API server depends on the hook that creates the default roles.
func waitsForDefaults(t *testing.T, client kubernetes.Interface) bool {
	t.Helper()
	checks, err := client.Discovery().RESTClient().Get().AbsPath("/readyz").Param("verbose", "").DoRaw(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(string(checks), "rbac/bootstrap-roles ok")
}

func TestUpExplainsStartupFailures(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := startCluster(t, dir, "--fake-nodes", "0")

	t.Run("a second process on the same directory", func(t *testing.T) {
		out, err := runCommand(t, "up", "--state", dir)
		if err == nil {
			t.Fatal("the second cluster started, want an error")
		}
		for _, want := range []string{dir, "pid " + strconv.Itoa(r.cmd.Process.Pid), "stop", "--state"} {
			if !strings.Contains(out, want) {
				t.Errorf("the error does not contain %q:\n%s", want, out)
			}
		}
	})
	t.Run("the requested port is in use", func(t *testing.T) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		port := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
		out, err := runCommand(t, "up", "--state", t.TempDir(), "--port", port)
		if err == nil || !strings.Contains(out, "port "+port) || !strings.Contains(out, "--port") {
			t.Errorf("got %v, want an error that names port %s and suggests --port:\n%s", err, port, out)
		}
	})
	t.Run("the saved port is in use", func(t *testing.T) {
		other := t.TempDir()
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		port := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
		if err := os.WriteFile(filepath.Join(other, "port"), []byte(port), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := runCommand(t, "up", "--state", other)
		if err == nil || !strings.Contains(out, "port "+port) || !strings.Contains(out, "kubeconfigs") {
			t.Errorf("got %v, want an error that names port %s and warns about existing kubeconfigs:\n%s", err, port, out)
		}
	})
	t.Run("a component that cannot start", func(t *testing.T) {
		out, err := runCommand(t, "up", "--state", t.TempDir(), "--apiserver-args", "--no-such-flag")
		if err == nil || !strings.Contains(out, "kube-apiserver") || !strings.Contains(out, "unknown flag: --no-such-flag") {
			t.Errorf("got %v, want an error with the component's name and the end of its log:\n%s", err, out)
		}
	})
	t.Run("invalid usage", func(t *testing.T) {
		for _, args := range [][]string{{"up"}, {"up", "--state", dir, "--node", "virtual"}, {"up", "stray"}, {"nonsense"}, {}} {
			_, err := runCommand(t, args...)
			var exit *exec.ExitError
			if !errors.As(err, &exit) || exit.ExitCode() != 2 {
				t.Errorf("devcluster %v: %v, want exit status 2", args, err)
			}
		}
	})
}

// SIGQUIT skips the graceful shutdown, but must not lose data.
func TestDataSurvivesSIGQUIT(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := startCluster(t, dir, "--fake-nodes", "0", "--no-scheduler", "--no-controller-manager")
	createConfigMap(t, r.client(), "before")
	if err := r.cmd.Process.Signal(syscall.SIGQUIT); err != nil {
		t.Fatal(err)
	}
	r.waitExit()
	if r.err != nil {
		t.Errorf("exit after SIGQUIT = %v, want success\n%s", r.err, r.output())
	}
	r = startCluster(t, dir, "--fake-nodes", "0", "--no-scheduler", "--no-controller-manager")
	checkConfigMap(t, r.client(), "before")
}

func TestKilledComponentIsRestarted(t *testing.T) {
	t.Parallel()
	r := startCluster(t, t.TempDir())
	client := r.client()
	for i, name := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "fake-node"} {
		pid := r.componentPID(name)
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		r.waitLine(name + " (pid " + strconv.Itoa(pid) + ") ended: signal: killed")
		r.waitLine(name + " started again")
		if name == "etcd" || name == "kube-apiserver" {
			waitServing(t, client)
		}
		app := "after-" + strconv.Itoa(i)
		createDeployment(t, client, deployment(app, 2, nil))
		waitAvailable(t, client, app, 2)
	}
}

// waitServing polls until the API server is ready.
func waitServing(t *testing.T, client kubernetes.Interface) {
	t.Helper()
	eventually(t, "the API server", func() error {
		_, err := client.Discovery().RESTClient().Get().AbsPath("/readyz").DoRaw(t.Context())
		return err
	})
}

func TestComponentsExitWhenSupervisorIsKilled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := startCluster(t, dir)
	createConfigMap(t, r.client(), "before")
	pids := r.children()
	if len(pids) != 5 {
		t.Fatalf("%d components, want 5", len(pids))
	}
	if err := r.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	r.waitExit()
	// The old components share the lock that a new cluster waits for, so they must have exited once it is
	// ready.
	next := startCluster(t, dir)
	for _, pid := range pids {
		if isRunning(pid) {
			t.Errorf("pid %d outlived its supervisor", pid)
		}
	}
	checkConfigMap(t, next.client(), "before")
}

func TestStopWaitsForAllComponents(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := startCluster(t, dir, "--fake-nodes", "0", "--no-scheduler")
	pids := r.children()
	if out, err := runCommand(t, "stop", "--state", dir); err != nil {
		t.Fatalf("command failed: %v\n%s", err, out)
	}
	for _, pid := range pids {
		if isRunning(pid) {
			t.Errorf("stop returned while pid %d was still running", pid)
		}
	}
	r.waitExit()
	if r.err != nil {
		t.Errorf("exit after stop = %v, want success", r.err)
	}
	if out, err := runCommand(t, "stop", "--state", dir); err != nil || !strings.Contains(out, "no cluster is running") {
		t.Errorf("second stop = %v, want success and a note that no cluster is running:\n%s", err, out)
	}
}

func TestPodBecomesReadyWithoutControllerManager(t *testing.T) {
	t.Parallel()
	r := startCluster(t, t.TempDir(), "--no-controller-manager")
	createPod(t, r.client(), "bare", nil)
	waitPod(t, r.client(), "bare", "ready", func(p *corev1.Pod) bool { return p != nil && podReady(p) })
}

func TestAssetLinksRunUpstreamPrograms(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "assets")
	for range 2 { // The second run finds existing links.
		if out, err := runCommand(t, "assets", dir); err != nil {
			t.Fatalf("command failed: %v\n%s", err, out)
		}
	}
	for name, want := range map[string]string{"etcd": "etcd Version", "kube-apiserver": "Kubernetes v1.", "kubectl": "Client Version: v1."} {
		args := []string{"--version"}
		if name == "kubectl" {
			args = []string{"version", "--client"}
		}
		out, err := exec.CommandContext(t.Context(), filepath.Join(dir, name), args...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%s %v: %v, %q, want %q", name, args, err, out, want)
		}
	}
}

func TestHelpAndVersionArePrinted(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"help"}, "devcluster up --state DIR"},
		{[]string{"--help"}, "devcluster up --state DIR"},
		{[]string{"help", "up"}, "--ready-file"},
		{[]string{"up", "--help"}, "--apiserver-args"},
		{[]string{"help", "fake-node"}, "fakenode/fate"},
		{[]string{"version"}, "kubernetes v1."},
	} {
		if out, err := runCommand(t, c.args...); err != nil || !strings.Contains(out, c.want) {
			t.Errorf("devcluster %v: %v, want %q in:\n%s", c.args, err, c.want, out)
		}
	}
}
