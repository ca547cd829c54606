//go:build integration

package project_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/services/project"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tier"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestMain(m *testing.M) {
	ctrllog.SetLogger(logr.Discard())
	tier.Parallel(4)
	clustertest.Main(m)
}

// settings returns the settings of an installation that uses the cloud for everything except project secrets.
func settings() cloud.Settings {
	return cloud.Settings{Provider: "gcp", Account: "acme-production", Location: "Europe-West2", KMSKey: "ring/key",
		AcknowledgementBound: time.Minute, RotationGrace: time.Hour,
		ObjectStorage: true, Backups: true, NamePrefix: "acme"}
}

// users lists the test users. Each has a ServiceAccount token issued by the cluster.
var users = []string{"root", "ann", "bob", "mallory"}

// harness is an authenticating control plane that accesses the cluster with the shipped RBAC permissions.
type harness struct {
	*ankkatest.Env
	t      *testing.T
	url    string
	tokens map[string]string
	audit  *auditLog
	store  *sqlite.Store
	dir    string
}

type auditLog struct {
	mu   sync.Mutex
	list []audit.Record
}

func (r *auditLog) add(item audit.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = append(r.list, item)
}

func (r *auditLog) all() []audit.Record {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]audit.Record(nil), r.list...)
}

// testLogWriter forwards the server's log to the test log.
type testLogWriter struct {
	mu    sync.Mutex
	t     *testing.T
	ended bool
}

func (l *testLogWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.ended {
		l.t.Log(strings.TrimSpace(string(p)))
	}
	return len(p), nil
}

func (l *testLogWriter) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
}

var lastID atomic.Int64

// unique returns an ID that is unique among the package's tests.
func unique(prefix string) string { return fmt.Sprintf("%s-%d", prefix, lastID.Add(1)) }

func start(t *testing.T, set cloud.Settings) *harness {
	t.Helper()
	return startWithProxy(t, set, nil)
}

// startWithProxy is like start, but connects to the cluster through proxy if it is not nil.
func startWithProxy(t *testing.T, set cloud.Settings, proxy *outageProxy) *harness {
	t.Helper()
	w := ankkatest.Start(t)
	config := w.ConfigFor(t, ankkatest.ControlPlane)
	if proxy != nil {
		config = proxy.start(t, config)
	}
	h := &harness{Env: w, t: t, tokens: map[string]string{}, audit: &auditLog{}}
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cluster, err := kubernetes.NewForConfig(w.Config)
	must(err)
	namespace := unique("people")
	must(w.Admin.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}))
	for _, name := range users {
		must(w.Admin.Create(ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace}}))
		r, err := cluster.CoreV1().ServiceAccounts(namespace).CreateToken(ctx, name,
			&authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{Audiences: []string{auth.DefaultAudience}}},
			metav1.CreateOptions{})
		must(err)
		h.tokens[name] = r.Status.Token
	}
	h.tokens["namespace"] = namespace

	dir := t.TempDir()
	h.dir = dir
	broker := changefeed.New()
	h.store, err = sqlite.Open(ctx, filepath.Join(dir, "radial.db"), sqlite.Options{Listener: broker.Publish})
	must(err)
	t.Cleanup(func() { _ = h.store.Close() })
	kek, err := seal.LoadOrCreateKey(filepath.Join(dir, "key"))
	must(err)
	sealer, err := seal.Open(ctx, h.store, kek)
	must(err)
	types := manifest.NewRegistry(manifest.Builtin()...)
	// Stop logging before the test completes, after which t.Log would panic.
	log := &testLogWriter{t: t}
	t.Cleanup(log.end)
	a, err := auth.NewAuthenticator(auth.AuthenticatorOptions{Cluster: cluster})
	must(err)
	root := auth.Principal{Kind: auth.KindServiceAccount, Name: namespace + "/root"}
	authorizer := auth.NewAuthorizer(auth.Options{
		Authenticator: a, Assignments: auth.NewAssignments(h.store, broker, nil), Root: auth.NamedRoots([]auth.Principal{root}), Store: h.store,
		Audit: h.audit.add, Canonical: types.Canonical,
	})
	s, err := server.New(ctx, server.Options{Log: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelInfo})),
		Store: h.store, Feed: broker, Sealer: sealer, Types: types,
		Auth: authorizer, Installation: &project.Installation{Settings: set, Config: config, Cluster: "local"}})
	must(err)
	web := httptest.NewServer(s)
	h.url = web.URL
	work, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Work(work) })
	t.Cleanup(func() {
		s.Stop()
		web.Close()
		stop()
		running.Wait()
	})
	return h
}

// principal returns the principal of a test user.
func (h *harness) principal(user string) string {
	return "serviceAccount:" + h.tokens["namespace"] + "/" + user
}

type response struct {
	status int
	header http.Header
	raw    string
	body   map[string]any
}

// send sends a request as a test user, or without a token if user is empty.
func (h *harness) send(user, method, path, body string, header ...string) response {
	h.t.Helper()
	r, err := http.NewRequestWithContext(h.t.Context(), method, h.url+path, strings.NewReader(body))
	if err != nil {
		h.t.Fatal(err)
	}
	if user != "" {
		r.Header.Set("Authorization", "Bearer "+h.tokens[user])
	}
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	return h.do(r)
}

func (h *harness) do(r *http.Request) response {
	h.t.Helper()
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		h.t.Fatal(err)
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		h.t.Fatal(err)
	}
	a := response{status: resp.StatusCode, header: resp.Header, raw: string(raw)}
	d := json.NewDecoder(bytes.NewReader(raw))
	_ = d.Decode(&a.body)
	return a
}

// want sends a request and checks that the response has the given status and contains all parts.
func (h *harness) want(status int, user, method, path, body string, parts ...string) response {
	h.t.Helper()
	a := h.send(user, method, path, body)
	if a.status != status {
		h.t.Fatalf("%s: %s %s: %d, want %d: %s", user, method, path, a.status, status, a.raw)
	}
	for _, p := range parts {
		if !strings.Contains(a.raw, p) {
			h.t.Errorf("%s %s: the response does not contain %q: %s", method, path, p, a.raw)
		}
	}
	if status >= 400 && (a.body["status"] != float64(status) || a.body["error"] == "" || a.body["error"] == nil) &&
		!strings.HasPrefix(path, "/planes") {
		h.t.Errorf("%s %s: response = %s, want a flat error", method, path, a.raw)
	}
	return a
}

// createProject creates an organization with ann as owner and bob as member, and a project in it.
func (h *harness) createProject() (organization, project string) {
	h.t.Helper()
	organization, project = unique("acme"), unique("shop")
	h.want(201, "root", "POST", "/organizations/"+organization, `{"displayName":"Acme","owner":"`+h.principal("ann")+`"}`)
	h.want(201, "ann", "POST", "/organizations/"+organization+"/members", `{"principal":"`+h.principal("bob")+`"}`)
	h.want(201, "bob", "POST", "/projects/"+project, `{"organization":"`+organization+`","displayName":"Shop","backups":true}`)
	return organization, project
}

// service reads an AnkkaService from the cluster.
func (h *harness) service(project, name string) *v1alpha1.AnkkaService {
	h.t.Helper()
	var a v1alpha1.AnkkaService
	if err := h.Admin.Get(h.t.Context(), client.ObjectKey{Namespace: v1alpha1.Namespace(project), Name: name}, &a); err != nil {
		h.t.Fatal(err)
	}
	return &a
}

// await long-polls a service until ready returns true.
func (h *harness) await(project, name string, ready func(body map[string]any) bool) map[string]any {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), wait.Timeout)
	defer cancel()
	etag, last := "", map[string]any(nil)
	for {
		a := func() response {
			r, err := http.NewRequestWithContext(ctx, "GET", h.url+"/services/"+project+"/"+name, nil)
			if err != nil {
				h.t.Fatal(err)
			}
			r.Header.Set("Authorization", "Bearer "+h.tokens["bob"])
			if etag != "" {
				r.Header.Set("If-None-Match", etag)
				r.Header.Set("Prefer", "wait=20")
			}
			return h.do(r)
		}()
		switch a.status {
		case 200:
			etag, last = a.header.Get("ETag"), a.body
			if ready(a.body) {
				return a.body
			}
		case 304:
		default:
			h.t.Fatalf("status = %d, want 200 or 304: %s", a.status, a.raw)
		}
		if ctx.Err() != nil {
			h.t.Fatalf("timed out waiting for the service; last response: %v", last)
		}
	}
}

// report writes a status with the operator's credentials.
func (h *harness) report(a *v1alpha1.AnkkaService, st v1alpha1.AnkkaServiceStatus) {
	h.t.Helper()
	operator := ankkatest.Connect(h.t, h.ConfigFor(h.t, ankkatest.Operator))
	st.Generation, st.ObservedGeneration = a.Spec.Generation, a.Generation
	a.Status = st
	if err := operator.Status().Update(h.t.Context(), a); err != nil {
		h.t.Fatal(err)
	}
}

// remove deletes a service and waits until it is gone. This can be slow for the first object of a newly
// installed kind.
func (h *harness) remove(project, name string) {
	h.t.Helper()
	route := "/services/" + project + "/" + name
	a := h.send("bob", "DELETE", route, "")
	if a.status == 204 {
		return
	}
	if a.status != 202 {
		h.t.Fatalf("DELETE %s: status = %d, want 202 or 204: %s", route, a.status, a.raw)
	}
	wait.For(h.t, route+" is deleted", func() error {
		a := h.send("bob", "GET", route, "")
		if a.status == 200 {
			a = h.send("bob", "GET", route, "", "If-None-Match", a.header.Get("ETag"), "Prefer", "wait=20")
		}
		return wait.Unless(a.status == 404, "%d %s", a.status, a.raw)
	})
}
