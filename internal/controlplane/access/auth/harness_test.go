package auth_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/auth/aggregation"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/platform/serving"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// The package does not share a cluster, because its APIService would block the deletion of every namespace.
func TestMain(m *testing.M) { clustertest.Main(m) }

const (
	plane   = "/planes/radius/local"
	shop    = plane + "/resourceGroups/shop"
	bank    = plane + "/resourceGroups/bank"
	version = "?api-version=2023-10-01-preview"
	roles   = "/providers/System.Authorization/roleAssignments/"
)

// testServer is a complete control plane with authentication: a real store, server and TLS listener, and
// optionally the test cluster.
type testServer struct {
	t      *testing.T
	url    string
	port   int
	certs  *serving.SelfSigned
	log    *proctest.Buffer
	audit  *records
	store  *sqlite.Store
	server *server.Server
	// as returns the caller with the given name. It is set only by startWithIssuer.
	as func(name string) *caller
}

type records struct {
	mu   sync.Mutex
	list []audit.Record
}

func (r *records) add(one audit.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = append(r.list, one)
}

func (r *records) all() []audit.Record {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]audit.Record(nil), r.list...)
}

// startCluster returns the test cluster and an administrator's client for it.
func startCluster(t *testing.T) (*clustertest.Cluster, kubernetes.Interface) {
	t.Helper()
	c := clustertest.Start(t)
	client, err := kubernetes.NewForConfig(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	return c, client
}

// start starts a control plane. The given principals are root in addition to those that the cluster authorizes.
func start(t *testing.T, cluster kubernetes.Interface, o auth.AuthenticatorOptions,
	roots ...auth.Principal) *testServer {
	t.Helper()
	return startWithNames(t, []string{"127.0.0.1", "localhost"}, cluster, o, roots...)
}

// startWithNames is like start, with the given names in the serving certificate.
func startWithNames(
	t *testing.T, names []string, cluster kubernetes.Interface, o auth.AuthenticatorOptions,
	roots ...auth.Principal,
) *testServer {
	t.Helper()
	return startWithRecipes(t, nil, names, cluster, o, roots...)
}

// startWithRecipes is like startWithNames, and also runs recipes unless they are nil.
func startWithRecipes(
	t *testing.T, recipes provision.Recipes, names []string, cluster kubernetes.Interface, o auth.AuthenticatorOptions,
	roots ...auth.Principal,
) *testServer {
	t.Helper()
	ctx := t.Context()
	f := &testServer{t: t, log: &proctest.Buffer{}, audit: &records{}}
	log := slog.New(slog.NewTextHandler(f.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	broker := changefeed.New()
	db, err := sqlite.Open(ctx, filepath.Join(dir, "radial.db"), sqlite.Options{Listener: broker.Publish})
	must(err)
	t.Cleanup(func() { _ = db.Close() })
	f.store = db
	key, err := seal.LoadOrCreateKey(filepath.Join(dir, "key"))
	must(err)
	sealer, err := seal.Open(ctx, db, key)
	must(err)
	types := manifest.NewRegistry(manifest.Builtin()...)
	reviews := []auth.Review{auth.NamedRoots(roots)}
	if cluster != nil {
		o.Cluster = cluster
		trust, err := auth.LoadClusterTrust(ctx, cluster, log)
		must(err)
		watchCtx, stop := context.WithCancel(context.Background())
		var running sync.WaitGroup
		running.Go(func() { trust.Run(watchCtx) })
		t.Cleanup(func() { stop(); running.Wait() })
		o.Proxies, o.Authorities = append(o.Proxies, trust.Proxies...), append(o.Authorities, trust.Authorities...)
		review, err := auth.ClusterReview(cluster, 50*time.Millisecond)
		must(err)
		reviews = append(reviews, review)
	}
	o.Log = log
	a, err := auth.NewAuthenticator(o)
	must(err)
	authorizer := auth.NewAuthorizer(auth.Options{
		Authenticator: a, Assignments: auth.NewAssignments(db, broker, nil), Root: auth.AnyReview(reviews...), Store: db,
		Audit: f.audit.add, Canonical: types.Canonical, Log: log,
	})
	s, err := server.New(ctx, server.Options{
		Store: db, Feed: broker, Sealer: sealer, Types: types, Log: log, Auth: authorizer, ExtraRoutes: aggregation.Routes(), Recipes: recipes,
		Deployments: server.DeploymentOptions{Confine: &confine.Policy{Store: db, May: authorizer.May, Cluster: "local"}},
	})
	must(err)
	f.server = s
	f.certs, err = serving.OpenSelfSigned(ctx,
		serving.SelfSignedOptions{Store: serving.DirStore{Dir: filepath.Join(dir, "tls")}, Names: names})
	must(err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	f.port = listener.Addr().(*net.TCPAddr).Port
	f.url = "https://" + listener.Addr().String()
	web := &http.Server{Handler: s, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug)}
	work, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Work(work) })
	running.Go(func() { _ = web.Serve(tls.NewListener(listener, serving.Config(f.certs))) })
	t.Cleanup(func() {
		s.Stop()
		_ = web.Close()
		stop()
		running.Wait()
	})
	return f
}

// caller is an HTTP client with one user's credentials.
type caller struct {
	f      *testServer
	client *http.Client
	header http.Header
}

func (f *testServer) caller(certs ...tls.Certificate) *caller {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(f.certs.Bundle())
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, Certificates: certs}}
	f.t.Cleanup(transport.CloseIdleConnections)
	return &caller{f: f, client: &http.Client{Transport: transport}, header: http.Header{}}
}

func (f *testServer) bearer(token string) *caller {
	c := f.caller()
	c.header.Set("Authorization", "Bearer "+token)
	return c
}

// admin returns the cluster's administrator, who authenticates with a client certificate.
func (f *testServer) admin(config *rest.Config) *caller {
	f.t.Helper()
	cert, key := config.CertData, config.KeyData
	if len(cert) == 0 {
		cert, key = readFile(f.t, config.CertFile), readFile(f.t, config.KeyFile)
	}
	return f.caller(keyPair(f.t, cert, key))
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func keyPair(t *testing.T, cert, key []byte) tls.Certificate {
	t.Helper()
	p, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

type response struct {
	status int
	header http.Header
	body   map[string]any
	raw    string
}

func (a response) message() string {
	e, _ := a.body["error"].(map[string]any)
	m, _ := e["message"].(string)
	return m
}

func (c *caller) send(method, path, body string, header ...string) response {
	c.f.t.Helper()
	if !strings.Contains(path, "?") {
		path += version
	}
	r, err := http.NewRequestWithContext(c.f.t.Context(), method, c.f.url+path, strings.NewReader(body))
	if err != nil {
		c.f.t.Fatal(err)
	}
	r.Header = c.header.Clone()
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := c.client.Do(r)
	if err != nil {
		c.f.t.Fatal(err)
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		c.f.t.Fatal(err)
	}
	a := response{status: resp.StatusCode, header: resp.Header, raw: string(raw)}
	_ = json.Unmarshal(raw, &a.body)
	return a
}

// want sends a request and checks the status, and that the error message contains all parts.
func (c *caller) want(status int, method, path, body string, parts ...string) response {
	c.f.t.Helper()
	a := c.send(method, path, body)
	c.f.check(a, status, method+" "+path, parts...)
	return a
}

func (f *testServer) check(a response, status int, what string, parts ...string) {
	f.t.Helper()
	if a.status != status {
		f.t.Fatalf("%s: got status %d, want %d: %s", what, a.status, status, a.raw)
	}
	for _, p := range parts {
		if !strings.Contains(a.message(), p) {
			f.t.Errorf("%s: the message does not contain %q: %s", what, p, a.message())
		}
	}
}

// assignRole creates a role assignment. more holds further properties as pairs of name and value.
func (c *caller) assignRole(scope, name, principal, role string, more ...string) {
	c.f.t.Helper()
	kind, identity, _ := strings.Cut(principal, ":")
	p := map[string]any{"principal": map[string]string{"kind": kind, "name": identity}, "role": role}
	for i := 0; i < len(more); i += 2 {
		p[more[i]] = more[i+1]
	}
	body, err := json.Marshal(map[string]any{"properties": p})
	if err != nil {
		c.f.t.Fatal(err)
	}
	c.want(200, "PUT", scope+roles+name, string(body))
}

// createAccount creates a ServiceAccount and returns a token for the audiences.
func createAccount(t *testing.T, client kubernetes.Interface, namespace, name string, audiences ...string) string {
	t.Helper()
	_, err := client.CoreV1().ServiceAccounts(namespace).Create(t.Context(),
		&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return createToken(t, client, namespace, name, audiences...)
}

func createToken(t *testing.T, client kubernetes.Interface, namespace, name string, audiences ...string) string {
	t.Helper()
	r, err := client.CoreV1().ServiceAccounts(namespace).CreateToken(t.Context(), name,
		&authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{Audiences: audiences}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return r.Status.Token
}
