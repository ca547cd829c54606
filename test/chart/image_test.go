//go:build integration && slow

package chart

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/registry/remote"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// startRegistry starts an OCI registry and returns its address.
func startRegistry(t *testing.T) string {
	t.Helper()
	program := proctest.Program(t, "registry")
	address := proctest.FreeAddress(t)
	dir := t.TempDir()
	config := filepath.Join(dir, "config.yml")
	if err := os.WriteFile(config,
		[]byte(fmt.Sprintf("version: 0.1\nlog: {level: error}\nstorage: {filesystem: {rootdirectory: %q}}\nhttp: {addr: %q}\n", dir, address)),
		0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "serve", config)
	cmd.Env = []string{"HOME=" + dir, "OTEL_TRACES_EXPORTER=none"}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	wait.For(t, "the registry starts", func() error {
		resp, err := http.Get("http://" + address + "/v2/")
		if err != nil {
			return err
		}
		return resp.Body.Close()
	})
	return address
}

func TestImagesAreMinimalNonRootAndReproducible(t *testing.T) {
	t.Parallel()
	mkimage := proctest.Program(t, "mkimage")
	address := startRegistry(t)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	defer cancel()
	from := t.TempDir()
	for _, platform := range []string{"linux-amd64", "linux-arm64"} {
		if err := os.MkdirAll(filepath.Join(from, platform), 0o755); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"radial-server", "radial-helm"} {
			if err := os.WriteFile(filepath.Join(from, platform, name), []byte("program of "+platform), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	pack := func(tag string) string {
		t.Helper()
		out, err := exec.CommandContext(ctx, mkimage, "-program", "radial-server", "-from", from, "-version", "v9",
			"-push", address+"/radial-server:"+tag).CombinedOutput()
		if err != nil {
			t.Fatalf("mkimage: %v\n%s", err, out)
		}
		_, digest, _ := strings.Cut(strings.TrimSpace(string(out)), "@")
		return digest
	}
	if first, second := pack("a"), pack("b"); first != second || first == "" {
		t.Errorf("two builds have the digests %q and %q, want them equal and not empty", first, second)
	}

	repository, err := remote.NewRepository(address + "/radial-server")
	if err != nil {
		t.Fatal(err)
	}
	repository.PlainHTTP = true
	fetch := func(d v1.Descriptor) []byte {
		t.Helper()
		raw, err := content.FetchAll(ctx, repository, d)
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	top, err := repository.Resolve(ctx, "a")
	if err != nil {
		t.Fatal(err)
	}
	var index v1.Index
	if err := json.Unmarshal(fetch(top), &index); err != nil || len(index.Manifests) != 2 {
		t.Fatalf("got %d platforms, %v, want 2", len(index.Manifests), err)
	}
	for _, m := range index.Manifests {
		platform := m.Platform.OS + "-" + m.Platform.Architecture
		var manifest v1.Manifest
		if err := json.Unmarshal(fetch(m), &manifest); err != nil {
			t.Fatal(err)
		}
		var image v1.Image
		if err := json.Unmarshal(fetch(manifest.Config), &image); err != nil {
			t.Fatal(err)
		}
		if image.Config.User != "65532:65532" || fmt.Sprint(image.Config.Entrypoint) != "[/radial-server]" ||
			image.Architecture != m.Platform.Architecture ||
			image.Config.Labels["org.opencontainers.image.version"] != "v9" {
			t.Errorf("%s: image = %+v, want user 65532, entrypoint /radial-server, version v9 and a matching architecture", platform, image)
		}
		files := map[string]string{}
		for _, l := range manifest.Layers {
			z, err := gzip.NewReader(bytes.NewReader(fetch(l)))
			if err != nil {
				t.Fatal(err)
			}
			for r := tar.NewReader(z); ; {
				h, err := r.Next()
				if err == io.EOF {
					break
				}
				if err != nil {
					t.Fatal(err)
				}
				raw, _ := io.ReadAll(r)
				files[h.Name] = string(raw)
				if h.Name == "radial-server" && h.Mode != 0o755 {
					t.Errorf("%s: the program has mode %o, want 755", platform, h.Mode)
				}
			}
		}
		if files["radial-server"] != "program of "+platform || files["radial-helm"] == "" || len(files) != 6 {
			t.Errorf("%s: files = %v, want 6 including the platform's programs", platform, files)
		}
	}
}
