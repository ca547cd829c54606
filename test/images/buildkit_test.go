//go:build integration && slow

package images

import (
	"fmt"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

const dockerfile = `FROM scratch
ARG GREETING
ENV GREETING=$GREETING
COPY hello /
ENTRYPOINT ["/hello"]
`

// startBuilder starts BuildKit, and a server whose local build contexts contain the directory app.
func startBuilder(t *testing.T, cluster *clustertest.Cluster, flags ...string) (s *server, contexts string) {
	t.Helper()
	if out, err := exec.Command("../../tools/can-run-containers.sh").CombinedOutput(); err != nil {
		t.Skipf("BuildKit cannot run here: %s", out)
	}
	programs := proctest.Program(t, "buildkit")
	dir, err := os.MkdirTemp("", "buildkit-") // The path of a socket must be short.
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	host, log := "unix://"+dir+"/socket", filepath.Join(dir, "log")
	config := writeFile(t, dir, "buildkitd.toml", "[worker.oci]\nmax-parallelism = 1\n[worker.containerd]\nenabled = false\n")
	cmd := exec.Command("unshare", "--mount", programs+"/buildkitd", "--config", config, "--root", dir+"/root", "--addr", host,
		"--oci-worker-net=host", "--otel-socket-path", dir+"/otel")
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir}
	p, err := proctest.Start(cmd, log)
	must(t, err)
	t.Cleanup(p.Terminate)
	_, err = p.WaitFor(log, `(running server)`)
	must(t, err)

	contexts = t.TempDir()
	writeFile(t, contexts, "app/Dockerfile", dockerfile)
	return startServer(t, cluster, []string{"PATH=" + programs},
		append(flags, "--buildkit-host", host, "--build-contexts", contexts)...), contexts
}

func bundledRecipe(t *testing.T, kind string, parameters object) object {
	path, err := filepath.Abs("../../recipes/containerimages")
	must(t, err)
	if kind != "terraform" {
		path += "/template.json"
	}
	return object{"templateKind": kind, "templatePath": "file://" + path, "parameters": parameters}
}

func run(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "/bin/sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// serveRepository returns the URL of a Git repository that has the directory app and the link up on the branch release.
func serveRepository(t *testing.T, name string) string {
	root := t.TempDir()
	writeFile(t, root, name+"/app/Dockerfile", dockerfile)
	run(t, root+"/"+name, `export GIT_CONFIG_GLOBAL=/dev/null; echo git >app/hello; ln -s .. up; git init -b release; git add .
		git -c user.name=t -c user.email=t@example.test commit -m app; git switch --orphan main`)
	git, err := exec.LookPath("git")
	must(t, err)
	s := httptest.NewServer(&cgi.Handler{
		Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1"},
	})
	t.Cleanup(s.Close)
	return s.URL + "/" + name
}

// push builds an image and checks that the registry has it.
func (i *image) push(properties object) string {
	i.t.Helper()
	reference, err := i.put(properties)
	must(i.t, err)
	repository, err := remote.NewRepository(reference)
	must(i.t, err)
	login := auth.StaticCredential(repository.Reference.Registry, auth.Credential{Username: "builder", Password: password})
	repository.PlainHTTP, repository.Client = true, &auth.Client{Credential: login}
	_, err = repository.Resolve(i.t.Context(), reference)
	must(i.t, err)
	return reference
}

func TestBundledRecipePushesToARegistryWithALogin(t *testing.T) {
	t.Parallel()
	htpasswd := writeFile(t, t.TempDir(), "htpasswd", "builder:"+passwordHash)
	registry := ocitest.Registry(t, fmt.Sprintf("auth: {htpasswd: {realm: r, path: %s}}\n", htpasswd))
	for _, kind := range []string{"bicep", "terraform"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			var flags []string
			if kind == "terraform" {
				flags = tofutest.ServerFlags(t)
			}
			s, contexts := startBuilder(t, clustertest.Start(t), flags...)
			prefix := registry + "/" + kind
			i := s.register(t, imageType, "", bundledRecipe(t, kind, object{"registry": prefix, "registrySecretName": "login"}))

			if kind == "bicep" || os.Getenv("RADIAL_FAULT") == "all" { // Each run of OpenTofu takes seconds.
				noLogin := bundledRecipe(t, kind, object{"registry": prefix, "registrySecretName": "gone"})
				_, err := s.register(t, imageType, "", noLogin).put(overriding())
				wantError(t, err, "gone is missing or incomplete")
				_, err = i.put(overriding())
				wantError(t, err, `"/hello": not found`)
			}
			writeFile(t, contexts, "app/hello", "one")
			first := i.push(overriding())
			writeFile(t, contexts, "app/hello", "two")
			if second := i.push(overriding()); second == first || !strings.HasPrefix(second, prefix+"/app:sha256-") {
				t.Errorf("got %s and then %s, want two derived tags under %s", first, second, prefix)
			}
			build := object{"source": "git::" + serveRepository(t, "shop.git") + "//app?ref=release", "args": object{"GREETING": "it's $(false)"}}
			if got := i.push(object{"tag": "v1", "build": build}); got != prefix+"/app:v1" {
				t.Errorf("got %s, want the tag v1", got)
			}
			deleted, err := s.Delete(t.Context(), i.id, imageVersion, "")
			must(t, err)
			must(t, s.Wait(t.Context(), deleted.Token))
		})
	}
}

// docs/development/comparisons.md describes RADIUS_COMPILED.
func TestContributedRecipeRunsUnchanged(t *testing.T) {
	compiled := os.Getenv("RADIUS_COMPILED")
	if compiled == "" {
		t.Skip("RADIUS_COMPILED is not set")
	}
	dir := "file://" + compiled + "/resource-types-contrib/Compute/containerImages/recipes/kubernetes/"
	s, contexts := startBuilder(t, clustertest.Start(t), tofutest.ServerFlags(t)...)
	writeFile(t, contexts, "app/hello", "one")
	for kind, path := range map[string]string{"bicep": "bicep/kubernetes-containerimages.bicep", "terraform": "terraform"} {
		t.Run(kind, func(t *testing.T) {
			parameters := object{"registry": ocitest.Registry(t, ""), "registrySecretName": "login"}
			i := s.register(t, imageType, "", object{"templateKind": kind, "templatePath": dir + path, "parameters": parameters})
			i.push(object{"build": object{"source": contexts + "/app", "args": object{"GREETING": "hello"}}})
			deleted, err := s.Delete(t.Context(), i.id, imageVersion, "")
			must(t, err)
			must(t, s.Wait(t.Context(), deleted.Token))
		})
	}
}

func TestBundledRecipeRefusesInvalidProperties(t *testing.T) {
	t.Parallel()
	contexts := t.TempDir()
	must(t, os.Symlink("/usr/share", contexts+"/link"))
	s := startServer(t, clustertest.Start(t), nil, "--build-contexts", contexts)
	i := s.register(t, imageType, "", bundledRecipe(t, "bicep", withLogin))
	for _, source := range []string{"missing", "..", "/usr/share", "link", "git::file:///app", "git::https://a:b@git.test/app.git"} {
		_, err := i.put(object{"build": object{"source": source}})
		wantError(t, err, "invalid build.source")
	}
	for want, properties := range map[string]object{
		"invalid tag":      {"tag": "a\n,name=other", "build": object{"source": "app"}},
		"build.dockerfile": {"build": object{"source": "app", "dockerfile": "../Dockerfile"}},
		"build.platforms":  {"build": object{"source": "app", "platforms": []string{"--registry"}}},
		"build.args":       {"build": object{"source": "app", "args": object{"--registry": "other"}}},
	} {
		_, err := i.put(properties)
		wantError(t, err, want)
	}
}

func TestRealNodeRunsTheBuiltImage(t *testing.T) {
	registry := ocitest.Registry(t, "")
	cluster := clustertest.RealNode(t, "--registry-mirror", registry+"=http://"+registry)
	s, contexts := startBuilder(t, cluster)
	run(t, ".", "CGO_ENABLED=0 go build -o "+contexts+"/app/hello ./testdata/hello")
	const greeting = "it's built with $(care)"
	i := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": registry}))
	properties := object{"build": object{"source": contexts + "/app", "args": object{"GREETING": greeting}}}
	reference := i.push(properties)
	if again := i.push(properties); again != reference {
		t.Errorf("the same source gave %s and then %s", reference, again)
	}

	pods := kubernetes.NewForConfigOrDie(cluster.Config).CoreV1().Pods(s.namespace)
	pod, err := pods.Create(t.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "app"},
		Spec:       corev1.PodSpec{RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "app", Image: reference}}},
	}, metav1.CreateOptions{})
	must(t, err)
	changes, err := pods.Watch(t.Context(), metav1.ListOptions{TimeoutSeconds: new(int64(120))})
	must(t, err)
	defer changes.Stop()
	for change := range changes.ResultChan() {
		if p, ok := change.Object.(*corev1.Pod); ok {
			pod = p
		}
		if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
			break
		}
	}
	if log, err := pods.GetLogs(pod.Name, &corev1.PodLogOptions{}).DoRaw(t.Context()); err != nil || string(log) != greeting+"\n" {
		t.Errorf("the pod printed %q, %v; its status is %+v", log, err, pod.Status)
	}
}
