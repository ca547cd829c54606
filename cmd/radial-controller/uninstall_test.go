//go:build integration

package main

import (
	"errors"
	"math"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/adoption"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// runToEnd runs the program without a server and waits for it to exit.
func runToEnd(t *testing.T, args ...string) error {
	t.Helper()
	p := start(t, "", args...)
	err := <-p.exited
	p.exited = nil
	return err
}

// The test is not parallel, because uninstalling affects the whole cluster.
func TestUninstallLeavesEverythingDeletable(t *testing.T) {
	ns := clustertest.Start(t).Namespace(t, "uninstall")
	must(t, runToEnd(t, "--uninstall", "--namespace", ns)) // It succeeds without a controller and without objects, too.

	newDeployment := func(name string, finalizers ...string) *appsv1.Deployment {
		labels := map[string]string{"app": name}
		d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: name, Finalizers: finalizers}}
		d.Spec.Selector, d.Spec.Template.Labels = &metav1.LabelSelector{MatchLabels: labels}, labels
		d.Spec.Template.Spec.Containers = []corev1.Container{{Name: "main", Image: "app:1"}}
		must(t, install.admin.Create(t.Context(), d))
		return d
	}
	controller, web := newDeployment("radial-controller"), newDeployment("web", adoption.Finalizer, "example.com/other")
	held := metav1.ObjectMeta{Namespace: ns, Name: "held", Annotations: map[string]string{radapp.AnnotationHeld: "2"}}
	set := &appsv1.StatefulSet{ObjectMeta: *held.DeepCopy()}
	set.Spec.Selector, set.Spec.Template = web.Spec.Selector, web.Spec.Template
	set.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: ptr.To[int32](math.MaxInt32)}
	agent := &appsv1.DaemonSet{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "agent"}}
	agent.Annotations, agent.Spec.UpdateStrategy.Type = map[string]string{radapp.AnnotationEnabled: "true"}, "OnDelete"
	agent.Spec.Selector, agent.Spec.Template = web.Spec.Selector, *web.Spec.Template.DeepCopy()
	agent.Spec.Template.Annotations = map[string]string{radapp.AnnotationHeldRevision: "1"}
	must(t, install.admin.Create(t.Context(), agent))
	withoutPods := &batchv1.Job{ObjectMeta: *held.DeepCopy(), Spec: batchv1.JobSpec{Parallelism: ptr.To[int32](0)}}
	held.Annotations[radapp.AnnotationHeld] = "true"
	job := &batchv1.Job{ObjectMeta: held, Spec: batchv1.JobSpec{Suspend: ptr.To(true), Template: *web.Spec.Template.DeepCopy()}}
	job.Finalizers, job.Spec.Template.Spec.RestartPolicy = []string{adoption.Finalizer}, corev1.RestartPolicyNever
	must(t, install.admin.Create(t.Context(), set))
	withoutPods.Name, withoutPods.Spec.Template = "without-pods", *job.Spec.Template.DeepCopy()
	must(t, install.admin.Create(t.Context(), job))
	must(t, install.admin.Create(t.Context(), withoutPods))
	recipe := &radapp.Recipe{
		ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "db", Finalizers: []string{radapp.RecipeFinalizer}},
		Spec:       radapp.RecipeSpec{Type: "Applications.Datastores/redisCaches"},
	}
	must(t, install.admin.Create(t.Context(), recipe))
	must(t, install.admin.Delete(t.Context(), recipe))
	template := &radapp.DeploymentTemplate{
		ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "app", Finalizers: []string{radapp.TemplateFinalizer}},
		Spec:       radapp.DeploymentTemplateSpec{Template: "{}"},
	}
	must(t, errors.Join(install.admin.Create(t.Context(), template), install.admin.Delete(t.Context(), template)))
	must(t, runToEnd(t, "--uninstall", "--namespace", ns))

	read := func(o kube.Object) error { return install.admin.Get(t.Context(), kube.ObjectKeyFromObject(o), o) }
	must(t, read(controller))
	if *controller.Spec.Replicas != 0 || controller.Status.Replicas != 0 {
		t.Errorf("the controller still runs: %+v", controller.Status)
	}
	must(t, read(web))
	if !slices.Equal(web.Finalizers, []string{"example.com/other"}) || web.Generation != 1 {
		t.Errorf("finalizers %v, generation %d; want only the foreign finalizer and an unchanged spec", web.Finalizers, web.Generation)
	}
	must(t, read(set))
	must(t, read(job))
	if partition := *set.Spec.UpdateStrategy.RollingUpdate.Partition; partition != 2 || *job.Spec.Suspend || len(job.Finalizers) > 0 {
		t.Errorf("partition %d, suspend %t, finalizers %v; want 2, false and none", partition, *job.Spec.Suspend, job.Finalizers)
	}
	if must(t, read(agent)); len(agent.Spec.Template.Annotations) > 0 || agent.Spec.UpdateStrategy.Type != "OnDelete" {
		t.Errorf("the DaemonSet has %v and %s, want no held revision and its own strategy",
			agent.Spec.Template.Annotations, agent.Spec.UpdateStrategy.Type)
	}
	if must(t, read(withoutPods)); *withoutPods.Spec.Parallelism != 2 {
		t.Errorf("got the parallelism %d, want the user's 2", *withoutPods.Spec.Parallelism)
	}
	for _, deleted := range []kube.Object{recipe, template} {
		if err := read(deleted); !apierrors.IsNotFound(err) {
			t.Errorf("the deleted %T is still there: %v", deleted, err)
		}
	}
}
