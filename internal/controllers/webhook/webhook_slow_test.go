//go:build integration && slow

package webhook

import (
	"context"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	registrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	typedappsv1 "k8s.io/client-go/kubernetes/typed/apps/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/controllers/adoption"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fixture is a cluster without MutatingAdmissionPolicy whose webhook configuration points to listener.
type fixture struct {
	*testing.T
	admin       kubernetes.Interface
	deployments typedappsv1.DeploymentInterface
	listener    net.Listener
	options     Options
}

func newFixture(t *testing.T) *fixture {
	c := clustertest.Older(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { l.Close() })
	_, _, err = setup.Prepare(t.Context(), c.Config, "https://"+l.Addr().String())
	must(t, err)
	controller := rest.CopyConfig(c.Config)
	controller.Impersonate.UserName = "system:serviceaccount:" + installation.Namespace + ":" + installation.ControllerAccount
	admin := kubernetes.NewForConfigOrDie(c.Config)
	t.Cleanup(func() {
		configurations := admin.AdmissionregistrationV1().MutatingWebhookConfigurations()
		must(t, configurations.Delete(context.Background(), installation.Holding, metav1.DeleteOptions{}))
	})
	return &fixture{T: t, admin: admin, deployments: admin.AppsV1().Deployments(c.Namespace(t, "webhook")), listener: l, options: Options{
		Client: kubernetes.NewForConfigOrDie(controller), Namespace: installation.Namespace,
		Mutate: adoption.Mutate, Log: slog.New(slog.DiscardHandler),
	}}
}

func (f *fixture) serve() (stop func()) {
	ctx, cancel := context.WithCancel(f.Context())
	done := make(chan error)
	go func() { done <- New(f.options).Serve(ctx, f.listener) }()
	stop = sync.OnceFunc(func() { cancel(); must(f.T, <-done) })
	f.Cleanup(stop)
	f.awaitOutcome("is held")
	return stop
}

// configure changes the webhook in the cluster, and returns the stored configuration.
func (f *fixture) configure(change func(*registrationv1.MutatingWebhook)) (c *registrationv1.MutatingWebhookConfiguration) {
	configurations := f.admin.AdmissionregistrationV1().MutatingWebhookConfigurations()
	must(f.T, retry.RetryOnConflict(retry.DefaultRetry, func() (err error) {
		if c, err = configurations.Get(f.Context(), installation.Holding, metav1.GetOptions{}); err == nil && change != nil {
			change(&c.Webhooks[0])
			c, err = configurations.Update(f.Context(), c, metav1.UpdateOptions{})
		}
		return err
	}))
	return c
}

func (f *fixture) bundle() []byte { return f.configure(nil).Webhooks[0].ClientConfig.CABundle }

func workload(name, annotation string) *appsv1.Deployment {
	labels := map[string]string{"app": name}
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{annotation: "true"}},
		Spec: appsv1.DeploymentSpec{Selector: &metav1.LabelSelector{MatchLabels: labels}, Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "web", Image: "app:1"}}},
		}},
	}
}

// await polls, because the API server does not signal when it has loaded a webhook configuration.
func (f *fixture) await(want string, get func() string) {
	f.Helper()
	wait.For(f, fmt.Sprintf("the text %q", want), func() error {
		got := get()
		return wait.Unless(strings.Contains(got, want), "%q", got)
	})
}

// awaitOutcome waits until a new Deployment with a connection "is held", "rolls out", or fails with the given text.
func (f *fixture) awaitOutcome(want string) {
	f.Helper()
	f.await(want, func() string {
		dryRun := metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}
		switch d, err := f.deployments.Create(f.Context(), workload("probe", "radapp.io/connection-db"), dryRun); {
		case err != nil:
			return err.Error()
		case d.Spec.Paused:
			return "is held"
		}
		return "rolls out"
	})
}

func TestOutageBlocksOnlyRolloutsWithConnections(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	stop := f.serve()
	_, err := f.deployments.Create(ctx, workload("web", "radapp.io/connection-db"), metav1.CreateOptions{})
	must(t, err)
	stop()
	f.configure(func(w *registrationv1.MutatingWebhook) { w.ClientConfig.URL = ptr.To(clustertest.RejectingURL(t)) })
	f.awaitOutcome(`failed calling webhook "holding.radapp.io"`)

	for name, annotation := range map[string]string{"unrelated": "example.com/note", "unconnected": "radapp.io/enabled"} {
		_, err = f.deployments.Create(ctx, workload(name, annotation), metav1.CreateOptions{})
		must(t, err)
	}
	for patch, allowed := range map[string]bool{
		`{"spec":{"replicas":3}}`:                                                            true,
		`{"metadata":{"labels":{"a":"b"},"annotations":{"a":"b"}}}`:                          true,
		`{"metadata":{"annotations":{"radapp.io/enabled":"False"}},"spec":{"paused":false}}`: true,
		`{"spec":{"paused":false}}`:                                                          false,
		`{"metadata":{"annotations":null}}`:                                                  false,
		`{"spec":{"replicas":3,"template":{"metadata":{"labels":{"a":"b"}}}}}`:               false,
	} {
		_, err := f.deployments.Patch(ctx, "web", types.MergePatchType, []byte(patch), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
		if (err == nil) != allowed {
			t.Errorf("patch %s: got %v, want allowed = %v", patch, err, allowed)
		}
	}
	_, err = f.deployments.Patch(ctx, "web", types.ApplyPatchType,
		[]byte(`{"apiVersion":"apps/v1","kind":"Deployment","spec":{"replicas":4}}`),
		metav1.PatchOptions{FieldManager: "scaler", Force: ptr.To(true)})
	must(t, err)
	_, err = f.deployments.UpdateScale(ctx, "web", &autoscalingv1.Scale{ObjectMeta: metav1.ObjectMeta{Name: "web"}}, metav1.UpdateOptions{})
	must(t, err)
	must(t, f.deployments.Delete(ctx, "web", metav1.DeleteOptions{}))

	f.configure(func(w *registrationv1.MutatingWebhook) { w.FailurePolicy = ptr.To(registrationv1.Ignore) })
	f.awaitOutcome("rolls out")
}

func TestBypassLabelLetsARolloutPassDuringAnOutage(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	stop := f.serve()
	d := workload("web", "radapp.io/connection-db")
	d.Annotations["meta.helm.sh/release-name"] = "app"
	ref := &corev1.SecretKeySelector{Key: "CONNECTION_DB_HOST"}
	ref.Name = "web-connections-" + strings.Repeat("0", 32)
	d.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: ref.Key, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: ref}}}
	_, err := f.deployments.Create(ctx, d, metav1.CreateOptions{})
	must(t, err)
	stop()
	f.configure(func(w *registrationv1.MutatingWebhook) { w.ClientConfig.URL = ptr.To(clustertest.RejectingURL(t)) })
	f.awaitOutcome(`failed calling webhook "holding.radapp.io"`)

	guide, err := os.ReadFile("../../../docs/guides/outages.md")
	must(t, err)
	_, documented, _ := strings.Cut(string(guide), "kubectl patch deployment/web -p '")
	documented, _, _ = strings.Cut(documented, "'")
	for _, patch := range []string{documented, `{"spec":{"template":{"spec":{"containers":[{"name":"web","image":"app:2"}]}}}}`} {
		d, err = f.deployments.Patch(ctx, "web", types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{})
		must(t, err)
		if d.Spec.Paused || d.Annotations["radapp.io/held"] != "" || len(d.Spec.Template.Annotations) > 0 {
			t.Errorf("the patch %s leaves a hold: %v", patch, d)
		}
	}
}

func TestSlowWebhookRejectsTheWrite(t *testing.T) {
	f := newFixture(t) // Nothing accepts the listener's connections.
	f.configure(func(w *registrationv1.MutatingWebhook) { w.TimeoutSeconds = ptr.To[int32](1) })
	f.awaitOutcome("timeout=1s")
}

func TestForeignCertificateIsRejectedAndRepaired(t *testing.T) {
	f := newFixture(t)
	impostor := httptest.NewTLSServer(http.NotFoundHandler())
	defer impostor.Close()
	foreign, _, err := cert.GenerateSelfSignedCertKey("foreign", nil, nil)
	must(t, err)
	f.serve()
	original := f.configure(nil).Webhooks[0].ClientConfig

	f.configure(func(w *registrationv1.MutatingWebhook) { w.ClientConfig.URL = &impostor.URL })
	f.awaitOutcome("certificate signed by unknown authority")

	f.configure(func(w *registrationv1.MutatingWebhook) {
		w.ClientConfig.URL, w.ClientConfig.CABundle = original.URL, foreign
	})
	f.await(string(original.CABundle), func() string { return string(f.bundle()) })
	f.awaitOutcome("is held")
}

func TestReplicaLoadsTheAuthorityThatAnotherGenerated(t *testing.T) {
	f := newFixture(t)
	f.serve()
	must(t, f.admin.CoreV1().Secrets(installation.Namespace).Delete(t.Context(), secretName, metav1.DeleteOptions{}))
	other := New(f.options)
	must(t, retry.RetryOnConflict(retry.DefaultRetry, func() error { return other.syncCertificates(t.Context()) }))
	// The error proves that the API server has dropped the old CA and its connection.
	url := f.configure(nil).Webhooks[0].ClientConfig.URL
	f.configure(func(w *registrationv1.MutatingWebhook) { w.ClientConfig.URL = ptr.To(clustertest.RejectingURL(t)) })
	f.awaitOutcome("failed calling webhook")
	f.configure(func(w *registrationv1.MutatingWebhook) { w.ClientConfig.URL = url })
	f.awaitOutcome("is held")
}

func TestRotatedCertificateIsTrustedBeforeItIsServed(t *testing.T) {
	f, now := newFixture(t), time.Now()
	f.options.Now, f.options.Namespace = func() time.Time { return now }, "default"
	s := New(f.options)
	must(t, s.syncCertificates(t.Context()))
	now = now.AddDate(10, -3, 0) // The CA is about to be replaced.
	for range 40 {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(f.bundle())
		now = now.AddDate(0, 0, 5)
		must(t, s.syncCertificates(t.Context()))
		served, err := s.certificate(nil)
		must(t, err)
		_, err = served.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "127.0.0.1", CurrentTime: now})
		must(t, err)
	}
}
