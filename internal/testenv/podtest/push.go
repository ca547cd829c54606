package podtest

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"

	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// layerScript prints a tar archive of the folders that it is given, with the tools in the working directory and their libraries.
// The folders move below /opt/programs, because a pod's volume may hide the path that they have on this machine.
const layerScript = `set -eu
mkdir -p etc usr/bin tmp
ln -s usr/bin bin
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:26:26::/tmp:/bin/sh server:x:999:999::/tmp:/bin/sh >etc/passwd
libraries=$(ldd /bin/sh usr/bin/* 2>/dev/null | grep -o '[[:space:]]/[^ ]*' | sort -u)
libc=$(dirname $(grep -m 1 /libc.so <<<"$libraries"))
cp -rL --parents $libraries "$libc"/lib{m.so.6,dl.so.2,pthread.so.0,rt.so.1,resolv.so.2,util.so.1} /usr/lib/locale/C.utf8 .
for dir; do mkdir -p ".${dir%/*}" && ln -s "/opt/programs$dir" ".$dir"; done
chmod -R a+rX . && chmod 1777 tmp
tar -cP --transform='s|^/|opt/programs/|S' --exclude=include --exclude='*.a' --exclude=doc --exclude=man \
  --exclude=` + condaRoots + ` . "$@"`

// PushImage pushes a stand-in for an image of Docker Hub, such as postgres:17, to a registry without TLS. A real node
// that has this registry as its mirror then runs the real server, but not the official image. An alias is another repository
// and tag for the same stand-in.
func PushImage(t testing.TB, registry, name string, aliases ...string) {
	t.Helper()
	image := findImage(t, name)
	dir := t.TempDir()
	if err := image.write(dir, "/opt/programs"); err != nil {
		t.Fatal(err)
	}
	files := pack(t, dir, layerScript, image.installed...)
	for _, reference := range append([]string{"library/" + name}, aliases...) {
		push(t, registry+"/"+reference, files, image.environment(), func(c *ocispec.ImageConfig) {
			c.StopSignal = strconv.Itoa(int(image.signal()))
		})
	}
}

// PushCloudNativePG pushes a stand-in for the image of the CloudNativePG operator, which has only the real program.
func PushCloudNativePG(t testing.TB, registry string) {
	t.Helper()
	const script = `set -eu; mkdir operator; cp "$1/manager" "$2"; ln -s "$2" manager; chmod -R a+rX .; tar -c .`
	files := pack(t, t.TempDir(), script, proctest.Program(t, "cloudnative-pg"), "operator/manager_"+runtime.GOARCH)
	push(t, registry+"/cloudnative-pg/cloudnative-pg:1.30.2", files, nil)
}

// PushBarmanPlugin pushes one stand-in for both images of that operator's Barman Cloud plugin, with the real program and Debian's Barman.
func PushBarmanPlugin(t testing.TB, registry string) {
	t.Helper()
	barman, err := filepath.EvalSymlinks(proctest.Program(t, "barman"))
	if err != nil {
		t.Fatal(err)
	}
	const script = `set -e; cp "$1" manager; shift; mkdir -p usr/bin; cp /usr/bin/{env,sh} usr/bin; ` + layerScript
	files := pack(t, t.TempDir(), script, proctest.Program(t, "cloudnative-pg/plugin"), barman)

	env := []string{"PATH=/opt/programs" + barman + "/bin:/usr/bin", "AWS_EC2_METADATA_DISABLED=true"}
	for _, name := range []string{"plugin-barman-cloud", "plugin-barman-cloud-sidecar"} {
		push(t, registry+"/cloudnative-pg/"+name+"-testing:main", files, env, func(c *ocispec.ImageConfig) {
			c.Entrypoint, c.User = []string{"/manager"}, "26:26"
		})
	}
}

// pack returns the archive that a script prints.
func pack(t testing.TB, dir, script string, args ...string) []byte {
	t.Helper()
	var problems strings.Builder
	cmd := exec.Command("bash", append([]string{"-c", script, "bash"}, args...)...)
	cmd.Dir, cmd.Stderr = dir, &problems
	files, err := cmd.Output()
	if err != nil {
		t.Fatalf("pack an image: %v: %s", err, &problems)
	}
	return files
}

func push(t testing.TB, reference string, files []byte, env []string, edits ...func(*ocispec.ImageConfig)) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("push %s: %v", reference, err)
		}
	}
	repository, err := remote.NewRepository(reference)
	must(err)
	repository.PlainHTTP = true
	login := auth.Credential{Username: ocitest.Username, Password: ocitest.Password} // Only a private registry asks for it.
	repository.Client = &auth.Client{Cache: auth.NewCache(), Credential: auth.StaticCredential(repository.Reference.Registry, login)}
	layer, err := oras.PushBytes(t.Context(), repository, ocispec.MediaTypeImageLayer, files)
	must(err)
	process := ocispec.ImageConfig{Env: env}
	for _, edit := range edits {
		edit(&process)
	}
	settings, err := json.Marshal(ocispec.Image{
		Platform: ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH},
		Config:   process,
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
