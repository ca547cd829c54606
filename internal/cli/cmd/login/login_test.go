package login

import (
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/client/contexts"
)

func TestContextStoresAbsolutePaths(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	c, err := options{
		base:    contexts.Context{CAFile: "file", TokenFile: "file"},
		account: "team/ann", cluster: cmdutil.KubernetesFlags{Kubeconfig: "file"},
		kubeconfigUser: true, issuer: "https://sso.example.com", oidcCA: "file",
	}.context("https://radial.example.com")
	if err != nil {
		t.Fatal(err)
	}
	for flag, got := range map[string]string{
		"--ca-file": c.CAFile, "--token-file": c.TokenFile, "--oidc-ca-file": c.OIDC.CAFile,
		"--kubeconfig with --account": c.Account.Path, "--kubeconfig with --kubeconfig-user": c.Kubeconfig.Path,
	} {
		if want := filepath.Join(dir, "file"); got != want {
			t.Errorf("%s is stored as %q, want %q, which works from any directory", flag, got, want)
		}
	}
}
