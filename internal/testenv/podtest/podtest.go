// Package podtest runs the pods of a recipe with real programs, without a container engine and without a cluster.
//
// Each pod has a network namespace and an address, and each container has its own root directory and processes. A pod
// gets its commands, variables, user, volumes and probes from its template. The programs are those that `make databases`
// installs, with the machine's tools and libraries, laid out as in the official image. As under containerd, a container may open 1,024
// files until it raises that limit, and the timeout of a probe kills only its first process. The machine's network is not changed.
//
// There are no controllers, so a test decides when each pod starts and ends:
//
//	c := podtest.New(t)
//	db := c.Recipe("redis", "Radius.Data/redisCaches", "db")
//	result := db.Deploy(nil, map[string]any{"replicas": 2})
//	c.Rollout(db.Name)
//	c.Pod(db.Name + "-0").Kill()
//	c.DeleteClaim("data-" + db.Name + "-0")
//	c.Start(db.Name + "-0").WaitReady()
//	out, err := c.Run("redis:7.4", `redis-cli -u "$1" get key`, result.Secrets["url"].(string))
//
// A test is skipped if it does not run as root on Linux, or if a program is not installed.
package podtest

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/internal/testenv/tier"
)

// Namespace is the namespace of all objects, unless a test sets [Cluster.Namespace].
const Namespace = "shop"

// Cluster holds the objects, volumes and pods of one namespace. Its methods must be called by the test's goroutine.
type Cluster struct {
	// Namespace is part of the host names. Change it only before the first pod starts.
	Namespace string

	t       testing.TB
	dir     string
	network *network
	cgroup  cgroup

	mu      sync.Mutex
	objects map[string]map[string]any // by Kind/name
	pods    map[string]*Pod
	created int // the number of pods so far
}

// New returns an empty cluster. At the end of the test its pods are killed, and their logs are shown if it failed.
func New(t testing.TB) *Cluster {
	t.Helper()
	tier.RequireSlow(t, "real pods")
	if os.Geteuid() != 0 {
		t.Skip("pods with their own users and namespaces need root on Linux")
	}
	const check = "ip link add name pods type bridge && ip link add name v1 type veth peer name v2 && setpriv --version && nsenter --version"
	if out, err := exec.Command("unshare", "--net", "--mount", "--pid", "--fork", "sh", "-c", check).CombinedOutput(); err != nil {
		t.Skipf("this machine cannot make the namespaces of pods, which need util-linux and iproute2: %v: %s", err, out)
	}
	c := &Cluster{Namespace: Namespace, t: t, dir: t.TempDir(), objects: map[string]map[string]any{}, pods: map[string]*Pod{}}
	var err error
	c.network, err = newNetwork(filepath.Join(c.dir, "hosts"))
	c.must(err)
	t.Cleanup(c.network.close)
	return c
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// Apply stores objects, such as Secrets, Services and StatefulSets, in place of those with the same kind and name. It
// starts no pod. A container reads its Secrets whenever it starts.
func (c *Cluster) Apply(objects ...map[string]any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range objects {
		u := unstructured.Unstructured{Object: o}
		c.objects[u.GetKind()+"/"+u.GetName()] = o
	}
	c.publish()
}

// Get decodes an object, which must exist.
func (c *Cluster) Get(kind, name string, into any) {
	c.t.Helper()
	c.must(c.get(kind, name, into))
}

func (c *Cluster) get(kind, name string, into any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	o, ok := c.objects[kind+"/"+name]
	if !ok {
		return fmt.Errorf("there is no %s %s", kind, name)
	}
	return runtime.DefaultUnstructuredConverter.FromUnstructured(o, into)
}

// Claim returns the directory of a PersistentVolumeClaim. A pod that mounts it creates it if it is missing.
func (c *Cluster) Claim(name string) string { return filepath.Join(c.dir, "claims", name) }

// DeleteClaim deletes the contents of a claim, as the loss of a volume does. No pod may be using it.
func (c *Cluster) DeleteClaim(name string) {
	c.t.Helper()
	c.must(os.RemoveAll(c.Claim(name)))
}

// Pod returns the pod with a name, or nil if there is none.
func (c *Cluster) Pod(name string) *Pod {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.pods[name]
}

// Start creates a pod of a StatefulSet, such as NAME-0, from its current template. It does not wait for the pod.
func (c *Cluster) Start(name string) *Pod {
	c.t.Helper()
	return c.StartPod(name, c.TemplateOf(name))
}

// TemplateOf returns the template of a pod of a StatefulSet, with what the controller adds for that pod.
func (c *Cluster) TemplateOf(name string) corev1.PodTemplateSpec {
	c.t.Helper()
	at := max(0, strings.LastIndex(name, "-"))
	var set appsv1.StatefulSet
	c.Get("StatefulSet", name[:at], &set)
	pod := set.Spec.Template
	pod.Labels = labels.Merge(pod.Labels, labels.Set{appsv1.PodIndexLabel: name[at+1:], appsv1.StatefulSetPodNameLabel: name})
	pod.Spec.Subdomain = set.Spec.ServiceName
	for _, claim := range set.Spec.VolumeClaimTemplates {
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: claim.Name, VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name + "-" + name},
		}})
	}
	return pod
}

// Rollout does the work of the controller for a StatefulSet: it starts the missing pods at once, replaces those with an
// older template from the last to the first, and waits until all are ready. It returns them in the order of their names.
func (c *Cluster) Rollout(name string) []*Pod {
	c.t.Helper()
	var set appsv1.StatefulSet
	c.Get("StatefulSet", name, &set)
	pods := make([]*Pod, *set.Spec.Replicas)
	for i := range pods {
		if pods[i] = c.Pod(name + "-" + strconv.Itoa(i)); pods[i] == nil {
			pods[i] = c.Start(name + "-" + strconv.Itoa(i))
		}
	}
	for i, pod := range slices.Backward(pods) {
		if !equality.Semantic.DeepEqual(pod.template, c.TemplateOf(pod.Name)) {
			pod.Stop()
			pods[i] = c.Start(pod.Name)
		}
		pods[i].WaitReady()
	}
	for _, pod := range pods {
		pod.WaitReady()
	}
	return pods
}

// RunPod runs a pod once, as a Job does, and returns its log. The error says that a container failed.
func (c *Cluster) RunPod(name string, template corev1.PodTemplateSpec) (log string, err error) {
	c.t.Helper()
	template.Spec.RestartPolicy = corev1.RestartPolicyNever
	pod := c.StartPod(name, template)
	err = pod.Wait()
	pod.Kill()
	return pod.Log(), err
}

// Run runs a bash script with the programs of an image in a pod of its own, as a client would, and returns its trimmed
// standard output. The script gets args as $1 and so on, and stops at the first command that fails.
func (c *Cluster) Run(image, script string, args ...string) (string, error) {
	c.t.Helper()
	name := "client-" + strings.NewReplacer("/", "-", ":", "-", ".", "-").Replace(image)
	pod := c.Pod(name)
	if pod == nil {
		pod = c.StartPod(name, corev1.PodTemplateSpec{Spec: corev1.PodSpec{
			SecurityContext: &corev1.PodSecurityContext{RunAsUser: new(int64(999)), RunAsGroup: new(int64(999))},
			Containers: []corev1.Container{{
				Name: "client", Image: image, Command: []string{machine + "sleep", "infinity"}, WorkingDir: "/tmp",
				Env: []corev1.EnvVar{{Name: "HOME", Value: "/tmp"}},
			}},
		}})
		pod.WaitReady()
	}
	return pod.Exec(script, args...)
}

// publish writes the host names of all pods and Services. The caller holds c.mu.
//
// A Service leads to the last of its ready pods, so that a client fails if it assumes that it reaches the first.
func (c *Cluster) publish() {
	var lines []string
	names := slices.Sorted(maps.Keys(c.pods))
	for _, key := range slices.Sorted(maps.Keys(c.objects)) {
		var s corev1.Service
		if !strings.HasPrefix(key, "Service/") || runtime.DefaultUnstructuredConverter.FromUnstructured(c.objects[key], &s) != nil {
			continue
		}
		host, address := s.Name+"."+c.Namespace+".svc", ""
		for _, name := range names {
			p := c.pods[name]
			if !labels.SelectorFromSet(s.Spec.Selector).Matches(labels.Set(p.template.Labels)) || !p.ready && !s.Spec.PublishNotReadyAddresses {
				continue
			}
			if address = p.link.address; s.Spec.ClusterIP == corev1.ClusterIPNone && p.template.Spec.Subdomain == s.Name {
				lines = append(lines, fmt.Sprintf("%s %s.%s.cluster.local %[2]s.%[3]s", address, name, host))
			}
		}
		if address != "" {
			lines = append(lines, fmt.Sprintf("%s %s.cluster.local %[2]s %s", address, host, s.Name))
		}
	}
	for _, name := range names {
		lines = append(lines, c.pods[name].link.address+" "+name)
	}
	if err := c.network.publish(lines); err != nil {
		c.t.Error(err)
	}
}
