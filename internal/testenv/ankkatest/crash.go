package ankkatest

import (
	"encoding/pem"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// StartProxy starts a proxy for the API server and returns the path of a kubeconfig that connects to it as the
// account. Each request is passed to serve, which can forward it by calling next.
func (w *Env) StartProxy(
	tb testing.TB, a Account, serve func(next http.Handler, w http.ResponseWriter, r *http.Request),
) (kubeconfig string) {
	tb.Helper()
	transport, err := rest.TransportFor(rest.AnonymousClientConfig(w.Config))
	if err != nil {
		tb.Fatal(err)
	}
	target, err := url.Parse(w.Config.Host)
	if err != nil {
		tb.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{Transport: transport, FlushInterval: -1, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	// client-go sends tokens only over TLS.
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(proxy, w, r) }))
	tb.Cleanup(api.CloseClientConnections)
	c := w.ConfigFor(tb, a)
	c.Host, c.CAFile = api.URL, ""
	c.CAData = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})
	kubeconfig = filepath.Join(tb.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(tb, kubeconfig, c)
	return kubeconfig
}

// CrashInjector runs a provider process and kills it at a chosen crash point. The test intercepts the provider's cloud
// calls and credential writes, and calls [CrashInjector.Point] before and after each.
type CrashInjector struct {
	// Output is the combined output of all started processes.
	Output proctest.Buffer
	// DropResponseOnly drops the response at the crash point without killing the process. Set it before calling
	// [CrashInjector.Arm].
	DropResponseOnly bool

	mu      sync.Mutex
	process *process.Child
	// earlierOutput is the length of Output when the process started.
	earlierOutput int
	// Crash points are recorded once armed is set. The process is killed at index killAt.
	armed  bool
	killAt int
	points []string
	died   chan struct{}
}

// NewCrashInjector returns an injector that has not started a process yet.
func NewCrashInjector() *CrashInjector { return &CrashInjector{died: make(chan struct{})} }

// Start starts a process, which is killed when the test finishes.
func (m *CrashInjector) Start(tb testing.TB, cmd *exec.Cmd) error {
	cmd.Stdout, cmd.Stderr = &m.Output, &m.Output
	earlierOutput := len(m.Output.String())
	p, err := process.Start(cmd, syscall.SIGKILL)
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.process, m.earlierOutput = p, earlierOutput
	m.mu.Unlock()
	tb.Cleanup(p.Kill)
	return nil
}

// Stop terminates the process gracefully and fails the test unless it exits with status 0.
func (m *CrashInjector) Stop(tb testing.TB) {
	tb.Helper()
	m.mu.Lock()
	p, earlierOutput := m.process, m.earlierOutput
	m.mu.Unlock()
	// A process that has not logged yet may not handle SIGTERM yet.
	wait.Until(tb, "the provider logs a line", func() bool { return len(m.Output.String()) > earlierOutput })
	p.Stop(syscall.SIGTERM, wait.Timeout)
	if code := p.Wait().ExitCode(); code != 0 {
		tb.Fatalf("the provider exited with status %d on SIGTERM, want 0:\n%s", code, m.Output.String())
	}
}

// Arm starts recording crash points and selects the zero-based index at which to kill the process. A negative
// index selects none.
func (m *CrashInjector) Arm(killAt int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.armed, m.killAt = true, killAt
}

// Died returns a channel that is closed when the selected crash point is reached.
func (m *CrashInjector) Died() <-chan struct{} { return m.died }

// Points returns the crash points recorded since [CrashInjector.Arm].
func (m *CrashInjector) Points() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.points)
}

// Point records a crash point. If it is the selected one, Point injects the fault and returns true.
func (m *CrashInjector) Point(what string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.armed {
		return false
	}
	m.points = append(m.points, what)
	if len(m.points)-1 != m.killAt {
		return false
	}
	if !m.DropResponseOnly {
		m.process.Kill()
	}
	close(m.died)
	return true
}

// Intercept handles a request with a crash point before and after it. If either is the selected one, the response
// is dropped.
func (m *CrashInjector) Intercept(what string, w http.ResponseWriter, do func(http.ResponseWriter)) {
	if m.Point("before " + what) {
		panic(http.ErrAbortHandler)
	}
	rec := httptest.NewRecorder()
	do(rec)
	if m.Point("after " + what) {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), rec.Header())
	w.WriteHeader(rec.Code)
	_, _ = w.Write(rec.Body.Bytes())
}

// WritesCredential reports whether an API server request writes a Secret or a cloud request for a credential.
func WritesCredential(r *http.Request) bool {
	switch r.Method {
	case http.MethodPost, http.MethodPut, http.MethodPatch:
		return strings.Contains(r.URL.Path, "-storage-credential") || strings.Contains(r.URL.Path, "/secrets")
	}
	return false
}
