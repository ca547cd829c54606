//go:build integration && slow

package release

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// publisher is a clone with a release, a key and an empty registry.
type publisher struct {
	*clone
	cosign, out, registry string
}

func newPublisher(t *testing.T) *publisher {
	cosign, err := proctest.FindProgram("publishing/bin/cosign")
	if err != nil {
		t.Skip("cosign and skopeo are not installed: run `make publishing-tools`, which needs micromamba")
	}
	p := &publisher{clone: newClone(t, 0o644), cosign: cosign, registry: ocitest.Registry(t, "") + "/team"}
	p.out = p.release(t, "-version", "v"+version, "-platforms", "linux-amd64")

	path := filepath.Dir(cosign) + ":" + filepath.Dir(proctest.Program(t, "helm")) + ":" + os.Getenv("PATH")
	p.env = append(p.env, "PATH="+path, "HOME="+t.TempDir(), "COSIGN_PASSWORD=", "COSIGN_KEY=cosign.key")
	p.must(t, cosign, "generate-key-pair")
	return p
}

// refuses runs a script of tools/release, which must fail with the message.
func (p *publisher) refuses(t *testing.T, message, name string, args ...string) {
	t.Helper()
	out, err := p.run(t, script(t, name), args...)
	if err == nil {
		t.Errorf("%s succeeded", name)
	}
	wantText(t, "the refusal", out, message)
}

// The release is written without a registry, so publishing has to rewrite it.
func TestPublishedReleaseIsSigned(t *testing.T) {
	p := newPublisher(t)
	wantText(t, "the output", p.must(t, script(t, "publish.sh"), p.out, p.registry), "radial-worker:"+version+" is missing")

	// With an empty root of trust, cosign does not download that of Sigstore.
	p.must(t, p.cosign, "trusted-root", "create", "--out", "root.json")
	verify := func(args ...string) {
		p.must(t, p.cosign, append(args, "--key", "cosign.pub", "--trusted-root", "root.json", "--insecure-ignore-tlog")...)
	}
	verify("verify-blob", "--bundle", p.out+"/checksums.txt.sigstore.json", p.out+"/checksums.txt")
	for _, name := range append([]string{"charts/radial"}, images...) {
		verify("verify", p.registry+"/"+name+":"+version)
	}

	helm := proctest.Program(t, "helm")
	manifests := p.must(t, helm, "template", "radial", "oci://"+p.registry+"/charts/radial", "--version", version, "--plain-http",
		"--namespace", "radial-system")
	wantText(t, "the published chart", manifests, "image: "+p.registry+"/radial-server:"+version,
		"memberChart: oci://"+p.registry+"/charts/radial:"+version+"\n")
	files(p.out).wantOnlyRegistry(t, p.registry)
	for _, name := range []string{"install.sh", "radial.yaml"} {
		wantText(t, name, string(read(t, p.out, name)), sha256Of(read(t, p.out, archiveName("linux-amd64"))))
	}
	if chart := untar(t, p.out, "radial-"+version+".tgz")["radial/Chart.yaml"].content; strings.Contains(string(chart), "/releases/") {
		t.Errorf("the chart names an address for downloads that its publisher has not chosen:\n%s", chart)
	}

	check(t, os.WriteFile(p.out+"/install.sh", []byte("changed"), 0o644))
	p.refuses(t, "was changed", "publish.sh", p.out, p.registry)
}

func TestReleaseLackingAnImageIsNotPublished(t *testing.T) {
	p := newPublisher(t)
	worker := filepath.Join(t.TempDir(), "worker")
	writeWorker := func(version string) {
		programs := filepath.Join(t.TempDir(), "linux-amd64")
		check(t, os.Mkdir(programs, 0o755))
		check(t, os.WriteFile(filepath.Join(programs, "worker"), nil, 0o755))
		p.must(t, proctest.Program(t, "mkimage"), "-program", "worker", "-from", filepath.Dir(programs), "-layout", worker,
			"-name", "radial-worker:"+version)
	}

	p.refuses(t, "names the image radial-worker", "check-images.sh", p.out, worker)
	writeWorker("1.2.2")
	p.refuses(t, "names the image radial-worker", "check-images.sh", p.out, worker)
	p.refuses(t, "names the image radial-worker", "publish-worker.sh", p.out, worker, p.registry)
	writeWorker(version)
	p.must(t, script(t, "check-images.sh"), p.out, worker)

	checksums := read(t, p.out, "checksums.txt")
	for _, image := range images {
		line := sha256Of(read(t, p.out, image+"-"+version+".oci.tar")) + "  " + image + "-" + version + ".oci.tar\n"
		check(t, os.WriteFile(p.out+"/checksums.txt", []byte(strings.Replace(string(checksums), line, "", 1)), 0o644))
		p.refuses(t, "names the image "+image+",", "check-images.sh", p.out, worker)
	}
	p.refuses(t, "names the image", "publish.sh", p.out, p.registry)

	response, err := http.Get("http://" + strings.TrimSuffix(p.registry, "team") + "v2/_catalog")
	check(t, err)
	defer response.Body.Close()
	catalog, err := io.ReadAll(response.Body)
	check(t, err)
	wantText(t, "the registry's catalog", string(catalog), `"repositories":[]`)
}
