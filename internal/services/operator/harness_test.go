package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tier"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/provider/scripted"
)

// runProvider is the variable that makes the test binary run the scripted provider, so that tests can start and
// stop it as a separate process.
const runProvider = "RADIAL_TEST_RUN_PROVIDER"

func TestMain(m *testing.M) {
	if os.Getenv(runProvider) != "" {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		code := scripted.Main(ctx, os.Args[1:], os.LookupEnv, os.Stdout, os.Stderr)
		stop()
		os.Exit(code)
	}
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	tier.Parallel(6)
	clustertest.Controllers.Main(m)
}

// fixture is a project and an operator that uses its own ServiceAccount token.
type fixture struct {
	t       *testing.T
	w       *ankkatest.Env
	admin   client.WithWatch
	project string
	ns      string
	// extraNamespaces are also watched by the operator.
	extraNamespaces []string
	settings        cloud.Settings
	// frozen, if set, is the time on the operator's clock.
	frozen atomic.Pointer[time.Time]
	audit  *callRecorder
	stop   func()

	account *scripted.Account
}

var fixtureCount atomic.Int64

// newFixture creates a project with a provider name that is unique to the test. change, if not nil, modifies
// the settings.
func newFixture(t *testing.T, change func(*cloud.Settings)) *fixture {
	t.Helper()
	t.Parallel()
	w := ankkatest.Start(t)
	s := &fixture{t: t, w: w, admin: w.Admin, project: w.Project(t, "shop"), audit: &callRecorder{}}
	s.ns = v1alpha1.Namespace(s.project)
	s.settings = cloud.Settings{
		Provider: fmt.Sprintf("scripted-%d", fixtureCount.Add(1)), Account: "acme-test", Location: "Nowhere-1", KMSKey: "keys/wrap",
		AcknowledgementBound: time.Minute, RotationGrace: 2 * time.Second, ObjectStorage: true, NamePrefix: "acme",
	}
	if change != nil {
		change(&s.settings)
	}
	return s
}

func (s *fixture) now() time.Time {
	if at := s.frozen.Load(); at != nil {
		return *at
	}
	return time.Now()
}

// startOperator starts the operator and sets s.stop, which stops it gracefully. The operator watches only the
// fixture's namespaces, so that tests with different settings can run in parallel.
func (s *fixture) startOperator() {
	s.t.Helper()
	config := s.w.ConfigFor(s.t, ankkatest.Operator)
	config.Wrap(s.audit.wrap)
	scheme := runtime.NewScheme()
	if err := AddToScheme(scheme); err != nil {
		s.t.Fatal(err)
	}
	c := CacheOptions()
	c.DefaultNamespaces = map[string]cache.Config{s.ns: {}}
	for _, o := range s.extraNamespaces {
		c.DefaultNamespaces[o] = cache.Config{}
	}
	mgr, err := ctrl.NewManager(config, ctrl.Options{Scheme: scheme, Cache: c, Metrics: metricsserver.Options{BindAddress: "0"}})
	if err != nil {
		s.t.Fatal(err)
	}
	if err := Setup(mgr, Options{Settings: s.settings, Now: s.now}); err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	exited := make(chan error, 1)
	go func() { exited <- mgr.Start(ctx) }()
	var once sync.Once
	s.stop = func() {
		once.Do(func() {
			cancel()
			if err := <-exited; err != nil {
				s.t.Errorf("the operator exited with an error: %v", err)
			}
		})
	}
	s.t.Cleanup(s.stop)
	s.t.Cleanup(func() {
		for _, c := range s.audit.all() {
			if strings.Contains(c, "/secrets") {
				s.t.Errorf("the operator accessed a Secret: %s", c)
			}
		}
	})
}

// prepareProvider serves a scripted cloud account. It returns a function that starts a provider process for the
// account, with the provider's own token.
func (s *fixture) prepareProvider() (start func() (stop func())) {
	s.t.Helper()
	var err error
	if s.account, err = scripted.NewAccount(""); err != nil {
		s.t.Fatal(err)
	}
	srv := httptest.NewServer(s.account)
	s.t.Cleanup(srv.Close)
	kubeconfig := filepath.Join(s.t.TempDir(), "provider.kubeconfig")
	clustertest.WriteKubeconfig(s.t, kubeconfig, s.w.ConfigFor(s.t, ankkatest.Provider))
	return func() func() {
		cmd := exec.Command(os.Args[0], "--kubeconfig", kubeconfig, "--account", srv.URL, "--health-listen", "0", "--metrics-listen", "0",
			"--recheck", "1s", "--sync-interval", "200ms", "--retry-min", "20ms", "--retry-max", "200ms")
		cmd.Env = append(os.Environ(), runProvider+"=1", "RADIAL_PROVIDER_INSTALLATION=under-test",
			cloud.EnvProvider+"="+s.settings.Provider, cloud.EnvAccount+"="+s.settings.Account, cloud.EnvLocation+"="+s.settings.Location,
			cloud.EnvKMSKey+"="+s.settings.KMSKey, cloud.EnvAcknowledgementBound+"="+s.settings.AcknowledgementBound.String(),
			cloud.EnvRotationGrace+"="+s.settings.RotationGrace.String())
		var out strings.Builder
		cmd.Stdout, cmd.Stderr = &out, &out
		if err := cmd.Start(); err != nil {
			s.t.Fatal(err)
		}
		var once sync.Once
		stop := func() {
			once.Do(func() {
				_ = cmd.Process.Signal(syscall.SIGTERM)
				if err := cmd.Wait(); err != nil {
					s.t.Errorf("the provider exited with an error: %v\n%s", err, out.String())
				}
			})
		}
		s.t.Cleanup(stop)
		return stop
	}
}

// callRecorder records the operator's requests to the API server.
type callRecorder struct {
	mu    sync.Mutex
	calls []string
	// faulty makes a third of the writes fail and another third lose their response. It must be set before the
	// operator starts. faults counts the affected writes.
	faulty bool
	writes int
	faults int
}

// nextFault returns the fault to inject into a call, if any.
func (a *callRecorder) nextFault(method string) (refuse, lose bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.faulty || method == http.MethodGet {
		return false, false
	}
	a.writes++
	refuse, lose = a.writes%3 == 1, a.writes%3 == 2
	if refuse || lose {
		a.faults++
	}
	return refuse, lose
}

func (a *callRecorder) wrap(next http.RoundTripper) http.RoundTripper {
	return roundTripperFunc(func(r *http.Request) (*http.Response, error) {
		a.mu.Lock()
		a.calls = append(a.calls, r.Method+" "+r.URL.Path)
		a.mu.Unlock()
		refuse, lose := a.nextFault(r.Method)
		if refuse {
			return nil, errors.New("connection refused")
		}
		res, err := next.RoundTrip(r)
		if lose && err == nil {
			_ = res.Body.Close()
			return nil, errors.New("connection reset by peer")
		}
		return res, err
	})
}

func (a *callRecorder) all() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.calls)
}

type roundTripperFunc func(*http.Request) (*http.Response, error)

func (f roundTripperFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// applyService applies a service as the control plane does.
func (s *fixture) applyService(name string, change func(*v1alpha1.AnkkaServiceSpec)) *v1alpha1.AnkkaService {
	s.t.Helper()
	spec := v1alpha1.AnkkaServiceSpec{ProjectID: s.project, ServiceName: name, Generation: 1, Image: "registry.example.com/reports:1"}
	if change != nil {
		change(&spec)
	}
	return s.apply(v1alpha1.AnkkaServiceKind, name, spec, &v1alpha1.AnkkaService{}).(*v1alpha1.AnkkaService)
}

func (s *fixture) applyProject(change func(*v1alpha1.AnkkaProjectSpec)) *v1alpha1.AnkkaProject {
	s.t.Helper()
	spec := v1alpha1.AnkkaProjectSpec{ProjectID: s.project}
	if change != nil {
		change(&spec)
	}
	return s.apply(v1alpha1.AnkkaProjectKind, s.project, spec, &v1alpha1.AnkkaProject{}).(*v1alpha1.AnkkaProject)
}

func (s *fixture) apply(kind, name string, spec any, into client.Object) client.Object {
	s.t.Helper()
	raw, err := json.Marshal(spec)
	if err != nil {
		s.t.Fatal(err)
	}
	u := &unstructured.Unstructured{
		Object: map[string]any{
			"apiVersion": v1alpha1.GroupVersion.String(), "kind": kind, "metadata": map[string]any{"name": name, "namespace": s.ns},
		},
	}
	var m map[string]any
	if err := json.Unmarshal(raw, &m); err != nil {
		s.t.Fatal(err)
	}
	u.Object["spec"] = m
	if err := s.admin.Apply(s.t.Context(), client.ApplyConfigurationFromUnstructured(u),
		client.FieldOwner(v1alpha1.FieldManagerControlPlane), client.ForceOwnership); err != nil {
		s.t.Fatal(err)
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, into); err != nil {
		s.t.Fatal(err)
	}
	return into
}

func (s *fixture) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: s.ns, Name: name}
}

// waitEvent waits for an event with the given reason and returns its name.
func (s *fixture) waitEvent(reason string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), wait.Timeout)
	defer cancel()
	w, err := s.admin.Watch(ctx, &eventsv1.EventList{}, client.InNamespace(s.ns))
	if err != nil {
		s.t.Fatal(err)
	}
	defer w.Stop()
	for e := range w.ResultChan() {
		if got, ok := e.Object.(*eventsv1.Event); ok && got.Reason == reason {
			return got.Name
		}
	}
	s.t.Fatalf("timed out waiting for a %s event", reason)
	return ""
}

// issuedCredentials returns the total number of credentials that the account has issued.
func (s *fixture) issuedCredentials() (n int) {
	for _, r := range s.account.Records() {
		if r.Event == "issued" {
			n++
		}
	}
	return n
}

// assertAbsent fails the test if the object exists.
func (s *fixture) assertAbsent(o client.Object, name string) {
	s.t.Helper()
	if err := s.admin.Get(s.t.Context(), s.key(name), o); !apierrors.IsNotFound(err) {
		s.t.Errorf("get %T %s = %v, want NotFound", o, name, err)
	}
}

func get[T client.Object](s *fixture, name string, into T) T {
	s.t.Helper()
	if err := s.admin.Get(s.t.Context(), s.key(name), into); err != nil {
		s.t.Fatal(err)
	}
	return into
}

// waitFor watches the named object until ok returns true.
func waitFor[T client.Object](s *fixture, list client.ObjectList, name, what string, ok func(T) bool) T {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), wait.Timeout)
	defer cancel()
	var last client.Object
	for ctx.Err() == nil {
		if err := s.admin.List(ctx, list, client.InNamespace(s.ns)); err != nil {
			s.t.Fatal(err)
		}
		var found T
		done := false
		_ = meta.EachListItem(list, func(o runtime.Object) error {
			if c := o.(client.Object); c.GetName() == name {
				last = c.DeepCopyObject().(client.Object)
				if ok(last.(T)) {
					found, done = last.(T), true
				}
			}
			return nil
		})
		if done {
			return found
		}
		w, err := s.admin.Watch(ctx, list.DeepCopyObject().(client.ObjectList), client.InNamespace(s.ns),
			&client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: list.GetResourceVersion()}})
		if err != nil {
			continue
		}
		for e := range w.ResultChan() {
			c, is := e.Object.(T)
			if !is || c.GetName() != name || e.Type == watch.Deleted {
				continue
			}
			last = c
			if ok(c) {
				w.Stop()
				return c
			}
		}
		w.Stop()
	}
	raw, _ := json.MarshalIndent(last, "", " ")
	s.t.Fatalf("timed out waiting for %s/%s (%s); last state:\n%s", s.ns, name, what, raw)
	panic("unreachable")
}

// waitDeleted waits until the named object does not exist.
func (s *fixture) waitDeleted(list client.ObjectList, name string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), wait.Timeout)
	defer cancel()
	if err := s.admin.List(ctx, list, client.InNamespace(s.ns)); err != nil {
		s.t.Fatal(err)
	}
	existing := false
	_ = meta.EachListItem(list, func(o runtime.Object) error {
		existing = existing || o.(client.Object).GetName() == name
		return nil
	})
	if !existing {
		return
	}
	w, err := s.admin.Watch(ctx, list, client.InNamespace(s.ns),
		&client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: list.GetResourceVersion()}})
	if err != nil {
		s.t.Fatal(err)
	}
	defer w.Stop()
	for e := range w.ResultChan() {
		if o, ok := e.Object.(client.Object); ok && o.GetName() == name && e.Type == watch.Deleted {
			return
		}
	}
	s.t.Errorf("%T: %s was not deleted", list, name)
}

func (s *fixture) waitService(name, what string, ok func(v1alpha1.AnkkaServiceStatus) bool) *v1alpha1.AnkkaService {
	s.t.Helper()
	return waitFor(s, &v1alpha1.AnkkaServiceList{}, name, what, func(a *v1alpha1.AnkkaService) bool {
		return a.Status.ObservedGeneration == a.Generation && ok(a.Status)
	})
}

func (s *fixture) waitReady(name string) *v1alpha1.AnkkaService {
	s.t.Helper()
	return s.waitService(name, "Ready", func(st v1alpha1.AnkkaServiceStatus) bool { return st.Lifecycle == v1alpha1.LifecycleReady })
}

func (s *fixture) waitRequest(name string) *v1alpha1.CloudResource {
	s.t.Helper()
	return waitFor(s, &v1alpha1.CloudResourceList{}, name, "created", func(*v1alpha1.CloudResource) bool { return true })
}

func (s *fixture) waitDeployment(name, what string, ok func(*appsv1.Deployment) bool) *appsv1.Deployment {
	s.t.Helper()
	return waitFor(s, &appsv1.DeploymentList{}, name, what, ok)
}

// respond writes the status of a request with the provider's token.
func (s *fixture) respond(name string, change func(*v1alpha1.CloudResourceStatus)) *v1alpha1.CloudResource {
	s.t.Helper()
	c := ankkatest.Connect(s.t, s.w.ConfigFor(s.t, ankkatest.Provider))
	for {
		r := &v1alpha1.CloudResource{}
		if err := c.Get(s.t.Context(), s.key(name), r); err != nil {
			s.t.Fatal(err)
		}
		r.Status.ObservedGeneration, r.Status.Phase, r.Status.Account, r.Status.Location = r.Generation, v1alpha1.PhaseReady,
			s.settings.Account, s.settings.Location
		change(&r.Status)
		err := c.Status().Update(s.t.Context(), r)
		if err == nil {
			return r
		}
		if !apierrors.IsConflict(err) {
			s.t.Fatal(err)
		}
	}
}

// respondAll fulfills all requests of a service with object storage.
func (s *fixture) respondAll(service string, generation int64) {
	s.t.Helper()
	s.waitRequest(service + "-identity")
	s.respond(service+"-identity", func(st *v1alpha1.CloudResourceStatus) {
		st.Outputs = map[string]string{"identity": service + "@cloud", "serviceAccountAnnotations": "bind.example/to=" + service + "=yes"}
	})
	s.waitRequest(service + "-bucket")
	s.respond(service+"-bucket", func(st *v1alpha1.CloudResourceStatus) {
		st.Outputs = map[string]string{"bucket": "acme-" + service, "endpoint": "https://s3.example", "region": "r1"}
	})
	s.waitRequest(service + "-storage-credential")
	s.respond(service+"-storage-credential", func(st *v1alpha1.CloudResourceStatus) {
		st.CredentialGeneration = generation
		st.Outputs = map[string]string{"secretName": service + "-cloud-storage"}
	})
}

func withStorage(s *v1alpha1.AnkkaServiceSpec) { s.ProvisionObjectStorage = true }

func envOf(d *appsv1.Deployment) map[string]corev1.EnvVar {
	m := map[string]corev1.EnvVar{}
	for _, e := range d.Spec.Template.Spec.Containers[0].Env {
		m[e.Name] = e
	}
	return m
}
