//go:build integration

package conformance

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// harness runs a provider process and intercepts its calls to the account and the API server.
type harness struct {
	*ankkatest.CrashInjector
	t        *testing.T
	name     string
	account  *scripted.Account
	cloudURL string
	config   string
	world    *World
	// kill is the index of the crash point at which the process is killed.
	kill int
	// args are additional command-line arguments.
	args []string
}

const testGrace = 2 * time.Second

func newHarness(t *testing.T, kill int) *harness {
	t.Helper()
	in := ankkatest.Start(t)
	account, err := scripted.NewAccount("")
	if err != nil {
		t.Fatal(err)
	}
	s := &harness{CrashInjector: ankkatest.NewCrashInjector(), t: t, account: account, kill: kill, name: fmt.Sprintf("kill-%d", kill+1)}
	if kill < 0 {
		s.name = fmt.Sprintf("kill-none-%d", worlds.Add(1))
	}
	cloud := httptest.NewServer(http.HandlerFunc(s.serveCloud))
	t.Cleanup(cloud.Close)
	s.cloudURL = cloud.URL
	s.config = in.StartProxy(t, ankkatest.Provider, s.serveAPI)
	s.world = &World{Client: in.Admin, NamePrefix: "acme", Limit: 30 * time.Second, Keep: true,
		Settings: provider.Settings{Provider: s.name, Account: "acme-test", Location: "Nowhere-1", RotationGrace: testGrace}}
	return s
}

// start starts a provider's process.
func (s *harness) start() {
	s.t.Helper()
	cmd := exec.Command(os.Args[0], "--kubeconfig", s.config, "--account", s.cloudURL, "--health-listen", "0",
		"--metrics-listen", "0", "--log-level", "debug",
		"--retry-min", "20ms", "--retry-max", "200ms")
	cmd.Args = append(cmd.Args, s.args...)
	cmd.Env = append(os.Environ(), runMain+"=1", "ANKKA_CLOUD_PROVIDER="+s.name, "ANKKA_CLOUD_ACCOUNT=acme-test",
		"ANKKA_CLOUD_LOCATION=Nowhere-1",
		"ANKKA_CLOUD_KMS_KEY=", "ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND=2m", "ANKKA_CLOUD_ROTATION_GRACE="+testGrace.String(),
		provider.EnvInstallation+"=under-test")
	if err := s.Start(s.t, cmd); err != nil {
		s.t.Fatal(err)
	}
}

// serveCloud serves the account.
func (s *harness) serveCloud(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var c scripted.Call
	_ = json.Unmarshal(body, &c)
	r.Body = io.NopCloser(bytes.NewReader(body))
	if c.Op == scripted.OpEnd {
		s.checkNotInSecret(c)
	}
	s.Intercept("cloud "+c.Op, w, func(w http.ResponseWriter) { s.account.ServeHTTP(w, r) })
}

// checkNotInSecret fails the test if the credential to be revoked is in the Secret.
func (s *harness) checkNotInSecret(c scripted.Call) {
	sec := &corev1.Secret{}
	err := s.world.Client.Get(s.t.Context(), client.ObjectKey{
		Namespace: v1alpha1.Namespace(c.Request.Subject.Project), Name: v1alpha1.StorageSecretName(c.Request.Subject),
	}, sec)
	if err == nil && sec.Annotations[v1alpha1.AnnotationCredentialID] == c.Name {
		s.t.Errorf("the credential in the Secret is being revoked")
	}
}

// serveAPI proxies requests to the API server.
func (s *harness) serveAPI(next http.Handler, w http.ResponseWriter, r *http.Request) {
	if !ankkatest.WritesCredential(r) {
		next.ServeHTTP(w, r)
		return
	}
	parts := strings.Split(r.URL.Path, "/")
	s.Intercept(r.Method+" "+parts[len(parts)-1], w, func(w http.ResponseWriter) { next.ServeHTTP(w, r) })
}
