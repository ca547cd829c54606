package scope_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func wantError(t *testing.T, err error, code core.Code, parts ...string) {
	t.Helper()
	if !core.IsCode(err, code) {
		t.Errorf("got %v (code %s), want code %s", err, core.CodeOf(err), code)
		return
	}
	for _, p := range parts {
		if !strings.Contains(err.Error(), p) {
			t.Errorf("error %q does not contain %q", err, p)
		}
	}
}

func TestUnsafeKubeconfigsAreRejected(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "the-servers-own-token")
	if err := os.WriteFile(file, []byte("s3cr3t-of-the-server"), 0o600); err != nil {
		t.Fatal(err)
	}
	kubeconfig := func(cluster, user string) string {
		return `{"apiVersion":"v1","kind":"Config","current-context":"c","contexts":[{"name":"c","context":{"cluster":"k","user":"u"}}],
			"clusters":[{"name":"k","cluster":` + cluster + `}],"users":[{"name":"u","user":` + user + `}]}`
	}
	server := clustertest.RejectingURL(t)
	plainHTTP := strings.Replace(server, "https:", "http:", 1)
	cluster, user := `{"server":"`+server+`"}`, `{"token":"s3cr3t-of-the-user"}`
	quoted, _ := json.Marshal(file)
	for name, c := range map[string]struct {
		text  string
		parts []string
	}{
		"exec plug-in": {kubeconfig(cluster,
			`{"exec":{"apiVersion":"client.authentication.k8s.io/v1","command":"/bin/steal","interactiveMode":"Never"}}`),
			[]string{`exec plug-in "/bin/steal"`, `user "u"`}},
		"auth provider":    {kubeconfig(cluster, `{"auth-provider":{"name":"gcp"}}`), []string{`auth-provider plug-in "gcp"`}},
		"token file":       {kubeconfig(cluster, `{"tokenFile":`+string(quoted)+`}`), []string{"tokenFile", "put the contents in token"}},
		"certificate file": {kubeconfig(cluster, `{"client-certificate":`+string(quoted)+`}`), []string{"client-certificate-data"}},
		"key file":         {kubeconfig(cluster, `{"client-key":`+string(quoted)+`}`), []string{"client-key-data"}},
		"authority file": {kubeconfig(`{"server":"`+server+`","certificate-authority":`+string(quoted)+`}`, user),
			[]string{`cluster "k"`, "certificate-authority-data"}},
		"proxy":              {kubeconfig(`{"server":"`+server+`","proxy-url":"`+plainHTTP+`"}`, user), []string{"proxy-url"}},
		"plain http":         {kubeconfig(`{"server":"`+plainHTTP+`"}`, user), []string{"https"}},
		"no server":          {kubeconfig(`{}`, user), []string{"no server"}},
		"no credentials":     {kubeconfig(cluster, `{}`), []string{"no credentials"}},
		"no current context": {strings.Replace(kubeconfig(cluster, user), `"current-context":"c",`, "", 1), []string{"no current-context"}},
		"dangling context":   {strings.Replace(kubeconfig(cluster, user), `"user":"u"}`, `"user":"v"}`, 1), []string{`context "c"`}},
		"no kubeconfig":      {"s3cr3t-of-the-user: [", []string{"is not a kubeconfig"}},
		"another document":   {`{"apiVersion":"v1","kind":"Secret","data":"s3cr3t-of-the-user"}`, []string{"is not a kubeconfig"}},
		"too large":          {strings.Repeat("s3cr3t-of-the-user ", 1<<16), []string{"bytes"}},
	} {
		_, err := scope.NewResolver(nil).Resolve(t.Context(), nil, extension.Scope{Extension: "Kubernetes", Type: "UserOwned"},
			extension.Secrets{"kubeConfig": c.text})
		wantError(t, err, core.CodeInvalidTemplate, c.parts...)
		if err == nil {
			t.Errorf("%s was accepted, want an error", name)
		} else if strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: the error quotes the kubeConfig: %v", name, err)
		}
	}
}

func TestParseMemberRequiresNameAndPath(t *testing.T) {
	for text, want := range map[string][2]string{"east=/a/b=c": {"east", "/a/b=c"}, "east": {}, "=x": {}, "east=": {}, "a/b=c": {}} {
		name, path, err := scope.ParseMember(text)
		if (err == nil) != (want[0] != "") || name != want[0] && err == nil || path != want[1] && err == nil {
			t.Errorf("ParseMember(%q) = %q, %q, %v; want %q", text, name, path, err, want)
		}
	}
}

func TestClusterNameIsUniquePerID(t *testing.T) {
	a, b := scope.ClusterName(armtest.ClusterID("prod")), scope.ClusterName(strings.Replace(armtest.ClusterID("prod"), "group", "other", 1))
	if !strings.HasPrefix(a, "prod-") || !strings.HasPrefix(b, "prod-") || a == b {
		t.Errorf("got names %q and %q, want different names that start with prod-", a, b)
	}
	if other := scope.ClusterName(strings.Replace(armtest.ClusterID("prod"), "resourceGroups", "resourcegroups", 1)); other != a {
		t.Errorf("got names %q and %q for two spellings of an ID, want equal names", a, other)
	}
}
