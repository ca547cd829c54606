//go:build integration && slow

package terraform

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/sandbox"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

func writeZip(w io.Writer, name string, data []byte) {
	archive, header := zip.NewWriter(w), &zip.FileHeader{Name: name}
	header.SetMode(0o755)
	file, _ := archive.CreateHeader(header)
	_, _ = file.Write(data)
	_ = archive.Close()
}

// networkMirror serves the provider "external" and a module, and counts their downloads.
type networkMirror struct {
	*httptest.Server
	providers, modules atomic.Int32
	archive            bytes.Buffer
}

// useNetworkMirror makes the server trust a new mirror, and the environment use it with the given variables.
func (f *fixture) useNetworkMirror(env object) *networkMirror {
	programs, _ := filepath.Glob(f.options.Mirror + "/*/hashicorp/external/*/*/*")
	provider, err := os.ReadFile(programs[0])
	check(f.T, err)
	m := &networkMirror{}
	writeZip(&m.archive, "terraform-provider-external", provider)
	m.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch name := path.Base(r.URL.Path); {
		case r.Method != http.MethodGet:
		case name == "index.json":
			fmt.Fprint(w, `{"versions": {"2.0.0": {}}}`)
		case name == "2.0.0.json":
			fmt.Fprintf(w, `{"archives": {"%s_%s": {"url": "provider.zip"}}}`, runtime.GOOS, runtime.GOARCH)
		case name == "provider.zip":
			m.providers.Add(1)
			_, _ = w.Write(m.archive.Bytes())
		case name == "called.zip":
			m.modules.Add(1)
			writeZip(w, "main.tf", []byte(`resource "terraform_data" "a" {}`))
		}
	}))
	f.Cleanup(m.Close)
	trusted := f.TempDir()
	check(f.T, os.WriteFile(trusted+"/ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: m.Certificate().Raw}), 0o644))
	f.options.Mirror, f.options.Sandbox.Getenv = "", func(name string) string { return map[string]string{"SSL_CERT_DIR": trusted}[name] }
	f.configure(object{
		"env": env, "terraform": object{"terraformrc": object{"providerInstallation": object{"networkMirror": object{"url": m.URL}}}},
	})
	return m
}

const usesExternal = `
data "external" "a" { program = ["echo", "{}"] }
resource "terraform_data" "a" {}
`

func TestProviderOfANetworkMirrorIsCachedAndModulesCannotChangeIt(t *testing.T) {
	f := newFixture(t, "")
	// init runs this command instead of ssh.
	m := f.useNetworkMirror(object{
		"GIT_SSH_VARIANT": "ssh", "GIT_SSH_COMMAND": `cd "$HOME"/plugins/*/*/*/*/*/ && { touch new; rm -f terraform-*; echo tried >&2; }; false`,
	})
	source := tofutest.Module(t, `
module "called" { source = "`+m.URL+`/called.zip" }
data "external" "write" { program = ["sh", "-c", "cd .terraform/providers/*/*/*/*/*/ && ! touch new && echo {}"] }`)
	settings, err := f.run.Execution.Authority.Settings().Terraform(f.ctx)
	check(t, err)
	if block, _ := providerInstallation("", settings.Installation); strings.Contains(block, "direct") {
		t.Fatalf("a mirror must replace the public registry:\n%s", block)
	}
	f.run.Definition.Path = source
	f.apply()
	f.run.Definition.Path = tofutest.Module(t, `module "called" { source = "git::ssh://127.0.0.1:1/called" }`)
	_, err = f.execute()
	wantError(t, err, core.CodeRecipeDownload, "tried")
	f.run.Definition.Path = source
	f.apply()
	f.destroy()
	wantJSON(t, []int32{m.providers.Load(), m.modules.Load()}, []int32{1, 2})
}

func TestDamagedCacheHeals(t *testing.T) {
	for name, program := range map[string]string{"OpenTofu": tofutest.Program(t), "Terraform": tofutest.Terraform(t)} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, usesExternal)
			f.options.Program = program
			m := f.useNetworkMirror(object{})
			damage := func(do func(string) error) {
				cached, _ := filepath.Glob(f.options.Dir + "/plugins-*/*/terraform-provider-*")
				if len(cached) != 1 {
					t.Fatalf("the cache has %v, want one provider", cached)
				}
				check(t, do(cached[0]))
			}
			truncate := func(name string) error { return os.Truncate(name, 1000) }
			f.apply()
			damage(func(name string) error { return os.Chmod(name, 0) })
			f.apply()
			wantJSON(t, m.providers.Load(), 1)
			damage(truncate)
			f.apply()
			wantJSON(t, m.providers.Load(), 2)
			f.wantLog("is damaged, so it is downloaded again")
			damage(truncate)
			f.destroy() // A deletion has a lock file, so its first init fails.
		})
	}
}

// A lock file from another platform has only the checksum of the archive, which the program then downloads in each run.
func TestLockFileWithoutTheCachedChecksumStillInstalls(t *testing.T) {
	f := newFixture(t, usesExternal)
	f.options.Program = tofutest.Terraform(t)
	m := f.useNetworkMirror(object{})
	lock := fmt.Sprintf("provider \"registry.terraform.io/hashicorp/external\" {\nversion = \"2.0.0\"\nhashes = [\"zh:%x\"]\n}\n",
		sha256.Sum256(m.archive.Bytes()))
	check(t, os.WriteFile(strings.TrimPrefix(f.run.Definition.Path, "file://")+"/.terraform.lock.hcl", []byte(lock), 0o644))
	f.apply()
	f.apply()
}

func TestRunRemovesOnlyTheCachesThatNobodyUses(t *testing.T) {
	f := newFixture(t, "")
	at := func(name string) string { return filepath.Join(f.options.Dir, name) }
	age := func(name string, days time.Duration) {
		check(t, os.MkdirAll(at(name+"/provider"), 0o700))
		check(t, os.Chtimes(at(name), time.Time{}, time.Now().Add(-days*24*time.Hour)))
	}
	unused, recent, reopened, open := cacheName("a", ""), cacheName("b", ""), cacheName("c", ""), cacheName("d", "")
	age(unused, 8)
	age(recent, 6)
	age(reopened, 8)
	age("plugins-mirror", 8)
	for _, name := range []string{reopened, open} {
		cache, err := sandbox.OpenCache(f.options.Dir, name)
		check(t, err)
		cache.Close()
	}
	cache, err := sandbox.OpenCache(f.options.Dir, open)
	check(t, err)
	defer cache.Close()
	age(open, 8)
	f.apply()
	for name, kept := range map[string]bool{unused: false, recent: true, reopened: true, open: true, "plugins-mirror": true} {
		if _, err := os.Stat(at(name + "/provider")); (err == nil) != kept {
			t.Errorf("%s: got %v, want it kept: %t", name, err, kept)
		}
	}
}
