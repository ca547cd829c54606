package module

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// packageOf returns a package whose module in the directory "redis" reveals its version.
func packageOf(version string) fstest.MapFS {
	return fstest.MapFS{"main.tf": {}, "redis/main.tf": {Data: fmt.Appendf(nil, `variable "v" { description = "is %s" }`, version)}}
}

// startSources starts a private server with a module registry, archives and the git repository in dir.
func startSources(t *testing.T, dir string) *httptest.Server {
	program, err := exec.LookPath("git")
	if err != nil {
		t.Skip("git is not installed")
	}
	mux := http.NewServeMux()
	mux.Handle("/.git/", &cgi.Handler{
		Path: program, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + dir, "GIT_HTTP_EXPORT_ALL=1"},
	})
	for path, body := range map[string]string{
		"/.well-known/terraform.json":    `{"modules.v1": "/v1/"}`,
		"/v1/acme/db/k8s/versions":       `{"modules": [{"versions": [{"version": "1.10.0"}, {"version": "1.9.0"}, {"version": "0.1.0"}]}]}`,
		"/v1/acme/db/k8s/0.1.0/download": `{"location": "file://` + dir + `"}`,
	} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) })
	}
	mux.HandleFunc("/v1/acme/db/k8s/{version}/download", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Terraform-Get", "/tar/"+r.PathValue("version")+"//*?archive=tar.gz")
	})
	mux.HandleFunc("/tar/{version}", func(w http.ResponseWriter, r *http.Request) {
		compressed := gzip.NewWriter(w)
		files := tar.NewWriter(compressed)
		_, _, _ = files.AddFS(packageOf(r.PathValue("version"))), files.Close(), compressed.Close()
	})
	mux.HandleFunc("/plain", func(w http.ResponseWriter, _ *http.Request) {
		files := tar.NewWriter(w)
		_, _ = files.AddFS(packageOf("plain")), files.Close()
	})
	mux.HandleFunc("/forward", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("terraform-get") {
			w.Header().Set("X-Terraform-Get", "./page")
		}
	})
	mux.HandleFunc("/page", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `<meta name="terraform-get" content="/zip">`)
	})
	mux.HandleFunc("/loop", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("X-Terraform-Get", "/loop") })
	mux.HandleFunc("/zip", func(w http.ResponseWriter, r *http.Request) {
		files := zip.NewWriter(w)
		if extra, _ := files.Create(r.URL.RawQuery + "x"); r.URL.RawQuery == "large" {
			_, _ = extra.Write(make([]byte, maxBytes))
		}
		_, _ = files.AddFS(packageOf("zip")), files.Close()
	})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "token" && r.Header.Get("Authorization") != "Bearer token" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server
}

func loginTo(server *httptest.Server) recipeconfig.Terraform {
	return recipeconfig.Terraform{
		Tokens: map[string]string{server.Listener.Addr().String(): "token"},
		Git:    map[string]recipeconfig.Login{server.URL: {Username: "git", Password: "token"}},
	}
}

// wantFetch checks the version of the fetched module, or else the error.
func wantFetch(t *testing.T, f *Fetcher, r Request, want string) {
	t.Helper()
	m, err := f.Fetch(t.Context(), r)
	got := fmt.Sprint(err)
	if err == nil {
		got = m.Variables["v"].Description
	}
	if !strings.Contains(got, want) {
		t.Errorf("%s: got %q, want %q", r.Address, got, want)
	}
}

func TestModulesAreFetchedFromPrivateSourcesAndPinned(t *testing.T) {
	dir := t.TempDir()
	server := startSources(t, dir)
	_ = os.CopyFS(dir, packageOf("git"))
	commit := exec.Command("sh", "-c",
		"git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm a && git tag v1 && git rev-parse HEAD")
	commit.Dir, commit.Env = dir, []string{"PATH=" + os.Getenv("PATH")}
	id, err := commit.Output()
	files, _ := readDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	host, repository, wrong := server.Listener.Addr().String(), "git::"+server.URL+"/.git//redis", "sha256:"+strings.Repeat("0", 64)
	f := NewFetcher(Options{Registry: host, Dir: t.TempDir()})
	login := loginTo(server)
	for _, c := range [][2]string{
		{"acme/db/k8s", "is 1.10.0"}, {host + "/acme/db/k8s:~> 1.9.0", "is 1.9.0"}, {"acme/db/k8s:1.9.0", "is 1.9.0"},
		{"acme/db/k8s:3.0.0", "no version 3.0.0"}, {"acme/none/k8s", "not found"}, {"acme/db/k8s:0.1.0", "not git over HTTP"},
		{server.URL + "/zip//redis", "is zip"}, {server.URL + "/zip//none", "no .tf files"},
		{server.URL + "/zip?../", "outside the package"}, {server.URL + "/zip?large", "32 MiB"},
		{server.URL + "/zip?checksum=" + wrong, "its checksum is"}, {server.URL + "/.well-known/terraform.json", "neither a zip"},
		{repository + "?ref=v1@" + files.digest(), "is git"}, {repository + "?ref=" + string(id[:40]), "is git"},
		{repository + "?ref=v2", "remote ref v2"}, {repository + "@" + wrong, "its digest is " + files.digest()},
		{server.URL + "/plain//redis", "is plain"}, {server.URL + "/forward//redis", "is zip"}, {server.URL + "/loop", "too many times"},
		{server.URL + "/page?checksum=" + wrong, "its checksum is"}, {server.URL + "/zip?checksum=md5:00", "sha256:HEX"},
		{"file://" + dir, "only in developer mode"},
	} {
		wantFetch(t, f, Request{Address: c[0], PlainHTTP: true, Settings: login}, c[1])
	}
	wantFetch(t, f, Request{Address: "acme/db/k8s:1.9.0", PlainHTTP: true}, "requires authentication")
	wantFetch(t, f, Request{Address: server.URL + "/zip//redis", Settings: recipeconfig.Terraform{Git: login.Git}}, "is zip")
	wantFetch(t, f, Request{Address: repository}, "requires authentication")
	wantFetch(t, NewFetcher(Options{Addresses: &httpclient.Policy{}}), Request{Address: server.URL + "/zip"}, httpclient.AllowFlag)
	server.Close()
	wantFetch(t, f, Request{Address: "acme/db/k8s:1.9.0", PlainHTTP: true, Settings: login}, "is 1.9.0")
}
