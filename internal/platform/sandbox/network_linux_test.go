package sandbox

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func getenv(entries ...string) func(string) string {
	return func(name string) string {
		for _, entry := range entries {
			if value, ok := strings.CutPrefix(entry, name+"="); ok {
				return value
			}
		}
		return ""
	}
}

func TestCommandGetsTheServersProxiesWithoutLogins(t *testing.T) {
	for name, c := range map[string]struct{ server, own, want string }{
		"no proxy": {server: "NO_PROXY=a SECRET=b"},
		"both spellings": {
			server: "https_proxy=p:1 NO_PROXY=.svc",
			want:   "HTTPS_PROXY=p:1 https_proxy=p:1 NO_PROXY=.svc,localhost,127.0.0.1,kit no_proxy=.svc,localhost,127.0.0.1,kit",
		},
		"login":          {server: "HTTPS_PROXY=http://me:secret@p:1 HTTP_PROXY=me:secret@p:1"},
		"own proxy":      {server: "HTTP_PROXY=p:1 NO_PROXY=a", own: "https_proxy=q:1", want: "https_proxy=q:1"},
		"own exceptions": {server: "HTTP_PROXY=p:1 NO_PROXY=a", own: "no_proxy=b", want: "no_proxy=b HTTP_PROXY=p:1 http_proxy=p:1"},
	} {
		command := Command{Env: strings.Fields(c.own), Direct: []string{"kit"}}
		Sandbox{Getenv: getenv(strings.Fields(c.server)...)}.shareProxies(&command)
		if !slices.Equal(command.Env, strings.Fields(c.want)) {
			t.Errorf("%s: got %q, want %q", name, command.Env, c.want)
		}
	}
}

func TestGitTrustsTheServersCertificates(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/info/refs") {
			fmt.Fprintf(w, "%040d\trefs/heads/trusted\n", 1)
		} else {
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	dir := t.TempDir()
	file := filepath.Join(dir, "company.crt")
	must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o644))
	for name, c := range map[string]struct {
		sandbox Sandbox
		trusted bool
	}{
		"nothing":     {sandbox: Sandbox{Getenv: getenv()}},
		"file":        {sandbox: Sandbox{Getenv: getenv("SSL_CERT_FILE=" + file)}, trusted: true},
		"directories": {sandbox: Sandbox{Getenv: getenv("SSL_CERT_DIR=/missing:" + dir)}, trusted: true},
		"with a key":  {sandbox: Sandbox{Getenv: getenv("SSL_CERT_DIR=" + dir), Private: []string{file}}},
	} {
		command, out := shell(t, `cat "${SSL_CERT_FILE:-$SSL_CERT_DIR/company.crt}"; git ls-remote `+server.URL+"/r; true"), NewTail(8192)
		command.Stdout, command.Stderr = out, out
		must(t, c.sandbox.Run(t.Context(), command))
		if strings.Contains(out.String(), "heads/trusted") != c.trusted || strings.Contains(out.String(), "BEGIN CERTIFICATE") != c.trusted {
			t.Errorf("%s: got %s, want trust to be %t", name, out, c.trusted)
		}
	}
}
