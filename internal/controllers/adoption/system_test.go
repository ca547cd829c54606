//go:build integration

package adoption

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	kubeconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	recipecontroller "github.com/radial-project/radial/internal/controllers/recipe"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// system is a cluster with Radial installed, a control plane, and the real controllers running with their
// ServiceAccount's permissions. Each test has its own control plane and namespace.
type system struct {
	*testCluster
	ns      string
	server  *servertest.Plane
	api     *client.Client
	recipes *fakeCloud
	// writes records the controller's writes to the API server, and calls its requests to the control plane.
	writes recorder
	calls  recorder
	// onRequest, if set before the controllers start, sees each of their requests to the API server and to the control plane.
	onRequest func(*http.Request)
	// now and deletionTimeout are settings of the controller.
	now             func() time.Time
	deletionTimeout time.Duration
	stop            func()
}

// brokenRecipe is the name of a Recipe that always fails.
const brokenRecipe = "broken"

// fakeCloud runs the recipes of a test. It returns fixed values and can block a recipe.
type fakeCloud struct {
	servertest.NoDrivers
	mu       sync.Mutex
	password string
	gates    map[string]chan struct{}
}

// block makes recipe runs for the resource wait until unblock is called.
func (c *fakeCloud) block(name string) (unblock func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	gate := make(chan struct{})
	c.gates[name] = gate
	return sync.OnceFunc(func() { close(gate) })
}

func (c *fakeCloud) rotate(password string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.password = password
}

func (c *fakeCloud) Execute(ctx context.Context, r recipe.Request) (recipe.Result, error) {
	name := r.Resource.ID.Name()
	if name == brokenRecipe {
		return recipe.Result{}, errors.New("the cloud refuses it")
	}
	c.mu.Lock()
	gate := c.gates[name]
	c.mu.Unlock()
	if gate != nil {
		select {
		case <-gate:
		case <-ctx.Done():
			return recipe.Result{}, ctx.Err()
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return recipe.Result{
		Values:  map[string]any{"host": name + ".example.com", "port": 6379, "tls": true},
		Secrets: map[string]any{"url": "redis://:" + c.password + "@" + name + ".example.com:6379", "password": c.password},
	}, nil
}

// recorder stores the writes of a transport.
type recorder struct {
	mu   sync.Mutex
	sent []string
}

func (r *recorder) wrap(next http.RoundTripper, counts func(*http.Request) bool) http.RoundTripper {
	return roundTripper(func(req *http.Request) (*http.Response, error) {
		if counts(req) {
			var body []byte
			if req.Body != nil {
				body, _ = io.ReadAll(req.Body)
				req.Body = io.NopCloser(bytes.NewReader(body))
			}
			r.mu.Lock()
			if req.Method != http.MethodGet {
				r.sent = append(r.sent, req.Method+" "+req.URL.Path+" "+string(body))
			}
			r.mu.Unlock()
		}
		return next.RoundTrip(req)
	})
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// matching returns the writes that contain all the given strings.
func (r *recorder) matching(parts ...string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var found []string
next:
	for _, s := range r.sent {
		for _, p := range parts {
			if !strings.Contains(s, p) {
				continue next
			}
		}
		found = append(found, s)
	}
	return found
}

func (r *recorder) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent = nil
}

func start(t *testing.T) *system {
	t.Helper()
	s := prepare(t)
	s.startControllers(t)
	return s
}

// prepare is start without the controllers.
func prepare(t *testing.T) *system {
	t.Helper()
	w := cluster(t)
	s := &system{
		testCluster: w, ns: w.Namespace(t, "adopt"), server: servertest.Start(t),
		recipes: &fakeCloud{password: "first", gates: map[string]chan struct{}{}},
	}
	s.server.Recipes.OnExecute(s.recipes.Execute)
	s.api = client.New(s.server.URL, client.Options{})
	s.now = time.Now
	return s
}

// environment creates an environment in the group "default" that allows the given namespaces.
func (s *system) environment(t *testing.T, name string, namespaces ...string) {
	t.Helper()
	s.server.Put(servertest.EnvironmentID(name), servertest.APIVersion, fmt.Sprintf(
		`{"location":"global","properties":{"compute":{"kind":"kubernetes","namespace":"default"},"allowedNamespaces":%s}}`, marshal(namespaces)))
}

// startControllers starts both controllers as cmd/radial-controller does, restricted to the test's namespace
// and others. A second call restarts them.
func (s *system) startControllers(t *testing.T, others ...string) {
	t.Helper()
	if s.stop != nil {
		s.stop()
	}
	config := rest.CopyConfig(s.Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: controllerUser, Groups: []string{
		"system:serviceaccounts", "system:serviceaccounts:" + installation.Namespace, "system:authenticated"}}
	onRequest := s.onRequest
	if onRequest == nil {
		onRequest = func(*http.Request) {}
	}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return s.writes.wrap(next, func(r *http.Request) bool {
			onRequest(r)
			return r.Method != http.MethodGet && !strings.Contains(r.URL.Path, "/events")
		})
	})
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelInfo}))
	watched := map[string]cache.Config{s.ns: {}}
	for _, name := range others {
		watched[name] = cache.Config{}
	}
	mgr, err := ctrl.NewManager(config, manager.Options{
		Scheme: testScheme(), Logger: logr.FromSlogHandler(log.Handler()),
		Cache: cache.Options{DefaultNamespaces: watched, ByObject: CacheOptions()},
		Client: kube.Options{Cache: &kube.CacheOptions{DisableFor: []kube.Object{
			&corev1.Secret{}, &corev1.ConfigMap{}, &appsv1.ReplicaSet{}}}},
		Metrics:                 metricsserver.Options{BindAddress: "0"},
		GracefulShutdownTimeout: ptr.To(5 * time.Second),
		Controller:              kubeconfig.Controller{SkipNameValidation: ptr.To(true)},
	})
	if err != nil {
		t.Fatal(err)
	}
	api := client.New(s.server.URL, client.Options{Transport: s.calls.wrap(http.DefaultTransport, func(r *http.Request) bool {
		onRequest(r)
		return !strings.Contains(r.URL.Path, "/watch/changes")
	})})
	waker := pairing.NewWaker(api, log)
	waker.Bookmarks = &pairing.Bookmarks{Writer: s.user, Reader: s.user, Namespace: s.ns} // The tests share the controller's namespace.
	if err := mgr.Add(waker); err != nil {
		t.Fatal(err)
	}
	removed := &pairing.RemovedRecipes{Writer: mgr.GetClient(), Reader: mgr.GetAPIReader(), Namespace: installation.Namespace}
	deployments := &Reconciler{
		Client: mgr.GetClient(), Reader: mgr.GetAPIReader(), API: api, Waker: waker, Removed: removed,
		Runner: &pairing.Runner{API: api, OwnerGone: recipecontroller.OwnerGone(mgr.GetAPIReader(), core.LocalCluster)},
		Events: mgr.GetEventRecorder(FieldManager), Log: log, Cluster: core.LocalCluster, Namespace: installation.Namespace,
		Now: s.now, DeletionTimeout: s.deletionTimeout,
	}
	if err := recipecontroller.Setup(mgr, recipecontroller.Options{
		Cluster: core.LocalCluster, Server: api, Waker: waker, Log: log, OutdatedWorkload: deployments.OutdatedWorkload, Removed: removed,
		UsersOf: deployments.UsersOf,
	}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	if err := deployments.Setup(ctx, mgr); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := mgr.Start(ctx); err != nil {
			t.Errorf("the manager failed: %v", err)
		}
	}()
	s.stop = sync.OnceFunc(func() { cancel(); <-done })
	t.Cleanup(s.stop)
}

// reconcile reconciles a Deployment as a new controller does at its start and when it reports a stall. It returns
// the delay after which the controller would then look again without an event, or 0 for never.
func (s *system) reconcile(t *testing.T, d *appsv1.Deployment) time.Duration {
	t.Helper()
	c, log := s.asController(t), slog.New(slog.DiscardHandler)
	r := &Reconciler{
		Client: c, Reader: c, API: s.api, Waker: pairing.NewWaker(s.api, log), Runner: &pairing.Runner{API: s.api},
		Events: &events.FakeRecorder{}, Log: log, Cluster: core.LocalCluster, Namespace: installation.Namespace,
		Now: s.now, DeletionTimeout: s.deletionTimeout, kind: deploymentKind,
	}
	request := ctrl.Request{NamespacedName: kube.ObjectKeyFromObject(d)}
	_, err := r.Reconcile(t.Context(), request)
	must(t, err)
	r.Now = func() time.Time { return s.now().Add(stallDelay) }
	result, err := r.Reconcile(t.Context(), request)
	must(t, err)
	return result.RequeueAfter
}

// deployment returns a Deployment for the test's namespace.
func (s *system) deployment(changes ...change) *appsv1.Deployment {
	d := inNamespace(s.ns, deployment(changes...))
	d.Spec.Replicas = ptr.To[int32](1)
	return d
}

func (s *system) create(t *testing.T, objects ...kube.Object) {
	t.Helper()
	for _, o := range objects {
		if err := s.user.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
}

// recipe returns a Redis Recipe for the test's namespace.
func (s *system) recipe(name string) *radapp.Recipe {
	return &radapp.Recipe{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: name}, Spec: radapp.RecipeSpec{Type: "Applications.Datastores/redisCaches"},
	}
}

// update modifies a Deployment as a user and retries on conflicts.
func (s *system) update(t *testing.T, d *appsv1.Deployment, changes ...change) *appsv1.Deployment {
	t.Helper()
	for {
		if err := s.user.Get(t.Context(), kube.ObjectKeyFromObject(d), d); err != nil {
			t.Fatal(err)
		}
		for _, c := range changes {
			c(d)
		}
		err := s.user.Update(t.Context(), d)
		if err == nil {
			return d
		}
		if !strings.Contains(err.Error(), "please apply your changes") {
			t.Fatal(err)
		}
	}
}

// statusIsCurrent reports whether the status describes the current version of a Deployment.
func statusIsCurrent(d *appsv1.Deployment) bool {
	return parseStatus(d).ObservedHash == observe(d).observedHash
}

// awaitReady waits until the current version of a Deployment is Ready and released.
func (s *system) awaitReady(t *testing.T, d *appsv1.Deployment) *appsv1.Deployment {
	t.Helper()
	return s.awaitDeployment(t, d, "Ready", func(d *appsv1.Deployment) bool {
		return statusIsCurrent(d) && parseStatus(d).ready().Status == metav1.ConditionTrue && !observe(d).held()
	})
}

// awaitReason waits until the Ready condition has the given reason.
func (s *system) awaitReason(t *testing.T, d *appsv1.Deployment, reason string) *appsv1.Deployment {
	t.Helper()
	return s.awaitDeployment(t, d, "reason "+reason, func(d *appsv1.Deployment) bool {
		return statusIsCurrent(d) && parseStatus(d).ready().Reason == reason
	})
}

// awaitRolledOut waits until all pods of the current version are available.
func (s *system) awaitRolledOut(t *testing.T, d *appsv1.Deployment) *appsv1.Deployment {
	t.Helper()
	return s.awaitDeployment(t, d, "rolled out", func(d *appsv1.Deployment) bool {
		return !d.Spec.Paused && d.Status.ObservedGeneration == d.Generation &&
			d.Status.UpdatedReplicas == *d.Spec.Replicas && d.Status.AvailableReplicas == *d.Spec.Replicas && d.Status.Replicas == *d.Spec.Replicas
	})
}

// group returns the resource group of the test's namespace.
func (s *system) group() core.ID {
	return core.GroupID(core.ImplicitGroup(core.LocalCluster, "default", s.ns))
}

func (s *system) container(t *testing.T, name string) *arm.Resource {
	t.Helper()
	r, _, err := s.api.Get(t.Context(), containerID(s.group(), name), containerVersion)
	if err != nil {
		t.Fatalf("container %s: %v", name, err)
	}
	return r
}

// awaitNoResource watches the change stream until a resource is deleted.
func (s *system) awaitNoResource(t *testing.T, id core.ID, apiVersion string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	defer cancel()
	gone := false
	_ = s.api.Watch(ctx, func(ch arm.Change) {
		if _, _, err := s.api.Get(ctx, id, apiVersion); core.IsCode(err, core.CodeNotFound) {
			gone = true
			cancel()
		}
	}, client.WatchOptions{})
	if !gone {
		t.Fatalf("%s still exists after %s", id, wait.Timeout)
	}
}

// countReplicaSets returns a function that counts the ReplicaSets that have existed in the namespace since this
// call.
func (s *system) countReplicaSets(t *testing.T) (count func() int) {
	t.Helper()
	var list appsv1.ReplicaSetList
	w, err := s.user.Watch(t.Context(), &list, kube.InNamespace(s.ns))
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	seen := map[string]bool{}
	go func() {
		for e := range w.ResultChan() {
			if rs, ok := e.Object.(*appsv1.ReplicaSet); ok && e.Type != watch.Error {
				mu.Lock()
				seen[string(rs.UID)] = true
				mu.Unlock()
			}
		}
	}()
	t.Cleanup(w.Stop)
	return func() int {
		// List as well, because the watch may lag.
		var now appsv1.ReplicaSetList
		if err := s.user.List(t.Context(), &now, kube.InNamespace(s.ns)); err != nil {
			t.Fatal(err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, rs := range now.Items {
			seen[string(rs.UID)] = true
		}
		return len(seen)
	}
}

// env resolves the variables of a container from their Secrets, as a kubelet would.
func (s *system) env(t *testing.T, c corev1.Container) map[string]string {
	t.Helper()
	return s.envIn(t, s.ns, c)
}

func (s *system) envIn(t *testing.T, ns string, c corev1.Container) map[string]string {
	t.Helper()
	out := map[string]string{}
	for _, v := range c.Env {
		if v.ValueFrom == nil {
			out[v.Name] = v.Value
			continue
		}
		ref := v.ValueFrom.SecretKeyRef
		var secret corev1.Secret
		if err := s.user.Get(t.Context(), kube.ObjectKey{Namespace: ns, Name: ref.Name}, &secret); err != nil {
			t.Fatalf("variable %s: %v", v.Name, err)
		}
		value, ok := secret.Data[ref.Key]
		if !ok {
			t.Fatalf("variable %s: Secret %s has no key %s", v.Name, ref.Name, ref.Key)
		}
		out[v.Name] = string(value)
	}
	return out
}

// wantEnv returns the variables of the connection "redis" to the Recipe "db".
func wantEnv(password string) map[string]string {
	return map[string]string{
		"CONNECTION_REDIS_HOST": "db.example.com", "CONNECTION_REDIS_PORT": "6379", "CONNECTION_REDIS_TLS": "true",
		"CONNECTION_REDIS_URL": "redis://:" + password + "@db.example.com:6379", "CONNECTION_REDIS_PASSWORD": password,
	}
}

// events returns the events of a Deployment as "reason: note".
func (s *system) events(t *testing.T, name string) []string {
	t.Helper()
	var list eventsv1.EventList
	if err := s.user.List(t.Context(), &list, kube.InNamespace(s.ns)); err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, e := range list.Items {
		if e.Regarding.Kind == deploymentKind.Kind && e.Regarding.Name == name && e.ReportingController == FieldManager {
			out = append(out, fmt.Sprintf("%s: %s", e.Reason, e.Note))
		}
	}
	return out
}

func countReason(events []string, reason string) int {
	n := 0
	for _, e := range events {
		if strings.HasPrefix(e, reason+": ") {
			n++
		}
	}
	return n
}

// rotate changes the password that the recipe returns and triggers another run.
func (s *system) rotate(t *testing.T, r *radapp.Recipe, password string) {
	t.Helper()
	s.recipes.rotate(password)
	raw := fmt.Appendf(nil, `{"spec":{"parameters":{"size":%q}}}`, password)
	if err := s.user.Patch(t.Context(), r, kube.RawPatch(types.MergePatchType, raw)); err != nil {
		t.Fatal(err)
	}
}

type condition = metav1.Condition

// awaitRecipe waits until the current generation of a Recipe is Ready.
func (s *system) awaitRecipe(t *testing.T, r *radapp.Recipe) {
	t.Helper()
	generation := r.Generation
	await(t, s.user, &radapp.RecipeList{}, kube.ObjectKeyFromObject(r), "Recipe Ready", func(r *radapp.Recipe) bool {
		return r.Generation >= generation && recipeReady(r)
	})
}

func containerID(group core.ID, name string) core.ID { return group.Resource(containerType, name) }
