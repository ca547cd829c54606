package twin

import (
	"encoding/json"
	"slices"
	"strconv"
	"sync"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/promises/oracle"
)

// recorder remembers every pod of the chart and every version of a Secret, so that it can tell the variables of a pod that is gone.
type recorder struct {
	mu sync.Mutex
	// pods has each pod as it was created, by namespace. secrets has the versions of each Secret in order; a deleted one has no data.
	pods    map[string][]*corev1.Pod
	secrets map[client.ObjectKey][]*corev1.Secret
}

func record(t *testing.T, kube kubernetes.Interface) *recorder {
	c := &recorder{pods: map[string][]*corev1.Pod{}, secrets: map[client.ObjectKey][]*corev1.Secret{}}
	follow := func(resource string, kind runtime.Object, filter func(*metav1.ListOptions), handler cache.ResourceEventHandlerFuncs) {
		_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
			ListerWatcher: cache.NewFilteredListWatchFromClient(kube.CoreV1().RESTClient(), resource, metav1.NamespaceAll, filter),
			ObjectType:    kind, Handler: handler,
		})
		go informer.RunWithContext(t.Context())
		wait.Until(t, "the watch of "+resource, informer.HasSynced)
	}

	follow("pods", &corev1.Pod{}, func(o *metav1.ListOptions) { o.LabelSelector = "app" }, cache.ResourceEventHandlerFuncs{AddFunc: c.add})
	follow("secrets", &corev1.Secret{}, func(o *metav1.ListOptions) { o.LabelSelector = "owner!=helm" }, cache.ResourceEventHandlerFuncs{
		AddFunc:    c.add,
		UpdateFunc: func(_, object any) { c.add(object) },
		DeleteFunc: func(object any) {
			if secret, ok := object.(*corev1.Secret); ok {
				c.add(&corev1.Secret{ObjectMeta: secret.ObjectMeta})
			}
		},
	})
	return c
}

func (c *recorder) add(object any) {
	c.mu.Lock()
	defer c.mu.Unlock()

	switch o := object.(type) {
	case *corev1.Pod:
		c.pods[o.Namespace] = append(c.pods[o.Namespace], o)
	case *corev1.Secret:
		key := client.ObjectKeyFromObject(o)
		c.secrets[key] = append(c.secrets[key], o)
	}
}

// number reads a number that Kubernetes or the chart has written. It is 0 if there is none.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// version resolves the variables of a pod when it was created, or those of a template now. The caller holds the lock.
// The cluster has one etcd, so the resource versions of different kinds are in one order.
func (c *recorder) version(namespace string, pod metav1.ObjectMeta, spec corev1.PodSpec) oracle.Version {
	data := func(name string) map[string][]byte {
		for _, secret := range slices.Backward(c.secrets[client.ObjectKey{Namespace: namespace, Name: name}]) {
			if pod.ResourceVersion == "" || number(secret.ResourceVersion) < number(pod.ResourceVersion) {
				return secret.Data
			}
		}
		return nil
	}

	container := spec.Containers[0]
	variables := map[string]string{}
	for _, source := range container.EnvFrom {
		for key, value := range data(source.SecretRef.Name) {
			variables[key] = string(value)
		}
	}
	for _, variable := range container.Env {
		variables[variable.Name] = variable.Value
		if from := variable.ValueFrom; from != nil && from.SecretKeyRef != nil {
			variables[variable.Name] = string(data(from.SecretKeyRef.Name)[from.SecretKeyRef.Key])
		}
	}

	return oracle.Version{
		Image: container.Image, Restart: pod.Annotations["kubectl.kubernetes.io/restartedAt"],
		Size: variables["CONNECTION_DB_CAPACITY"], Password: variables["CONNECTION_CACHE_PASSWORD"],
	}
}

// describe returns what the oracle needs to know about the application and its current pods.
func (c *recorder) describe(namespace string, d *appsv1.Deployment, pods []corev1.Pod) (seen oracle.Side) {
	c.mu.Lock()
	defer c.mu.Unlock()

	versions := map[string]oracle.Version{}
	for _, p := range c.pods[namespace] {
		versions[p.Name] = c.version(namespace, p.ObjectMeta, p.Spec)
		seen.Started = append(seen.Started, oracle.Pod{Version: versions[p.Name], Migration: number(p.Labels["step"])})
	}
	for _, p := range pods {
		seen.Pods = append(seen.Pods, oracle.Pod{Version: versions[p.Name], Ready: isReady(p)})
	}
	if d.Name == "" {
		return seen
	}

	seen.Template = c.version(namespace, d.Spec.Template.ObjectMeta, d.Spec.Template.Spec)
	seen.Replicas = int(*d.Spec.Replicas)
	seen.Available = int(d.Status.AvailableReplicas)
	seen.Held = d.Annotations["radapp.io/held"] != ""
	seen.Labeled = d.Labels["radapp.io/bypass-hold"] != ""
	seen.Misspelt = d.Annotations["radapp.io/connection-db"] == "bd"
	seen.Busy = d.Status.ObservedGeneration != d.Generation || int(d.Status.Replicas) != len(pods)
	return seen
}

func isReady(p corev1.Pod) bool {
	return p.DeletionTimestamp == nil && len(p.Status.ContainerStatuses) > 0 && p.Status.ContainerStatuses[0].Ready
}

// pods returns the current pods that match a selector.
func (r *run) pods(s *side, selector string) []corev1.Pod {
	list, err := r.Admin.CoreV1().Pods(s.namespace).List(r.t.Context(), metav1.ListOptions{LabelSelector: selector})
	r.must(err)
	return list.Items
}

// application returns the Deployment, or one with the fields that the StatefulSet shares with it. It is empty if there is neither.
func (r *run) application(s *side) *appsv1.Deployment {
	if r.values.kind != "StatefulSet" {
		d, err := r.Admin.AppsV1().Deployments(s.namespace).Get(r.t.Context(), "web", metav1.GetOptions{})
		r.must(client.IgnoreNotFound(err))
		return d
	}

	set, err := r.Admin.AppsV1().StatefulSets(s.namespace).Get(r.t.Context(), "web", metav1.GetOptions{})
	r.must(client.IgnoreNotFound(err))
	return &appsv1.Deployment{
		ObjectMeta: set.ObjectMeta,
		Spec:       appsv1.DeploymentSpec{Replicas: set.Spec.Replicas, Template: set.Spec.Template},
		Status: appsv1.DeploymentStatus{
			ObservedGeneration: set.Status.ObservedGeneration, Replicas: set.Status.Replicas, AvailableReplicas: set.Status.AvailableReplicas,
		},
	}
}

// scheduleStopped reports whether the CronJob would start no Job with its variables.
func (r *run) scheduleStopped(s *side) bool {
	job, err := r.Admin.BatchV1().CronJobs(s.namespace).Get(r.t.Context(), "report", metav1.GetOptions{})
	if err != nil {
		r.must(client.IgnoreNotFound(err))
		return true
	}

	r.recorder.mu.Lock()
	defer r.recorder.mu.Unlock()
	template := job.Spec.JobTemplate.Spec.Template
	return *job.Spec.Suspend || r.recorder.version(s.namespace, template.ObjectMeta, template.Spec).Size == ""
}

func (r *run) volumeHasGrown() bool {
	claim, err := r.Admin.CoreV1().PersistentVolumeClaims(r.radial.namespace).Get(r.t.Context(), "data-store-0", metav1.GetOptions{})
	r.must(err)
	return claim.Status.Capacity.Storage().String() == "2Gi"
}

// look reads the state of a side.
func (r *run) look(s *side) oracle.Side {
	ctx := r.t.Context()
	seen := r.recorder.describe(s.namespace, r.application(s), r.pods(s, "app=web"))
	if s == r.twin {
		return seen
	}

	seen.ScheduleStopped = r.values.cronjob && r.scheduleStopped(s)

	database, err := r.Admin.CoreV1().ConfigMaps(s.namespace).Get(ctx, "database", metav1.GetOptions{})
	r.must(client.IgnoreNotFound(err))
	seen.Database = string(database.UID)

	claim, err := r.Admin.CoreV1().PersistentVolumeClaims(s.namespace).Get(ctx, "database", metav1.GetOptions{})
	r.must(client.IgnoreNotFound(err))
	seen.Volume = claim.Spec.VolumeName

	raw, err := r.Admin.Discovery().RESTClient().Get().AbsPath("/apis/radapp.io/v1/namespaces", s.namespace, "recipes/db").DoRaw(ctx)
	if err != nil {
		r.must(client.IgnoreNotFound(err))
		return seen
	}

	var recipe struct {
		Metadata struct{ Generation int }
		Spec     struct{ Parameters struct{ Size string } }
		Status   struct {
			ObservedGeneration int
			Conditions         []metav1.Condition
		}
	}
	r.must(json.Unmarshal(raw, &recipe))
	seen.Declared = r.values.size
	seen.Requested = recipe.Spec.Parameters.Size
	seen.Provisioned = recipe.Status.ObservedGeneration == recipe.Metadata.Generation &&
		meta.IsStatusConditionTrue(recipe.Status.Conditions, "Ready")
	return seen
}
