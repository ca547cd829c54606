//go:build integration

package project_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/services/operator"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// startOperatorAndProvider runs the real operator and provider against a simulated cloud account, each with its
// own ServiceAccount.
func (h *harness) startOperatorAndProvider() *scripted.Account {
	h.t.Helper()
	set := settings()
	account, err := scripted.NewAccount("")
	if err != nil {
		h.t.Fatal(err)
	}
	scheme := runtime.NewScheme()
	if err := operator.AddToScheme(scheme); err != nil {
		h.t.Fatal(err)
	}
	mgr, err := ctrl.NewManager(h.ConfigFor(h.t, ankkatest.Operator),
		ctrl.Options{Scheme: scheme, Logger: logr.Discard(), Cache: operator.CacheOptions(),
			Metrics: metricsserver.Options{BindAddress: "0"}})
	if err != nil {
		h.t.Fatal(err)
	}
	if err := operator.Setup(mgr, operator.Options{Settings: set}); err != nil {
		h.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := mgr.Start(ctx); err != nil {
			h.t.Errorf("the operator failed: %v", err)
		}
	})
	running.Go(func() {
		err := provider.Run(ctx, provider.Options{Cloud: scripted.Cloud{Account: account}, Config: h.ConfigFor(h.t, ankkatest.Provider),
			Settings: provider.Settings{
				Provider: set.Provider, Account: set.Account, Location: set.Location, KMSKey: set.KMSKey, RotationGrace: time.Hour,
				Installation: "test",
			}})
		if err != nil && ctx.Err() == nil {
			h.t.Errorf("the provider failed: %v", err)
		}
	})
	h.t.Cleanup(func() { stop(); running.Wait() })
	return account
}

// Applying a descriptor provisions a bucket and a credential, which the control plane reports without seeing
// the key. A credential generation that is increased in the cluster survives later control plane writes.
func TestServiceGetsBucketAndCredentialEndToEnd(t *testing.T) {
	h := start(t, settings())
	account := h.startOperatorAndProvider()
	_, name := h.createProject()
	route := "/services/" + name + "/reports"
	h.want(201, "bob", "PUT", route,
		`{"name":"reports","service":{"image":"registry.example/reports:1","provisionObjectStorage":true,
			"env":[{"name":"LOG","value":"info"}]}}`)
	got := h.await(name, "reports", func(b map[string]any) bool {
		return core.StringAt(b, "status", "objectStorage", "phase") == "Provisioned"
	})
	bucket, err := v1alpha1.BucketName("acme", name, "reports")
	if err != nil {
		t.Fatal(err)
	}
	if core.StringAt(got, "status", "objectStorage", "bucket") != bucket ||
		core.StringAt(got, "status", "storageCredential", "secretName") != "reports-cloud-storage" {
		t.Errorf("service = %v, want bucket %s and its Secret", got, bucket)
	}
	graph := h.want(200, "bob", "GET", "/projects/"+name+"/graph", "", "/buckets/reports", "/credentials/reports",
		"CloudResource/reports-storage-credential")

	if err := h.Admin.Patch(t.Context(), h.service(name, "reports"),
		client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"storageCredentialGeneration":2}}`))); err != nil {
		t.Fatal(err)
	}
	generation := func(b map[string]any) float64 {
		st, _ := b["status"].(map[string]any)
		c, _ := st["storageCredential"].(map[string]any)
		n, _ := c["generation"].(float64)
		return n
	}
	h.await(name, "reports", func(b map[string]any) bool { return generation(b) == 2 })
	h.want(200, "bob", "PUT", route, `{"name":"reports","service":{"image":"registry.example/reports:2","provisionObjectStorage":true}}`)
	got = h.await(name, "reports", func(b map[string]any) bool {
		st, _ := b["status"].(map[string]any)
		return st["generation"] == float64(2)
	})
	if generation(got) != 2 || h.service(name, "reports").Spec.CredentialGeneration() != 2 {
		t.Errorf("service = %v, want credential generation 2 in status and spec", got)
	}

	// The key appears only in the Secret.
	var secret corev1.Secret
	if err := h.Admin.Get(t.Context(),
		client.ObjectKey{Namespace: v1alpha1.Namespace(name), Name: "reports-cloud-storage"}, &secret); err != nil {
		t.Fatal(err)
	}
	key := string(secret.Data[v1alpha1.EntrySecretKey])
	if key == "" || !account.Reaches(string(secret.Data[v1alpha1.EntryAccessKey]), key, bucket) {
		t.Fatal("the Secret has no valid credential for the bucket")
	}
	for _, a := range []response{
		graph, h.want(200, "ann", "GET", route, ""), h.want(200, "ann", "GET", route+"/history", ""),
		h.want(200, "root", "GET", armService(name, "reports"), ""),
	} {
		if strings.Contains(a.raw, key) {
			t.Errorf("a response contains the secret key: %s", a.raw)
		}
	}

	// The bucket outlives the service, and a new service with the same name recovers it.
	h.remove(name, "reports")
	if !account.Holds(bucket) {
		t.Error("the bucket was deleted with the service")
	}
	h.want(201, "bob", "PUT", route, `{"name":"reports","service":{"image":"registry.example/reports:1","provisionObjectStorage":true}}`)
	got = h.await(name, "reports", func(b map[string]any) bool {
		return core.StringAt(b, "status", "objectStorage", "phase") == "Recovered"
	})
	if core.StringAt(got, "status", "objectStorage", "bucket") != bucket {
		t.Errorf("service = %v, want bucket %s", got, bucket)
	}
}

func TestWritesAndStatusSyncResumeAfterClusterOutage(t *testing.T) {
	proxy := &outageProxy{}
	h := startWithProxy(t, settings(), proxy)
	_, name := h.createProject()
	route := "/services/" + name + "/reports"
	h.want(201, "bob", "PUT", route, `{"name":"reports","service":{"image":"x:1"}}`)
	h.await(name, "reports", func(b map[string]any) bool { return b["state"] == "Succeeded" })

	proxy.setDown(true)
	h.report(h.service(name, "reports"),
		v1alpha1.AnkkaServiceStatus{Lifecycle: v1alpha1.LifecycleReady, ReadyInstances: 1, DesiredInstances: 1})
	done := make(chan response, 1)
	go func() { done <- h.send("bob", "PUT", route, `{"name":"reports","service":{"image":"x:2"}}`) }()
	proxy.awaitDroppedRequest(t)
	proxy.setDown(false)
	if a := <-done; a.status != 200 || a.body["state"] != "Succeeded" {
		t.Errorf("got %d %s, want 200 with state Succeeded", a.status, a.raw)
	}
	if h.service(name, "reports").Spec.Image != "x:2" {
		t.Error("the change did not reach the cluster")
	}
	h.await(name, "reports", func(b map[string]any) bool { return core.StringAt(b, "status", "lifecycle") == "Ready" })
}

// outageProxy is a proxy for the API server that can simulate an outage.
type outageProxy struct {
	down atomic.Bool
	hits atomic.Int64
}

func (o *outageProxy) setDown(down bool) { o.down.Store(down) }

// awaitDroppedRequest waits until the proxy has dropped a request.
func (o *outageProxy) awaitDroppedRequest(t *testing.T) {
	t.Helper()
	wait.Until(t, "a request to the cluster", func() bool { return o.hits.Load() > 0 })
}

// start starts the proxy for c and returns a configuration that connects through it.
func (o *outageProxy) start(t *testing.T, c *rest.Config) *rest.Config {
	t.Helper()
	transport, err := rest.TransportFor(c)
	if err != nil {
		t.Fatal(err)
	}
	target, err := url.Parse(c.Host)
	if err != nil {
		t.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{Transport: transport, FlushInterval: -1, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if o.down.Load() {
			o.hits.Add(1)
			panic(http.ErrAbortHandler)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	t.Cleanup(server.CloseClientConnections)
	return &rest.Config{Host: server.URL, QPS: -1}
}
