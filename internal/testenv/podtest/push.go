package podtest

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2"
	"oras.land/oras-go/v2/registry/remote"
)

// layerScript prints a tar archive of the folders that it is given, with this machine's shell, tools and their libraries.
const layerScript = `set -eu
mkdir -p etc usr/bin tmp
ln -s usr/bin bin
printf '%s\n' root:x:0:0::/:/bin/sh server:x:999:999::/tmp:/bin/sh >etc/passwd
for name in bash sh cat chmod date env getent grep locale ls mkdir mv rm sed sleep tee timeout touch; do
  cp -L "$(type -P $name)" usr/bin/
done
libraries=$(ldd usr/bin/* | grep -o '[[:space:]]/[^ ]*' | sort -u)
libc=$(dirname $(grep /libc.so <<<"$libraries"))
cp -rL --parents $libraries "$libc"/lib{m.so.6,dl.so.2,pthread.so.0,rt.so.1,resolv.so.2} /usr/lib/locale/C.utf8 .
chmod -R a+rX . && chmod 1777 tmp
tar -c --exclude=include --exclude='*.a' --exclude=doc --exclude=man . "$@"`

// PushImage pushes a stand-in for an image of Docker Hub, such as postgres:17, to a registry without TLS. A real node
// that has this registry as its mirror then runs the real server, but not the official image.
func PushImage(t testing.TB, registry, name string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("push %s: %v", name, err)
		}
	}
	image := findImage(t, name)
	var problems strings.Builder
	pack := exec.Command("bash", append([]string{"-c", layerScript, "bash"}, image.installed...)...)
	pack.Dir, pack.Stderr = t.TempDir(), &problems
	must(image.writeAdapters(pack.Dir))
	files, err := pack.Output()
	if err != nil {
		must(fmt.Errorf("%w: %s", err, &problems))
	}

	repository, err := remote.NewRepository(registry + "/library/" + name)
	must(err)
	repository.PlainHTTP = true
	layer, err := oras.PushBytes(t.Context(), repository, ocispec.MediaTypeImageLayer, files)
	must(err)
	settings, err := json.Marshal(ocispec.Image{
		Platform: ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH},
		Config:   ocispec.ImageConfig{Env: image.environment()},
		RootFS:   ocispec.RootFS{Type: "layers", DiffIDs: []digest.Digest{layer.Digest}},
	})
	must(err)
	config, err := oras.PushBytes(t.Context(), repository, ocispec.MediaTypeImageConfig, settings)
	must(err)
	manifest, err := oras.PackManifest(t.Context(), repository, oras.PackManifestVersion1_1, "",
		oras.PackManifestOptions{Layers: []ocispec.Descriptor{layer}, ConfigDescriptor: &config})
	must(err)
	must(repository.Tag(t.Context(), manifest, repository.Reference.Reference))
}
