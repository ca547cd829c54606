//go:build integration

package auth_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
)

// This test runs the real CLI against a real control plane.
func TestLoginSavesAContextThatCommandsUse(t *testing.T) {
	t.Parallel()
	cluster, client := startCluster(t)
	ns := cluster.Namespace(t, "login")
	f := start(t, client, auth.AuthenticatorOptions{})
	root := f.admin(cluster.Config)
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", bank, `{}`)
	createAccount(t, client, ns, "ann", "radial")
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.crt")
	if err := os.WriteFile(ca, f.certs.Bundle(), 0o600); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{"RADIAL_CONTEXTS": filepath.Join(dir, "contexts.yaml")}
	radial := func(want int, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		code := cli.Run(t.Context(), append([]string{"radial"}, args...), func(k string) string { return env[k] },
			cli.IOStreams{In: strings.NewReader(""), Out: &out, Err: &out})
		if code != want {
			t.Fatalf("radial %s: exit %d, want %d: %s", strings.Join(args, " "), code, want, &out)
		}
		return out.String()
	}
	wantOutput := func(out, part string) {
		t.Helper()
		if !strings.Contains(out, part) {
			t.Errorf("got output %q, want it to contain %q", out, part)
		}
	}
	radial(1, "login", f.url, "--name", "bad", "--ca-file", ca, "--account", ns+"/nobody", "--kubeconfig", cluster.Kubeconfig)
	if _, err := os.Stat(env["RADIAL_CONTEXTS"]); err == nil {
		t.Error("a failed login saved a context")
	}
	out := radial(0, "login", f.url, "--name", "ann", "--ca-file", ca, "--account", ns+"/ann", "--kubeconfig", cluster.Kubeconfig)
	wantOutput(out, "no role yet")
	wantOutput(out, "serviceAccount:"+ns+"/ann")
	root.assignRole(shop, "ann", "serviceAccount:"+ns+"/ann", "Reader")
	if out = radial(0, "group", "list"); !strings.Contains(out, "shop") || strings.Contains(out, "bank") {
		t.Errorf("ann lists %s, want shop and not bank", out)
	}
	wantOutput(radial(1, "group", "create", "mine"), "role Contributor")
	wantOutput(radial(0, "login", f.url, "--name", "admin", "--ca-file", ca, "--kubeconfig-user", "--kubeconfig", cluster.Kubeconfig),
		"Switched to context admin")
	wantOutput(radial(0, "group", "list"), "bank")
	wantOutput(radial(0, "context", "list"), "kubeconfig")
	if out = radial(0, "group", "list", "--context", "ann"); strings.Contains(out, "bank") {
		t.Errorf("--context was ignored: %s", out)
	}
	radial(0, "context", "use", "ann")
	wantOutput(radial(0, "logout"), "Context ann removed")
	wantOutput(radial(4, "group", "list", "--context", "ann"), `context "ann" not found`)
	raw, err := os.ReadFile(env["RADIAL_CONTEXTS"])
	if err != nil || strings.Contains(string(raw), "PRIVATE") || strings.Contains(string(raw), "eyJ") {
		t.Errorf("the contexts file contains a secret or cannot be read: %v", err)
	}
}
