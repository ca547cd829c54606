//go:build integration && slow

package terraform

import (
	"archive/zip"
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

	"github.com/radial-project/radial/internal/testenv/tofutest"
)

func writeZip(w io.Writer, name string, data []byte) {
	archive, header := zip.NewWriter(w), &zip.FileHeader{Name: name}
	header.SetMode(0o755)
	file, _ := archive.CreateHeader(header)
	_, _ = file.Write(data)
	_ = archive.Close()
}

func TestProviderOfANetworkMirrorIsCachedAndModulesCannotChangeIt(t *testing.T) {
	f := newFixture(t, "")
	programs, _ := filepath.Glob(f.options.Mirror + "/*/hashicorp/external/*/*/*")
	provider, err := os.ReadFile(programs[0])
	check(t, err)
	var providerDownloads, moduleDownloads atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch name := path.Base(r.URL.Path); {
		case r.Method != http.MethodGet:
		case name == "index.json":
			fmt.Fprint(w, `{"versions": {"2.0.0": {}}}`)
		case name == "2.0.0.json":
			fmt.Fprintf(w, `{"archives": {"%s_%s": {"url": "provider.zip"}}}`, runtime.GOOS, runtime.GOARCH)
		case name == "provider.zip":
			providerDownloads.Add(1)
			writeZip(w, "terraform-provider-external", provider)
		case name == "called.zip":
			moduleDownloads.Add(1)
			writeZip(w, "main.tf", []byte(`resource "terraform_data" "a" {}`))
		}
	}))
	defer server.Close()
	f.run.Definition.Path = tofutest.Module(t, `
module "called" { source = "`+server.URL+`/called.zip" }
data "external" "write" { program = ["sh", "-c", "cd .terraform/providers/*/*/*/*/*/ && ! touch new && echo {}"] }`)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	check(t, os.WriteFile(strings.TrimPrefix(f.run.Definition.Path, "file://")+"/ca.pem", ca, 0o644))
	f.options.Mirror = ""
	f.configure(object{
		"env":       object{"SSL_CERT_FILE": packageDir + "/ca.pem"},
		"terraform": object{"terraformrc": object{"providerInstallation": object{"networkMirror": object{"url": server.URL}}}},
	})
	settings, err := f.run.Definition.Config.Terraform(f.ctx)
	check(t, err)
	if block, _ := providerInstallation("", settings.Installation); strings.Contains(block, "direct") {
		t.Fatalf("a mirror must replace the public registry:\n%s", block)
	}
	f.apply()
	f.apply()
	f.destroy()
	wantJSON(t, []int32{providerDownloads.Load(), moduleDownloads.Load()}, []int32{1, 2})
}
