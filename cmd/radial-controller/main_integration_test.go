//go:build integration

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

var install struct {
	once  sync.Once
	err   error
	admin kube.WithWatch
	token string
}

// program is a running radial-controller.
type program struct {
	t       *testing.T
	cmd     *exec.Cmd
	health  string
	metrics string
	out     proctest.Buffer
	exited  chan error
}

// start runs the program under its own ServiceAccount with the shipped RBAC rules.
func start(t *testing.T, server string, args ...string) *program {
	t.Helper()
	c := clustertest.Start(t)
	install.once.Do(func() {
		s := runtime.NewScheme()
		_ = scheme.AddToScheme(s)
		_ = radapp.AddToScheme(s)
		if _, install.err = setup.Install(context.Background(), c.Config, installation.Files); install.err != nil {
			return
		}
		if install.admin, install.err = kube.NewWithWatch(c.Config, kube.Options{Scheme: s}); install.err != nil {
			return
		}
		account := &authenticationv1.TokenRequest{}
		install.err = install.admin.SubResource("token").Create(context.Background(), serviceAccount(), account)
		install.token = account.Status.Token
	})
	if install.err != nil {
		t.Fatal(install.err)
	}
	p := &program{t: t, health: proctest.FreeAddress(t), metrics: proctest.FreeAddress(t), exited: make(chan error, 1)}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, kubeconfig, clustertest.WithToken(c.Config, install.token))
	p.cmd = exec.Command(os.Args[0], append([]string{"--kubeconfig", kubeconfig, "--server", server,
		"--health-listen", p.health, "--metrics-listen", p.metrics}, args...)...)
	p.cmd.Env = append(os.Environ(), "HOME="+t.TempDir(), runMain+"=1")
	p.cmd.Stdout = &p.out
	p.cmd.Stderr = os.Stderr
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { p.exited <- p.cmd.Wait() }()
	t.Cleanup(func() { p.stop() })
	return p
}

func (p *program) stop() error {
	if p.exited == nil {
		return nil
	}
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case err := <-p.exited:
		p.exited = nil
		return err
	case <-time.After(wait.Timeout):
		_ = p.cmd.Process.Kill()
		return fmt.Errorf("the program did not stop on SIGTERM: %w", <-p.exited)
	}
}

// get polls a URL until it returns the given status, and returns the body.
func (p *program) get(url string, status int) string {
	p.t.Helper()
	var body []byte
	wait.For(p.t, fmt.Sprintf("GET %s returns %d", url, status), func() error {
		resp, err := http.Get(url)
		if err != nil {
			return fmt.Errorf("%w\n%s", err, p.out.String())
		}
		defer resp.Body.Close()
		body, _ = io.ReadAll(resp.Body)
		return wait.Unless(resp.StatusCode == status, "%s: %s\n%s", resp.Status, body, p.out.String())
	})
	return string(body)
}

func TestProgramServesProbesMetricsAndLogs(t *testing.T) {
	// This test is not parallel, because the controllers of other tests would write to its Recipe.
	plane := servertest.Start(t)
	p := start(t, plane.URL)
	p.get("http://"+p.health+"/readyz", 200)
	p.get("http://"+p.health+"/healthz", 200)

	ns := clustertest.Start(t).Namespace(t, "program")
	recipe := &radapp.Recipe{
		ObjectMeta: metav1.ObjectMeta{Name: "db", Namespace: ns},
		Spec:       radapp.RecipeSpec{Type: "Applications.Link/redisCaches", SecretName: "redis"},
	}
	w, err := install.admin.Watch(t.Context(), &radapp.RecipeList{}, kube.InNamespace(ns))
	if err != nil {
		t.Fatal(err)
	}
	defer w.Stop()
	if err := install.admin.Create(t.Context(), recipe); err != nil {
		t.Fatal(err)
	}
	created := time.Now()
	limit := time.NewTimer(wait.Timeout)
	defer limit.Stop()
	for ready := false; !ready; {
		select {
		case e := <-w.ResultChan():
			r, ok := e.Object.(*radapp.Recipe)
			ready = ok && e.Type != watch.Deleted && len(r.Status.Conditions) > 0 && r.Status.Conditions[0].Status == metav1.ConditionTrue
		case <-limit.C:
			t.Fatalf("the Recipe did not become Ready:\n%s", p.out.String())
		}
	}
	t.Logf("Recipe Ready %s after its creation", time.Since(created).Round(time.Millisecond))

	metrics := p.get("http://"+p.metrics+"/metrics", 200)
	for _, m := range []string{
		`controller_runtime_reconcile_total{controller="recipe",result="success"}`, `controller="deployment"`, "rest_client_requests_total",
	} {
		if !strings.Contains(metrics, m) {
			t.Errorf("/metrics has no %s", m)
		}
	}

	rebound, err := http.NewRequestWithContext(t.Context(), "GET", "http://"+p.metrics+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	rebound.Host = "other.example"
	if resp, err := http.DefaultClient.Do(rebound); err != nil || resp.Body.Close() != nil || resp.StatusCode != 403 {
		t.Errorf("/metrics for another host: %v, %v; want 403", resp, err)
	}

	if anonymous, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", p.cmd.Process.Pid)); err == nil {
		for line := range strings.Lines(string(anonymous)) {
			if strings.HasPrefix(line, "Anonymous:") || strings.HasPrefix(line, "Rss:") {
				t.Log(strings.TrimSpace(line))
			}
		}
	}

	plane.Stop()
	if reason := p.get("http://"+p.health+"/readyz?verbose", 500); !strings.Contains(reason, "serving") {
		t.Errorf("/readyz during an outage = %q, want it to name the serving check", reason)
	}
	p.get("http://"+p.health+"/healthz", 200) // A restart would not help.
	plane.Start()
	p.get("http://"+p.health+"/readyz", 200)

	if err := p.stop(); err != nil {
		t.Errorf("exit after SIGTERM = %v, want success", err)
	}
	entries := 0
	for s := bufio.NewScanner(strings.NewReader(p.out.String())); s.Scan(); entries++ {
		var e struct{ Level, Msg string }
		if err := json.Unmarshal(s.Bytes(), &e); err != nil || e.Level == "" || e.Msg == "" {
			t.Errorf("this line on stdout is not a log entry: %s", s.Text())
		}
		if strings.Contains(s.Text(), "hunter2") {
			t.Errorf("a secret is in the log: %s", s.Text())
		}
		if e.Level == "ERROR" {
			t.Errorf("unexpected error in the log: %s", s.Text())
		}
	}
	if entries == 0 {
		t.Error("nothing was logged to stdout")
	}
}

func serviceAccount() *corev1.ServiceAccount {
	return &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: installation.ControllerAccount, Namespace: installation.Namespace}}
}
