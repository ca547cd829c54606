//go:build integration

package member

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/platform/serving"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

const apiVersion = "2023-10-01-preview"

// fixture is a control plane with authentication. Namespaces of one cluster act as the members.
type fixture struct {
	*testing.T
	cluster *clustertest.Cluster
	kube    kubernetes.Interface
	store   store.Store
	web     *httptest.Server
	root    *client.Client
	log     proctest.Buffer
	// serving has the server's certificate, and published has the CA that it announces.
	serving, published atomic.Pointer[serving.SelfSigned]
	// skew moves the clock of the handlers, and dropResponse loses the next response.
	skew         atomic.Int64
	dropResponse atomic.Bool
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func start(t *testing.T) *fixture {
	t.Parallel()
	f, ctx, dir, feed := &fixture{T: t, cluster: clustertest.Start(t)}, t.Context(), t.TempDir(), changefeed.New()
	f.kube = kubernetes.NewForConfigOrDie(f.cluster.Config)
	f.store = must(sqlite.Open(ctx, filepath.Join(dir, "db"), sqlite.Options{Listener: feed.Publish}))
	t.Cleanup(func() { _ = f.store.Close() })
	f.serving.Store(f.publishCA())
	types, trust := manifest.NewRegistry(manifest.Builtin()...), must(auth.LoadClusterTrust(ctx, f.kube, f.logger()))
	s := must(server.New(ctx, server.Options{
		Store: f.store, Feed: feed, Types: types, Log: f.logger(), CABundle: func() []byte { return f.published.Load().Bundle() },
		Sealer: must(seal.Open(ctx, f.store, must(seal.LoadOrCreateKey(filepath.Join(dir, "key"))))),
		Now:    func() time.Time { return time.Now().Add(time.Duration(f.skew.Load())) },
		Auth: auth.NewAuthorizer(auth.Options{
			Authenticator: must(auth.NewAuthenticator(auth.AuthenticatorOptions{Authorities: trust.Authorities})),
			Assignments:   auth.NewAssignments(f.store, feed, nil), Root: must(auth.ClusterReview(f.kube, 0)),
			Store: f.store, Canonical: types.Canonical, Audit: func(r audit.Record) { f.logger().Info("audit", "record", r) },
		}),
	}))
	f.web = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f.dropResponse.Swap(false) {
			s.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		s.ServeHTTP(w, r)
	}))
	f.web.EnableHTTP2 = true
	f.web.TLS = &tls.Config{
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return serving.Config(f.serving.Load()), nil },
	}
	f.web.StartTLS()
	t.Cleanup(f.web.Close)
	admin := rest.CopyConfig(f.cluster.Config)
	admin.CAFile, admin.CAData = "", f.serving.Load().Bundle()
	f.root = client.New(f.web.URL, client.Options{Transport: must(rest.TransportFor(admin))})
	return f
}

func (f *fixture) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(&f.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

func (f *fixture) publishCA() *serving.SelfSigned {
	o := serving.SelfSignedOptions{Store: serving.DirStore{Dir: f.TempDir()}, Names: []string{"127.0.0.1"}}
	f.published.Store(must(serving.OpenSelfSigned(f.Context(), o)))
	return f.published.Load()
}

// want checks that err contains text, or that it is nil if text is empty.
func (f *fixture) want(err error, text string) {
	f.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		f.Fatalf("error = %v, want %q", err, text)
	}
}

func errOf[T any](_ T, err error) error { return err }

func (f *fixture) register(name string) arm.Cluster {
	return must(f.root.RegisterCluster(f.Context(), name, true))
}

// install returns the connection of a new controller that has not joined yet.
func (f *fixture) install(m arm.Cluster) *Connection {
	c := NewConnection(Options{
		Kube: f.kube, Namespace: f.cluster.Namespace(f, "member"), Cluster: m.Name, Server: f.web.URL, JoinSecret: "join", Log: f.logger(),
	})
	close(c.attempted)
	f.setJoinToken(c, m)
	return c
}

func (f *fixture) setJoinToken(c *Connection, m arm.Cluster) {
	secret := corev1apply.Secret("join", c.o.Namespace).WithStringData(map[string]string{"token": m.JoinToken, "ca.crt": m.CABundle})
	must(f.kube.CoreV1().Secrets(c.o.Namespace).Apply(f.Context(), secret, metav1.ApplyOptions{FieldManager: "test"}))
}

func (f *fixture) join(m arm.Cluster) (*Connection, *client.Client) {
	c := f.install(m)
	f.want(c.sync(f.Context()), "")
	return c, client.New(f.web.URL, client.Options{Transport: c})
}

func (f *fixture) stored(c *Connection) credential {
	stored, _, err := c.load(f.Context())
	f.want(err, "")
	return stored
}

func (f *fixture) wantState(name, want string) {
	f.Helper()
	if got := must(f.root.Cluster(f.Context(), name)).State; got != want {
		f.Errorf("state = %s, want %s", got, want)
	}
}

// allow writes an environment with the given allowedNamespaces.
func (f *fixture) allow(entry string) core.ID {
	id := core.GroupID("g").Resource("Applications.Core/environments", "e")
	must(f.root.Put(f.Context(), id.Scope(), apiVersion, arm.Resource{}))
	must(f.root.Put(f.Context(), id, apiVersion, arm.Resource{Properties: map[string]any{
		"compute": map[string]any{"kind": "kubernetes", "namespace": "default"}, "allowedNamespaces": []string{entry},
	}}))
	return id
}

func TestJoinTokenHasNoRoleExpiresAndWorksOnce(t *testing.T) {
	f, ctx := start(t), t.Context()
	f.want(errOf(f.root.RegisterCluster(ctx, "local", false)), "reserved")
	f.want(errOf(f.root.RegisterCluster(ctx, "East.1", false)), "invalid cluster name")
	f.skew.Store(int64(-25 * time.Hour))
	c := f.install(f.register("east"))
	f.skew.Store(0)
	f.wantState("east", "Expired")
	f.want(c.sync(ctx), `cluster "east" is unknown, expired`)

	m := f.register("east")
	f.setJoinToken(c, m)
	f.wantState("east", "Pending")
	joining := client.New(f.web.URL, client.Options{Transport: c.authenticated(m.JoinToken)})
	f.want(errOf(joining.List(ctx, "/planes", apiVersion)), "has no role")
	f.want(errOf(c.heartbeat(ctx, m.JoinToken, "")), "can only be exchanged")
	f.dropResponse.Store(true)
	f.want(c.sync(ctx), "cannot reach")
	f.want(NewConnection(c.o).sync(ctx), "")
	f.wantState("east", "Connected")
	f.want(f.install(m).sync(ctx), "--replace")
	f.want(errOf(f.root.RegisterCluster(ctx, "east", false)), "already joined")

	row, _, err := f.store.Get(ctx, auth.ClusterID("east"))
	f.want(err, "")
	if text := f.log.String() + string(row.Properties); strings.Contains(text, m.JoinToken) || strings.Contains(text, f.stored(c).secret) {
		t.Errorf("a secret is in the store or the logs:\n%s", text)
	}
}

func TestCredentialActsForItsClusterUntilItIsRemoved(t *testing.T) {
	f, ctx := start(t), t.Context()
	_, east := f.join(f.register("east"))
	_, west := f.join(f.register("west"))
	environment := f.allow("east/shop")
	asShop := client.WithNamespace(ctx, core.Namespace{Cluster: "east", Name: "shop"})
	read := func(ctx context.Context, c *client.Client) error {
		_, _, err := c.Get(ctx, environment, apiVersion)
		return err
	}
	f.want(read(asShop, east), "")
	f.want(read(asShop, west), "is for cluster west")
	f.want(errOf(west.Clusters(ctx)), "has no role")
	for _, other := range []*client.Client{west, f.root} {
		f.want(errOf(other.ClusterNamespaces(ctx, "east", false)), "only for that cluster")
		f.want(errOf(other.ClusterHeartbeat(ctx, "east", arm.ClusterHeartbeat{})), "only for that cluster")
	}
	watching, stop := context.WithTimeout(ctx, wait.Timeout)
	defer stop()
	err := east.Watch(watching, func(c arm.Change) {
		if !c.Reset {
			t.Fatalf("a removed cluster received %+v", c)
		}
		f.want(f.root.RemoveCluster(ctx, "east", false), "")
		f.allow("east/bank")
	}, client.WatchOptions{OnDisconnect: func(error) { stop() }})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the stream did not end: %v", err)
	}
	f.want(read(ctx, east), "revoked")
}

func TestControllerRenewsItsCredentialAndTrustedCA(t *testing.T) {
	f, ctx := start(t), t.Context()
	c, _ := f.join(f.register("east"))
	old := client.New(f.web.URL, client.Options{Transport: c.authenticated(f.stored(c).secret)})
	f.skew.Store(int64(31 * 24 * time.Hour))
	f.wantState("east", "Disconnected")
	f.want(c.sync(ctx), "")
	f.want(errOf(old.List(ctx, "/planes", apiVersion)), "") // Requests in flight still succeed.
	next := f.publishCA()
	f.want(c.sync(ctx), "")
	f.want(errOf(old.List(ctx, "/planes", apiVersion)), "revoked")
	f.serving.Store(next)
	f.want(c.sync(ctx), "")
	f.want(NewConnection(c.o).sync(ctx), "")
}

func TestCopyOfAClusterIsLockedOutUntilItReplacesTheOriginal(t *testing.T) {
	f, ctx := start(t), t.Context()
	m := f.register("east")
	original, _ := f.join(m)
	restored, clone := f.install(m), f.install(m)
	restored.fingerprint = "another"
	f.want(errors.Join(restored.save(ctx, f.stored(original)), clone.save(ctx, f.stored(original))), "")
	f.want(restored.sync(ctx), `another cluster has already joined as "east"`)

	f.want(clone.sync(ctx), "") // With the same fingerprint, it looks like a new leader.
	f.want(original.sync(ctx), "")
	f.want(clone.sync(ctx), "renewed by a copy")
	f.want(original.sync(ctx), "")

	f.setJoinToken(restored, f.register("east"))
	f.want(restored.sync(ctx), "")
	f.want(original.sync(ctx), "revoked")
}

func TestCallsReachOnlyNamespacesThatEnvironmentsName(t *testing.T) {
	f, ctx := start(t), t.Context()
	var role rbacv1.ClusterRole
	f.want(yaml.Unmarshal([]byte(strings.Split(string(must(os.ReadFile("../../../installation/member/calls.yaml"))), "---")[1]), &role), "")
	if _, err := f.kube.RbacV1().ClusterRoles().Create(ctx, &role, metav1.CreateOptions{}); !apierrors.IsAlreadyExists(err) {
		f.want(err, "")
	}
	c, api := f.join(f.register("east"))
	b, config, shop := &Binder{Options: c.o, API: api}, rest.CopyConfig(f.cluster.Config), f.cluster.Namespace(t, "shop")
	config.Impersonate.UserName = "system:serviceaccount:" + b.Namespace + ":" + CallsAccount
	config.Wrap(b.Wrap)
	calls := kubernetes.NewForConfigOrDie(config).CoreV1()
	write := func(namespace, allowed string) error {
		f.allow(allowed)
		o := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "c"}}
		return errOf(calls.ConfigMaps(namespace).Create(ctx, o, metav1.CreateOptions{}))
	}
	f.want(write(shop, "west/"+shop), "--allow-namespace east/"+shop)
	f.want(write(b.Namespace, "east/"+b.Namespace), "belongs to the platform")
	f.want(write("missing", "east/missing"), "not found")
	f.want(write(shop, "east/"+shop), "")

	bindingAfterPruning := func() error {
		f.want(b.prune(ctx, must(api.ClusterNamespaces(ctx, "east", false))), "")
		return errOf(f.kube.RbacV1().RoleBindings(shop).Get(ctx, CallsAccount, metav1.GetOptions{}))
	}
	f.want(bindingAfterPruning(), "")
	id := f.allow("east/other").Scope().Resource(stack.Type, "s")
	status := `{"resources":[{"output":"` + core.KubernetesID("east", shop, "", "ConfigMap", "c").String() + `"}]}`
	must(f.store.Accept(ctx, store.Write{Resource: core.Resource{ID: id, Properties: []byte("{}"), Status: []byte(status)}}))
	f.want(bindingAfterPruning(), "")
	f.want(f.root.RemoveCluster(ctx, "east", false), id.String())
	must(f.store.AcceptDelete(ctx, store.Delete{ID: id, Expect: "*"}))
	f.want(bindingAfterPruning(), "not found")
}

func TestForcedRemovalRevokesTheCredentialAndFreesTheName(t *testing.T) {
	f, ctx := start(t), t.Context()
	connection := f.install(f.register("east"))
	f.want(connection.sync(ctx), "")
	status := `{"resources":[{"output":"` + core.KubernetesID("east", "shop", "", "ConfigMap", "c").String() + `"}]}`
	id := f.allow("east/shop").Scope().Resource(stack.Type, "s")
	must(f.store.Accept(ctx, store.Write{Resource: core.Resource{ID: id, Properties: []byte("{}"), Status: []byte(status)}}))

	f.want(f.root.RemoveCluster(ctx, "west", true), "not registered")
	f.want(f.root.RemoveCluster(ctx, "east", true), "")
	f.want(connection.sync(ctx), "revoked")
	f.want(errOf(f.root.Cluster(ctx, "east")), "not registered")
	if listed := must(f.root.Clusters(ctx)); len(listed) > 0 {
		t.Errorf("the list still has %v", listed)
	}
	f.want(f.install(must(f.root.RegisterCluster(ctx, "east", false))).sync(ctx), "")
}
