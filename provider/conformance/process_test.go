package conformance

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// runCommand returns the exit code and the errors of the scripted provider. It needs a process, because it sets global loggers.
func runCommand(t *testing.T, args []string, env map[string]string) (int, string) {
	t.Helper()
	var out strings.Builder
	cmd := exec.CommandContext(wait.Context(t), os.Args[0], args...)
	cmd.Env, cmd.Stderr = []string{runMain + "=1", "HOME=" + t.TempDir()}, &out
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String()
}

func validEnv() map[string]string {
	return map[string]string{"ANKKA_CLOUD_PROVIDER": "scripted", "ANKKA_CLOUD_ACCOUNT": "a", "ANKKA_CLOUD_LOCATION": "l",
		"ANKKA_CLOUD_KMS_KEY":               "",
		"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND": "2m", "ANKKA_CLOUD_ROTATION_GRACE": "1h", provider.EnvInstallation: "id"}
}

func TestInvalidSettingsStopProvider(t *testing.T) {
	for name := range validEnv() {
		if name == provider.EnvInstallation {
			continue
		}
		env := validEnv()
		delete(env, name)
		if code, text := runCommand(t, nil, env); code != 2 || !strings.Contains(text, name) {
			t.Errorf("without %s: got exit code %d and %q, want 2 and the variable's name", name, code, text)
		}
	}
	for name, value := range map[string]string{
		provider.EnvInstallation: "Not An Id", "ANKKA_CLOUD_ROTATION_GRACE": "soon", "ANKKA_CLOUD_PROVIDER": "none",
	} {
		env := validEnv()
		env[name] = value
		if code, text := runCommand(t, nil, env); code != 2 || !strings.Contains(text, name) {
			t.Errorf("%s=%s: got exit code %d and %q, want 2 and the variable's name", name, value, code, text)
		}
	}
	env := validEnv()
	if _, err := provider.LoadSettings("gcp", func(n string) (string, bool) { v, ok := env[n]; return v, ok }); err == nil {
		t.Error("settings for another provider were accepted")
	}
	if code, text := runCommand(t, []string{"--lie", "nothing"}, env); code == 0 {
		t.Errorf("unknown --lie: got exit code %d and %q, want a failure", code, text)
	}
}

func TestOnlyTheScriptedProviderHasADefaultInstallation(t *testing.T) {
	env := validEnv()
	delete(env, provider.EnvInstallation)
	_, err := provider.LoadSettings("scripted", func(n string) (string, bool) { v, ok := env[n]; return v, ok })
	if err == nil || !strings.Contains(err.Error(), provider.EnvInstallation) {
		t.Errorf("LoadSettings: got %v, want an error that names %s", err, provider.EnvInstallation)
	}

	// The kubeconfig is read only after the settings were accepted.
	missing := filepath.Join(t.TempDir(), "missing")
	if _, text := runCommand(t, []string{"--kubeconfig", missing}, env); !strings.Contains(text, "load the Kubernetes client configuration") {
		t.Errorf("got %q, want the scripted provider to accept its settings", text)
	}
}

// A scripted provider accepts only loopback addresses for its account.
func TestScriptedReachesNoCloud(t *testing.T) {
	for _, u := range []string{"http://example.com", "http://10.0.0.1:80", "https://127.0.0.1", "file:///x"} {
		if _, err := scripted.NewRemote(u); err == nil {
			t.Errorf("%s was accepted", u)
		}
	}
	if _, err := scripted.NewRemote("http://127.0.0.1:1"); err != nil {
		t.Error(err)
	}
	file := filepath.Join(t.TempDir(), "kubeconfig")
	err := os.WriteFile(file,
		[]byte("apiVersion: v1\nkind: Config\nclusters: [{name: c, cluster: {server: 'http://127.0.0.1:1'}}]\ncontexts: [{name: c, "+
			"context: {cluster: c}}]\ncurrent-context: c\n"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if code, text := runCommand(t, []string{"--kubeconfig", file, "--account-listen", "0.0.0.0:0"}, validEnv()); code != 1 ||
		!strings.Contains(text, "loopback") {
		t.Errorf("--account-listen 0.0.0.0:0: got exit code %d and %q, want a loopback error", code, text)
	}
}

func TestAccountFilePersistsState(t *testing.T) {
	path := filepath.Join(t.TempDir(), "account")
	r := provider.Request{Installation: "id", Subject: v1alpha1.Subject{Project: "p", Service: "s"}, Account: "a", Location: "l"}
	ask := v1alpha1.CredentialAsk{Bucket: "b", Identity: "i"}
	var first provider.Credential
	for i := range 2 {
		a, err := scripted.NewAccount(path)
		if err != nil {
			t.Fatal(err)
		}
		c := scripted.Cloud{Account: a}
		if l, err := c.ListCredentials(t.Context(), r, ask); err != nil || len(l) != i {
			t.Fatalf("want %d credentials, got %v, %v", i, l, err)
		}
		if i == 0 {
			if first, err = c.IssueCredential(t.Context(), r, ask); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if err := c.EndCredential(t.Context(), r, ask, first.ID); err != nil || len(a.Live("p")) != 0 {
			t.Errorf("got error %v and live credentials %v, want neither", err, a.Live("p"))
		}
		var events []string
		for _, e := range a.Records() {
			if e.Event != "call" {
				events = append(events, e.Event)
			}
		}
		if got := strings.Join(events, " "); got != "issued ended" {
			t.Errorf("got events %q, want issued and ended", got)
		}
	}
	if text := first.String(); strings.Contains(text, first.SecretKey) {
		t.Errorf("a credential shows its key: %s", text)
	}
}
