//go:build integration && slow

// Package images tests image builds with the built server, BuildKit, a registry and a cluster.
package images

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

const (
	imageType    = "Radius.Compute/containerImages"
	imageVersion = "2025-08-01-preview"
	coreVersion  = "2023-10-01-preview"
	password     = "open-sesame"
	passwordHash = "$2b$04$DHmfXaKBPKuRpc91VjIcoOsdlaA4IojdFwu7ViWaYyafcPrxptAxO"
)

type object = map[string]any

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func writeFile(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(content), 0o644))
	return path
}

// server is a radial-server with a namespace that holds the Secret "login".
type server struct {
	*client.Client
	dir, namespace string
	pid            int
}

func startServer(t *testing.T, cluster *clustertest.Cluster, env []string, flags ...string) *server {
	t.Helper()
	s := &server{dir: t.TempDir(), namespace: cluster.Namespace(t, "images")}
	_, err := kubernetes.NewForConfigOrDie(cluster.Config).CoreV1().Secrets(s.namespace).Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "login"}, StringData: map[string]string{"username": "builder", "password": password},
	}, metav1.CreateOptions{})
	must(t, err)
	cmd := exec.Command(proctest.Program(t, "radial-server"), append([]string{
		"--developer-mode", "--listen=127.0.0.1:0", "--ready-file=ready", "--kubeconfig=" + cluster.Kubeconfig,
	}, flags...)...)
	cmd.Dir, cmd.Env = s.dir, append([]string{"HOME=" + s.dir}, env...)
	p, err := proctest.Start(cmd, filepath.Join(s.dir, "log"))
	must(t, err)
	t.Cleanup(p.Terminate)
	url, err := p.WaitFor(filepath.Join(s.dir, "ready"), `(http\S+)`)
	must(t, err)
	s.Client, s.pid = client.New(url, client.Options{}), p.PID()
	return s
}

// image is a resource named App in a resource group and an environment of its own.
type image struct {
	*server
	t                            *testing.T
	id, environment, application core.ID
	operation                    string
}

// register creates the environment of an image. cluster may be empty.
func (s *server) register(t *testing.T, resourceType, cluster string, recipe object) *image {
	t.Helper()
	group := core.GroupID("g" + strings.ToLower(rand.Text()))
	i := &image{
		server: s, t: t, id: group.Resource(resourceType, "App"),
		environment: group.Resource("Applications.Core/environments", "dev"), application: group.Resource("Applications.Core/applications", "a"),
	}
	put := func(id core.ID, body object) {
		_, err := s.Put(t.Context(), id, coreVersion, body)
		must(t, err)
	}
	compute := object{"kind": "kubernetes", "namespace": s.namespace}
	if cluster != "" {
		compute["cluster"] = cluster
	}
	put(group, object{})
	put(i.environment, object{"properties": object{"compute": compute, "recipes": object{resourceType: object{"default": recipe}}}})
	put(i.application, object{"properties": object{"environment": i.environment.String()}})
	return i
}

// put writes the resource and returns its imageReference.
func (i *image) put(properties object) (string, error) {
	i.t.Helper()
	properties["environment"], properties["application"] = i.environment.String(), i.application.String()
	written, err := i.Put(i.t.Context(), i.id, imageVersion, object{"properties": properties})
	must(i.t, err)
	i.operation = client.OperationName(written.Token)
	if err := i.Wait(i.t.Context(), written.Token); err != nil {
		return "", err
	}
	r, _, err := i.Get(i.t.Context(), i.id, imageVersion)
	must(i.t, err)
	reference, _ := r.Properties["imageReference"].(string)
	return reference, nil
}

// log returns the messages of the last operation.
func (i *image) log() string {
	messages, err := i.Messages(i.t.Context(), i.operation, 0, false)
	must(i.t, err)
	return fmt.Sprint(messages)
}
