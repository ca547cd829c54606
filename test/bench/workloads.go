package main

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/radapp"
)

const (
	// workloadClients is the number of clients that write many Deployments at once.
	workloadClients = 16
	// passwordVariable is the variable in which a measured workload receives its secret.
	passwordVariable = "CONNECTION_DB_PASSWORD"
	// database names the Recipe and the hand-made Secret in each namespace.
	database = "db"
)

// workloads is a namespace whose Deployments all use one database. Connected Deployments use its Recipe, and the
// others refer to its Secret themselves.
type workloads struct {
	cluster
	namespace string
	connected bool
}

// prepare creates the namespace, the Secret and, for connected workloads, the Recipe, and waits until that is Ready.
func (w workloads) prepare(ctx context.Context) error {
	if err := w.createNamespace(ctx, w.namespace); err != nil {
		return err
	}
	if err := w.createSecret(ctx, database, "initial"); err != nil || !w.connected {
		return err
	}
	client := w.dynamic.Resource(recipes).Namespace(w.namespace)
	recipe := newRecipe(database, map[string]any{"type": benchType, "valuesFrom": map[string]any{"secretName": database}})
	if _, err := client.Create(ctx, recipe, metav1.CreateOptions{}); err != nil {
		return err
	}
	return wait.PollUntilContextTimeout(ctx, 20*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		live, err := client.Get(ctx, database, metav1.GetOptions{})
		if err != nil {
			return false, err
		}
		var r radapp.Recipe
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, &r)
		return meta.IsStatusConditionTrue(r.Status.Conditions, radapp.ConditionReady), err
	})
}

func (w workloads) createSecret(ctx context.Context, name, password string) error {
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, StringData: map[string]string{"password": password}}
	_, err := w.CoreV1().Secrets(w.namespace).Create(ctx, s, metav1.CreateOptions{})
	return err
}

func workloadName(i int) string { return fmt.Sprintf("web-%d", i) }

// create creates the Deployment with the given number.
func (w workloads) create(ctx context.Context, i int) error {
	_, err := w.AppsV1().Deployments(w.namespace).Create(ctx, w.deployment(i), metav1.CreateOptions{})
	return err
}

func (w workloads) deployment(i int) *appsv1.Deployment {
	d := newDeployment(workloadName(i))
	if w.connected {
		d.Annotations = map[string]string{radapp.AnnotationConnection + database: database}
	} else {
		ref := &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: database}, Key: "password"}
		d.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: passwordVariable, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: ref}}}
	}
	return d
}

// createAll prepares the namespace, creates n Deployments at once and returns the time until all have rolled out.
func (w workloads) createAll(ctx context.Context, n int) (time.Duration, error) {
	if err := w.prepare(ctx); err != nil {
		return 0, err
	}
	return w.rollOut(ctx, n)
}

// rollOut is createAll in a prepared namespace.
func (w workloads) rollOut(ctx context.Context, n int) (time.Duration, error) {
	return w.timeUntil(ctx, n, atRevision(1), func() error {
		return parallel(n, workloadClients, func(i int) error { return w.create(ctx, i) })
	})
}

// adoptAll is like createAll, but annotates each Deployment for adoption and also waits until it is in the catalogue.
func (w workloads) adoptAll(ctx context.Context, n int) (time.Duration, error) {
	if err := w.prepare(ctx); err != nil {
		return 0, err
	}
	return w.timeUntil(ctx, n, func(d *appsv1.Deployment) bool { return atRevision(1)(d) && isReady(d) }, func() error {
		return parallel(n, workloadClients, func(i int) error {
			d := w.deployment(i)
			metav1.SetMetaDataAnnotation(&d.ObjectMeta, radapp.AnnotationEnabled, "true")
			_, err := w.AppsV1().Deployments(w.namespace).Create(ctx, d, metav1.CreateOptions{})
			return err
		})
	})
}

// timeUntil returns the time from calling change until n Deployments have changed to a state that done accepts.
func (w workloads) timeUntil(ctx context.Context, n int, done func(*appsv1.Deployment) bool, change func() error) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	client := w.AppsV1().Deployments(w.namespace)
	list, err := client.List(ctx, metav1.ListOptions{Limit: 1})
	if err != nil {
		return 0, err
	}
	start, finished := time.Now(), map[string]bool{}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(change)
	g.Go(func() error {
		_, err := watchtools.Until(ctx, list.ResourceVersion, &cache.ListWatch{WatchFuncWithContext: client.Watch},
			func(e watch.Event) (bool, error) {
				if d, ok := e.Object.(*appsv1.Deployment); ok && done(d) {
					finished[d.Name] = true
				}
				return len(finished) == n, nil
			})
		return err
	})
	if err := g.Wait(); err != nil {
		return 0, fmt.Errorf("%d of %d Deployments in namespace %s finished: %w", len(finished), n, w.namespace, err)
	}
	return time.Since(start), nil
}

// isReady reports whether the controller has reported a Deployment as Ready.
func isReady(d *appsv1.Deployment) bool {
	return meta.IsStatusConditionTrue(radapp.ParseDeploymentStatus(d.Annotations).Conditions, radapp.ConditionReady)
}

// released reports whether Kubernetes has started to roll out a Deployment that has its variables.
func released(d *appsv1.Deployment) bool {
	return !d.Spec.Paused && d.Status.ObservedGeneration == d.Generation && hasVariable(d, passwordVariable)
}

// atRevision returns a test for a released Deployment whose only pod is available and has the given revision.
func atRevision(revision int) func(*appsv1.Deployment) bool {
	return func(d *appsv1.Deployment) bool {
		return released(d) && d.Annotations["deployment.kubernetes.io/revision"] == fmt.Sprint(revision) &&
			d.Status.Replicas == 1 && d.Status.UpdatedReplicas == 1 && d.Status.AvailableReplicas == 1
	}
}

func newDeployment(name string) *appsv1.Deployment {
	labels := map[string]string{"app": name}
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: appsv1.DeploymentSpec{
			Replicas: ptr.To[int32](1), Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "web", Image: "registry.invalid/web:1"}}}},
		},
	}
}

func newRecipe(name string, spec map[string]any) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "radapp.io/v1alpha3", "kind": "Recipe", "metadata": map[string]any{"name": name}, "spec": spec,
	}}
}
