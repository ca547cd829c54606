package deployment_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/templatelink"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestMain(m *testing.M) { clustertest.Engine.Main(m) }

const (
	ucp         = "?api-version=2023-10-01-preview"
	version     = "?api-version=2025-04-01"
	group       = "/planes/radius/local/resourceGroups/default"
	deployments = group + "/providers/Microsoft.Resources/deployments"
)

// plane is the control plane of one test. It uses a real cluster, and only its recipes are fake.
type plane struct {
	*testing.T
	url       string
	dir       string
	namespace string
	client    clientset.Interface
	log       *proctest.Buffer
	db        *sqlite.Store
	feed      *changefeed.Broker
	recipes   *fakeRecipes
	// unanswered counts the writes in flight. An operation starts before its request is answered, and a kill must not cut that.
	unanswered atomic.Int32
	// engine, if set, replaces the fake recipes.
	engine provision.Recipes
	stop   func()
	// resolver finds the targets of extensions.
	resolver extension.Resolver
	authz    func(ctx context.Context, who auth.Identity, act auth.Act) error
	// workers limits concurrent operations. Zero selects the default.
	workers int
	// workless indicates that other processes run operations.
	workless bool
	// args and env are passed to a server started by launch. authOptions, if set, enables authentication, and
	// token is sent with each request.
	args, env   []string
	authOptions func(db *sqlite.Store, broker *changefeed.Broker) auth.Options
	token       string
	// confine, if set together with authOptions, limits what callers do in the cluster.
	confine *confine.Policy
	// limits bound the previews of recipes in a what-if.
	limits preview.Limits
	// wrap, if set, wraps the real recipes of a world.
	wrap func(*recipe.Engine) provision.Recipes
}

// fakeRecipes creates nothing and returns fixed values, unless a test sets execute.
type fakeRecipes struct {
	servertest.NoDrivers
	mu      sync.Mutex
	ran     []string
	execute func(ctx context.Context, r recipe.Request) (recipe.Result, error)
	// onDelete, if set, supplies the result of Delete.
	onDelete func(r recipe.Request) error
}

func (s *fakeRecipes) Execute(ctx context.Context, r recipe.Request) (recipe.Result, error) {
	s.mu.Lock()
	s.ran = append(s.ran, r.Resource.ID.Name())
	do := s.execute
	s.mu.Unlock()
	if do != nil {
		return do(ctx, r)
	}
	return recipe.Result{
		Values:  map[string]any{"host": r.Resource.ID.Name() + ".example"},
		Secrets: map[string]any{"password": "made-for-" + r.Resource.ID.Name()},
	}, nil
}

func (s *fakeRecipes) Delete(_ context.Context, r recipe.Request) error {
	s.mu.Lock()
	undo := s.onDelete
	s.mu.Unlock()
	if undo != nil {
		return undo(r)
	}
	return nil
}

// newPlane starts a control plane with a default group and environment.
func newPlane(t *testing.T, change ...func(*plane)) *plane {
	t.Helper()
	cluster := clustertest.Start(t)
	client, err := clientset.NewForConfig(cluster.Config)
	if err != nil {
		t.Fatal(err)
	}
	p := &plane{
		T: t, dir: t.TempDir(), client: client, log: &proctest.Buffer{}, recipes: &fakeRecipes{}, namespace: cluster.Namespace(t, "deploy"),
	}
	p.resolver = scope.NewResolver(map[string]scope.Connect{
		"local": func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New("local", cluster.Config, kubernetes.Options{})
		},
	})
	for _, c := range change {
		c(p)
	}
	p.start()
	t.Cleanup(func() { p.stop() })
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", group+"/providers/Applications.Core/environments/default"+ucp,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"`+p.namespace+`"}}}`)
	return p
}

func (p *plane) start() {
	p.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	fail := func(err error) {
		cancel()
		p.Fatal(err)
	}
	broker := changefeed.New()
	db, err := sqlite.Open(ctx, filepath.Join(p.dir, "radial.db"), sqlite.Options{Listener: broker.Publish})
	if err != nil {
		fail(err)
	}
	p.db, p.feed = db, broker
	kek, err := seal.LoadOrCreateKey(filepath.Join(p.dir, "key"))
	if err != nil {
		fail(err)
	}
	sealer, err := seal.Open(ctx, db, kek)
	if err != nil {
		fail(err)
	}
	types := manifest.NewRegistry(manifest.Builtin()...)
	var authorizer *auth.Authorizer
	if p.authOptions != nil {
		o := p.authOptions(db, broker)
		o.Canonical = types.Canonical
		authorizer = auth.NewAuthorizer(o)
		p.authz = authorizer.Allow
	}
	if p.confine != nil {
		p.confine.Store, p.confine.May = db, authorizer.May
	}
	var recipes provision.Recipes = p.recipes
	if p.engine != nil {
		recipes = p.engine
	}
	s, err := server.New(ctx, server.Options{
		Store: db, Feed: broker, Sealer: sealer, Recipes: recipes, Workers: p.workers, NoWorkers: p.workless,
		Loopback: p.authOptions == nil, Log: slog.New(slog.NewTextHandler(p.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Types: types, Auth: authorizer,
		Deployments: server.DeploymentOptions{
			Resolver: p.resolver, Base: extension.Scope{Cluster: "local"}, Confine: p.confine, WhatIf: p.limits,
			Link: templatelink.New(templatelink.Options{Developer: true, Fetcher: oci.New(oci.Options{AllowFiles: true})}),
		},
	})
	if err != nil {
		fail(err)
	}
	web := httptest.NewServer(s)
	p.url = web.URL
	var done sync.WaitGroup
	done.Go(func() { s.Work(ctx) })
	var once sync.Once
	p.stop = func() {
		once.Do(func() {
			s.Stop()
			web.Close()
			cancel()
			done.Wait()
			_ = db.Close()
		})
	}
}

type response struct {
	status int
	header http.Header
	raw    string
	body   map[string]any
}

func (p *plane) send(method, path, body string, header ...string) response {
	p.Helper()
	if method != http.MethodGet {
		p.unanswered.Add(1)
		defer p.unanswered.Add(-1)
	}
	target := path
	if strings.HasPrefix(path, "/") {
		target = p.url + path
	}
	r, err := http.NewRequestWithContext(p.Context(), method, target, strings.NewReader(body))
	if err != nil {
		p.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	if p.token != "" {
		r.Header.Set("Authorization", "Bearer "+p.token)
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		p.Fatalf("%s %s: %v", method, path, err)
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		p.Fatal(err)
	}
	a := response{status: resp.StatusCode, header: resp.Header, raw: string(raw)}
	_ = json.Unmarshal(raw, &a.body)
	return a
}

func (p *plane) must(status int, method, path, body string, header ...string) response {
	p.Helper()
	a := p.send(method, path, body, header...)
	if a.status != status {
		p.Fatalf("%s %s: status %d, want %d: %s", method, path, a.status, status, a.raw)
	}
	return a
}

// begin submits a deployment and returns the URL of its operation.
func (p *plane) begin(name, body string) string {
	p.Helper()
	a := p.send("PUT", deployments+"/"+name+version, body)
	if a.status != 201 && a.status != 200 {
		p.Fatalf("PUT %s: status %d: %s", name, a.status, a.raw)
	}
	link := a.header.Get("Azure-AsyncOperation")
	if link == "" {
		p.Fatalf("PUT %s: no Azure-AsyncOperation", name)
	}
	return link
}

// await waits for an operation and returns its last status.
func (p *plane) await(link string) response {
	p.Helper()
	for range 12 {
		a := p.must(200, "GET", link, "", "Prefer", "wait=10")
		if core.State(asString(a.body["status"])).Terminal() {
			return a
		}
	}
	p.Fatalf("the operation did not finish: %s", link)
	return response{}
}

// deploy runs a deployment, checks its final state and returns its GET response.
func (p *plane) deploy(name, body string, want core.State) response {
	p.Helper()
	end := p.await(p.begin(name, body))
	a := p.must(200, "GET", deployments+"/"+name+version, "")
	if got := at(a.body, "properties", "provisioningState"); got != string(want) {
		p.Fatalf("deployment %s is %v, want %s: %s\noperation: %s", name, got, want, a.raw, end.raw)
	}
	return a
}

func asString(v any) string { s, _ := v.(string); return s }

// at walks a JSON value by names and indices.
func at(v any, path ...any) any {
	for _, step := range path {
		switch step := step.(type) {
		case string:
			m, _ := v.(map[string]any)
			v = m[step]
		case int:
			list, _ := v.([]any)
			if step >= len(list) {
				return nil
			}
			v = list[step]
		}
	}
	return v
}

// body returns a deployment request for a template and pairs of parameter names and JSON values.
func body(template string, parameters ...string) string {
	ps := make([]string, 0, len(parameters)/2)
	for i := 0; i+1 < len(parameters); i += 2 {
		ps = append(ps, fmt.Sprintf("%q:{\"value\":%s}", parameters[i], parameters[i+1]))
	}
	return `{"properties":{"mode":"Incremental","template":` + template + `,"parameters":{` + strings.Join(ps, ",") + `}}}`
}

const head = `"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",` +
	`"contentVersion":"1.0.0.0","languageVersion":"2.0"`

// k8s returns a Kubernetes import for the plane's namespace.
func (p *plane) k8s() string {
	return `"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"` + p.namespace + `"}}}`
}

// file writes a temporary file and returns its path.
func (p *plane) file(name, content string) string {
	p.Helper()
	path := filepath.Join(p.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		p.Fatal(err)
	}
	return path
}
