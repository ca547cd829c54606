//go:build integration

package recipe

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/lru"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestMain(m *testing.M) { clustertest.Controllers.Main(m) }

var install struct {
	once  sync.Once
	err   error
	token string
}

// manifests returns those of the installation without the policies that change workloads, which no test here needs. An older cluster
// would get the webhook in their place, and so lose the address at which the tests of adoption serve it.
func manifests(t *testing.T) fs.FS {
	files := fstest.MapFS{}
	names, _ := fs.Glob(installation.Files, "*.yaml") // The pattern is valid.
	for _, name := range names {
		text, err := installation.Files.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}

		documents := slices.DeleteFunc(strings.Split(string(text), "\n---\n"), func(document string) bool {
			return strings.Contains(document, "\nkind: MutatingAdmissionPolicy")
		})
		files[name] = &fstest.MapFile{Data: []byte(strings.Join(documents, "\n---\n"))}
	}
	return files
}

func testScheme() *runtime.Scheme {
	s := runtime.NewScheme()
	_ = scheme.AddToScheme(s)
	_ = radapp.AddToScheme(s)
	return s
}

// fixture is a namespace and a control plane for one test. The controller runs under its own ServiceAccount
// with the shipped RBAC rules.
type fixture struct {
	t     *testing.T
	ns    string
	admin kube.WithWatch
	cfg   *rest.Config // It has the controller's credentials.
	plane *servertest.Plane
	// writes counts the controller's write requests to the API server.
	writes *atomic.Int64
	// dropWrite selects writes that must not reach the API server, to simulate a controller that was killed
	// before them.
	dropWrite func(*http.Request) bool
}

func setupCluster(t *testing.T) *fixture {
	t.Helper()
	t.Parallel()
	c := clustertest.Start(t)
	install.once.Do(func() {
		if _, install.err = setup.Install(context.Background(), c.Config, manifests(t)); install.err != nil {
			return
		}
		clients, err := kubernetes.NewForConfig(c.Config)
		if err != nil {
			install.err = err
			return
		}
		tr, err := clients.CoreV1().ServiceAccounts(installation.Namespace).CreateToken(context.Background(), installation.ControllerAccount,
			&authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: ptr.To(int64(3600))}}, metav1.CreateOptions{})
		install.err = err
		if err == nil {
			install.token = tr.Status.Token
		}
	})
	if install.err != nil {
		t.Fatalf("install: %v", install.err)
	}
	admin, err := kube.NewWithWatch(c.Config, kube.Options{Scheme: testScheme()})
	if err != nil {
		t.Fatal(err)
	}
	fx := &fixture{t: t, ns: c.Namespace(t, "provision"), admin: admin, plane: servertest.Start(t), writes: &atomic.Int64{}}
	cfg := rest.AnonymousClientConfig(c.Config)
	cfg.BearerToken = install.token
	cfg.QPS = -1
	cfg.Wrap(func(rt http.RoundTripper) http.RoundTripper { return writeInterceptor{rt, fx} })
	fx.cfg = cfg
	return fx
}

// writeInterceptor counts write requests and drops those that the fixture selects.
type writeInterceptor struct {
	http.RoundTripper
	fx *fixture
}

func (o writeInterceptor) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet {
		o.fx.writes.Add(1)
		if o.fx.dropWrite != nil && o.fx.dropWrite(r) {
			return nil, errors.New("killed")
		}
	}
	return o.RoundTripper.RoundTrip(r)
}

// start runs the controller until stop is called or the test ends.
func (fx *fixture) start() (stop func()) {
	fx.t.Helper()
	level := slog.LevelError + 1
	if testing.Verbose() && os.Getenv("RADIAL_TEST_LOG") != "" {
		level = slog.LevelDebug
	}
	log := slog.New(slog.NewTextHandler(fx.t.Output(), &slog.HandlerOptions{Level: level}))
	mgr, err := ctrl.NewManager(fx.cfg, manager.Options{
		Scheme:     testScheme(),
		Cache:      cache.Options{DefaultNamespaces: map[string]cache.Config{fx.ns: {}}},
		Client:     kube.Options{Cache: &kube.CacheOptions{DisableFor: []kube.Object{&corev1.Secret{}}}},
		Metrics:    metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: ptr.To(true)},
	})
	if err != nil {
		fx.t.Fatal(err)
	}
	server := client.New(fx.plane.URL, client.Options{})
	waker := pairing.NewWaker(server, log)
	if err := mgr.Add(waker); err != nil {
		fx.t.Fatal(err)
	}
	if err := Setup(mgr,
		Options{Server: server, Waker: waker, Log: log, FirstRetry: 20 * time.Millisecond, MaxRetry: time.Second}); err != nil {
		fx.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- mgr.Start(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			fx.t.Errorf("the manager failed: %v", err)
		}
	})
	fx.t.Cleanup(stop)
	return stop
}

// newReconciler returns a reconciler without a manager or cache. The test calls Reconcile itself.
func (fx *fixture) newReconciler(change ...func(*Options)) *reconciler {
	fx.t.Helper()
	c, err := kube.New(fx.cfg, kube.Options{Scheme: testScheme()})
	if err != nil {
		fx.t.Fatal(err)
	}
	server := client.New(fx.plane.URL, client.Options{})
	o := Options{Cluster: "local", Server: server, Waker: pairing.NewWaker(server, slog.New(slog.DiscardHandler)),
		Log: slog.New(slog.DiscardHandler), Now: time.Now, FirstRetry: time.Second, MaxRetry: time.Minute}
	for _, f := range change {
		f(&o)
	}
	r := &reconciler{Options: o, cache: c, live: c, events: events.NewFakeRecorder(100), secretSources: lru.New(maxSecretSources)}
	r.runner = pairing.Runner{API: o.Server, OwnerGone: OwnerGone(c, o.Cluster), Now: o.Now}
	return r
}

func (fx *fixture) reconcile(r *reconciler, name string) (reconcile.Result, error) {
	return r.Reconcile(fx.t.Context(), reconcile.Request{NamespacedName: types.NamespacedName{Namespace: fx.ns, Name: name}})
}

func (fx *fixture) createRecipe(name string, spec radapp.RecipeSpec) *radapp.Recipe {
	fx.t.Helper()
	if spec.Type == "" {
		spec.Type = "Applications.Datastores/redisCaches"
	}
	r := &radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: fx.ns}, Spec: spec}
	if err := fx.admin.Create(fx.t.Context(), r); err != nil {
		fx.t.Fatalf("create Recipe %s: %v", name, err)
	}
	return r
}

func (fx *fixture) edit(name string, change func(*radapp.Recipe)) {
	fx.t.Helper()
	for {
		r := fx.get(name)
		change(r)
		err := fx.admin.Update(fx.t.Context(), r)
		if apierrors.IsConflict(err) {
			continue
		}
		if err != nil {
			fx.t.Fatal(err)
		}
		return
	}
}

func (fx *fixture) get(name string) *radapp.Recipe {
	fx.t.Helper()
	r := &radapp.Recipe{}
	if err := fx.admin.Get(fx.t.Context(), types.NamespacedName{Namespace: fx.ns, Name: name}, r); err != nil {
		fx.t.Fatal(err)
	}
	return r
}

func (fx *fixture) delete(name string) {
	fx.t.Helper()
	if err := fx.admin.Delete(fx.t.Context(), &radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: fx.ns}}); err != nil {
		fx.t.Fatal(err)
	}
}

// await watches a Recipe until it satisfies cond.
func (fx *fixture) await(name, what string, cond func(*radapp.Recipe) bool) *radapp.Recipe {
	fx.t.Helper()
	var last *radapp.Recipe
	ok := fx.watch(&radapp.RecipeList{}, name, func(e watch.Event) bool {
		r, isRecipe := e.Object.(*radapp.Recipe)
		if !isRecipe || e.Type == watch.Deleted {
			return false
		}
		last = r
		return cond(r)
	})
	if !ok {
		fx.t.Fatalf("Recipe %s did not become %s; its status: %+v", name, what, last.Status)
	}
	return last
}

// watch watches one object of the list's kind and reports whether f returned true before the timeout.
func (fx *fixture) watch(list kube.ObjectList, name string, f func(watch.Event) bool) bool {
	fx.t.Helper()
	ctx, cancel := context.WithTimeout(fx.t.Context(), wait.Timeout)
	defer cancel()
	w, err := fx.admin.Watch(ctx, list, kube.InNamespace(fx.ns),
		kube.MatchingFieldsSelector{Selector: fields.OneTermEqualSelector("metadata.name", name)})
	if err != nil {
		fx.t.Fatal(err)
	}
	defer w.Stop()
	for e := range w.ResultChan() {
		if f(e) {
			return true
		}
	}
	return false
}

func (fx *fixture) awaitReady(name string) *radapp.Recipe {
	fx.t.Helper()
	return fx.await(name, "Ready", isReady)
}

func isReady(r *radapp.Recipe) bool {
	c := condition(r, radapp.ConditionReady)
	return c != nil && c.Status == metav1.ConditionTrue && r.Status.ObservedGeneration == r.Generation
}

func (fx *fixture) awaitReason(name, reason string) *radapp.Recipe {
	fx.t.Helper()
	return fx.await(name, reason, func(r *radapp.Recipe) bool {
		c := condition(r, radapp.ConditionReady)
		return c != nil && c.Reason == reason && r.Status.ObservedGeneration == r.Generation
	})
}

func (fx *fixture) awaitGone(name string) {
	fx.t.Helper()
	r := &radapp.Recipe{}
	wait.For(fx.t, "Recipe "+name+" is deleted", func() error {
		err := fx.admin.Get(fx.t.Context(), types.NamespacedName{Namespace: fx.ns, Name: name}, r)
		return wait.Unless(apierrors.IsNotFound(err), "status %+v and finalizers %v (%v)", r.Status, r.Finalizers, err)
	})
}

func (fx *fixture) secret(name string) *corev1.Secret {
	fx.t.Helper()
	s := &corev1.Secret{}
	err := fx.admin.Get(fx.t.Context(), types.NamespacedName{Namespace: fx.ns, Name: name}, s)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		fx.t.Fatal(err)
	}
	return s
}

// events waits for an event with the given reason on a Recipe and returns all such events.
func (fx *fixture) events(name, reason string) []eventsv1.Event {
	fx.t.Helper()
	about := func(e *eventsv1.Event) bool {
		return e.Regarding.Name == name && e.Regarding.Kind == Kind && e.Reason == reason
	}
	ctx, cancel := context.WithTimeout(fx.t.Context(), wait.Timeout)
	defer cancel()
	w, err := fx.admin.Watch(ctx, &eventsv1.EventList{}, kube.InNamespace(fx.ns))
	if err != nil {
		fx.t.Fatal(err)
	}
	defer w.Stop()
	for e := range w.ResultChan() {
		if ev, ok := e.Object.(*eventsv1.Event); ok && about(ev) {
			break
		}
	}
	var list eventsv1.EventList
	if err := fx.admin.List(fx.t.Context(), &list, kube.InNamespace(fx.ns)); err != nil {
		fx.t.Fatal(err)
	}
	var found []eventsv1.Event
	for _, e := range list.Items {
		if about(&e) {
			found = append(found, e)
		}
	}
	return found
}

// resources lists the ids of the control plane's resources outside the group "default".
func (fx *fixture) resources() []string {
	fx.t.Helper()
	all, err := client.New(fx.plane.URL, client.Options{}).List(fx.t.Context(), "/planes/radius/local/resources", servertest.APIVersion)
	if err != nil {
		fx.t.Fatal(err)
	}
	var ids []string
	for _, r := range all {
		if !strings.Contains(strings.ToLower(r.ID), "/resourcegroups/default/") {
			ids = append(ids, r.ID)
		}
	}
	return ids
}
