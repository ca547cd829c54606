//go:build integration

package main

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func command(t *testing.T, vars map[string]string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = []string{runMain + "=1", "HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH")}
	for k, v := range vars {
		cmd.Env = append(cmd.Env, k+"="+v)
	}
	return cmd
}

func TestExitsOnInvalidSettings(t *testing.T) {
	for name, tc := range map[string]struct {
		variable, value string // The value "-" unsets the variable.
		wantText        []string
	}{
		"unknown provider":  {"ANKKA_CLOUD_PROVIDER", "gpc", []string{"ANKKA_CLOUD_PROVIDER", `"gpc"`, "none", "gcp", "s3"}},
		"no provider":       {"ANKKA_CLOUD_PROVIDER", "-", []string{"ANKKA_CLOUD_PROVIDER"}},
		"no account":        {"ANKKA_CLOUD_ACCOUNT", "-", []string{"ANKKA_CLOUD_ACCOUNT"}},
		"empty account":     {"ANKKA_CLOUD_ACCOUNT", "", []string{"ANKKA_CLOUD_ACCOUNT"}},
		"no location":       {"ANKKA_CLOUD_LOCATION", "-", []string{"ANKKA_CLOUD_LOCATION"}},
		"no bound":          {"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND", "-", []string{"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND"}},
		"bad bound":         {"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND", "2 minutes", []string{"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND", "duration"}},
		"no grace":          {"ANKKA_CLOUD_ROTATION_GRACE", "-", []string{"ANKKA_CLOUD_ROTATION_GRACE"}},
		"bad grace":         {"ANKKA_CLOUD_ROTATION_GRACE", "-1h", []string{"ANKKA_CLOUD_ROTATION_GRACE", "duration"}},
		"long prefix":       {"ANKKA_OBJECT_STORAGE_NAME_PREFIX", strings.Repeat("a", 51), []string{"ANKKA_OBJECT_STORAGE_NAME_PREFIX", "51"}},
		"hyphen prefix":     {"ANKKA_OBJECT_STORAGE_NAME_PREFIX", "-acme", []string{"ANKKA_OBJECT_STORAGE_NAME_PREFIX", "hyphen"}},
		"bad choice":        {"ANKKA_OBJECT_STORAGE", "clouds", []string{"ANKKA_OBJECT_STORAGE", `"clouds"`}},
		"keyring no key":    {"ANKKA_KEYRING", "cloud", []string{"ANKKA_KEYRING", "ANKKA_CLOUD_KMS_KEY"}},
		"cloud no provider": {"ANKKA_CLOUD_PROVIDER", "none", []string{"ANKKA_OBJECT_STORAGE", "the installation has none"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			vars := validEnv()
			vars[tc.variable] = tc.value
			if tc.value == "-" {
				delete(vars, tc.variable)
			}
			// If the settings were accepted, the missing cluster would cause a different error.
			cmd := command(t, vars, "--health-listen=0", "--metrics-listen=0")
			var out, errs bytes.Buffer
			cmd.Stdout, cmd.Stderr = &out, &errs
			if err := cmd.Run(); err == nil || cmd.ProcessState.ExitCode() != 2 {
				t.Fatalf("exit code = %d (%v), want 2\n%s", cmd.ProcessState.ExitCode(), err, errs.String())
			}
			for _, want := range tc.wantText {
				if !strings.Contains(errs.String(), want) {
					t.Errorf("stderr = %q, want it to contain %q", errs.String(), want)
				}
			}
		})
	}
}

func kubeconfig(t *testing.T, c *rest.Config) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, path, c)
	return path
}

func fetch(url string) (int, string) {
	res, err := http.Get(url) //nolint:noctx // bounded by the caller
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	raw, _ := io.ReadAll(res.Body)
	return res.StatusCode, string(raw)
}

// The process runs with the shipped RBAC permissions and flags. It must become leader, reconcile, serve probes
// and metrics, and release its lease on SIGTERM.
func TestOperatorReconcilesAndReleasesLease(t *testing.T) {
	w := ankkatest.Start(t)
	project := w.Project(t, "main")
	health, metrics := proctest.FreeAddress(t), proctest.FreeAddress(t)
	cmd := command(t, validEnv(), "--kubeconfig", kubeconfig(t, w.ConfigFor(t, ankkatest.Operator)), "--namespace=ankka-platform",
		"--leader-elect", "--health-listen="+health, "--metrics-listen="+metrics)
	var out proctest.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	t.Cleanup(func() { _ = cmd.Process.Kill() })

	s := &v1alpha1.AnkkaService{
		Spec: v1alpha1.AnkkaServiceSpec{
			ProjectID: project, ServiceName: "reports", Image: "registry.example.com/reports:1", ProvisionObjectStorage: true,
		},
	}
	s.Name, s.Namespace = "reports", v1alpha1.Namespace(project)
	if err := w.Admin.Create(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	defer cancel()
	watch, err := w.Admin.Watch(ctx, &v1alpha1.AnkkaServiceList{}, client.InNamespace(s.Namespace))
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Stop()
	served := false
	for e := range watch.ResultChan() {
		if got, ok := e.Object.(*v1alpha1.AnkkaService); ok && got.Status.Lifecycle == v1alpha1.LifecycleUpdateInProgress {
			served = true
			break
		}
	}
	if !served {
		t.Fatalf("the service was not reconciled\n%s", out.String())
	}
	for _, path := range []string{"/healthz", "/readyz"} {
		if code, body := fetch("http://" + health + path); code != http.StatusOK {
			t.Errorf("GET %s = %d %s, want 200", path, code, body)
		}
	}
	// The metrics come from the operator's cache, which can be behind this test's watch.
	wait.For(t, "the metrics", func() error {
		_, body := fetch("http://" + metrics + "/metrics")
		return wait.Unless(strings.Contains(body, `radial_operator_services{lifecycle="UpdateInProgress"} 1`) &&
			strings.Contains(body, `radial_operator_requests{kind="bucket",state="Waiting"} 1`), "%s", body)
	})
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: "radial-operator", Namespace: v1alpha1.PlatformNamespace}}
	if err := w.Admin.Get(t.Context(), client.ObjectKeyFromObject(lease), lease); err != nil || lease.Spec.HolderIdentity == nil ||
		*lease.Spec.HolderIdentity == "" {
		t.Errorf("lease holder = %v, %v; want the operator", lease.Spec.HolderIdentity, err)
	}
	if strings.Contains(out.String(), `"level":"ERROR"`) {
		t.Errorf("errors were logged:\n%s", out.String())
	}
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := <-exited; err != nil {
		t.Errorf("the operator exited with an error: %v\n%s", err, out.String())
	}
	if err := w.Admin.Get(t.Context(), client.ObjectKeyFromObject(lease), lease); err != nil || *lease.Spec.HolderIdentity != "" {
		t.Errorf("lease holder = %q, %v; want the lease released", *lease.Spec.HolderIdentity, err)
	}
}
