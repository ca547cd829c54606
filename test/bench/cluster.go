package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/core"
)

// cluster holds the clients of the developer-mode cluster.
type cluster struct {
	kubernetes.Interface
	dynamic dynamic.Interface
	config  *rest.Config
}

// cluster starts developer mode if necessary and returns new clients without rate limits.
func (b *bench) cluster() (c cluster, err error) {
	if err := b.startCluster(); err != nil {
		return c, err
	}
	if c.config, err = clientcmd.BuildConfigFromFlags("", filepath.Join(b.stateDir(), "kubeconfig")); err != nil {
		return c, err
	}
	c.config.QPS = -1
	if c.Interface, err = kubernetes.NewForConfig(c.config); err != nil {
		return c, err
	}
	c.dynamic, err = dynamic.NewForConfig(c.config)
	return c, err
}

// freshCluster is like cluster, but first discards the cluster and the store that earlier parts have filled.
func (b *bench) freshCluster() (cluster, error) {
	if err := b.stopCluster(); err != nil {
		return cluster{}, err
	}
	if err := os.RemoveAll(b.stateDir()); err != nil {
		return cluster{}, err
	}
	return b.cluster()
}

func (c cluster) createNamespace(ctx context.Context, name string) error {
	_, err := c.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	return err
}

// adopt repeatedly creates a Recipe of an inert type together with a connected Deployment, and measures the
// time until the Deployment is available with its variables. The baseline is the same Deployment without
// Radial.
func (b *bench) adopt() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	const rounds = 1 + 21 // The first round is reported separately.
	var with, plain []float64
	sets := 0
	for i := range rounds {
		ns := fmt.Sprintf("bench-%d", i)
		if err := cs.createNamespace(b.ctx, ns); err != nil {
			return err
		}
		took, _, err := b.rollout(cs, ns, "plain", false)
		if err != nil {
			return err
		}
		plain = append(plain, took)
		took, n, err := b.rollout(cs, ns, "web", true)
		if err != nil {
			return err
		}
		with, sets = append(with, took), max(sets, n)
	}
	b.add(result{Name: "Recipe and connected Deployment to Available, first after startup", Value: with[0], Unit: "ms",
		Baseline: plain[0], BaselineName: "the same Deployment without Radial"})
	b.add(result{Name: "Recipe and connected Deployment to Available, median of later rounds", Value: quantile(with[1:], .5), Unit: "ms",
		Baseline: quantile(plain[1:], .5), BaselineName: "the same Deployment without Radial"})
	b.add(result{Name: "ReplicaSets per connected Deployment", Value: float64(sets)}.atMost(1))
	return nil
}

var recipes = schema.GroupVersionResource{Group: "radapp.io", Version: "v1alpha3", Resource: "recipes"}

// rollout creates a Deployment and, if adopted is set, the Recipe that it connects to. It returns the
// milliseconds until the Deployment is available and the number of its ReplicaSets.
func (b *bench) rollout(cs cluster, ns, name string, adopted bool) (float64, int, error) {
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	d := newDeployment(name)
	w, err := cs.AppsV1().Deployments(ns).Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
	if err != nil {
		return 0, 0, err
	}
	defer w.Stop()
	start := time.Now()
	if adopted {
		d.Annotations = map[string]string{"radapp.io/connection-note": "note"}
		r := newRecipe("note", map[string]any{"type": benchType, "parameters": map[string]any{"text": "hello", "url": "redis://example"}})
		if _, err := cs.dynamic.Resource(recipes).Namespace(ns).Create(ctx, r, metav1.CreateOptions{}); err != nil {
			return 0, 0, err
		}
	}
	if _, err := cs.AppsV1().Deployments(ns).Create(ctx, d, metav1.CreateOptions{}); err != nil {
		return 0, 0, err
	}
	for e := range w.ResultChan() {
		d, ok := e.Object.(*appsv1.Deployment)
		if !ok || d.Status.AvailableReplicas != 1 || d.Status.UpdatedReplicas != 1 ||
			d.Status.ObservedGeneration != d.Generation || d.Spec.Paused {
			continue
		}
		took := milliseconds(time.Since(start))
		if adopted && !hasVariable(d, "CONNECTION_NOTE_URL") {
			return 0, 0, errors.New("the Deployment is available without CONNECTION_NOTE_URL")
		}
		rs, err := cs.AppsV1().ReplicaSets(ns).List(ctx, metav1.ListOptions{LabelSelector: "app=" + name})
		if err != nil {
			return 0, 0, err
		}
		return took, len(rs.Items), nil
	}
	return 0, 0, fmt.Errorf("deployment %s/%s was not available within a minute", ns, name)
}

func hasVariable(d *appsv1.Deployment, name string) bool {
	return slices.ContainsFunc(d.Spec.Template.Spec.Containers[0].Env, func(e corev1.EnvVar) bool { return e.Name == name })
}

// allWrites matches every client's writes to the kinds that Radial writes.
const allWrites = `,resource="(deployments|recipes|secrets|events|configmaps|services)".*verb="(POST|PUT|PATCH|APPLY|DELETE)"`

// writesDuring waits for d and returns the number of writes in that time.
func (b *bench) writesDuring(cs cluster, d time.Duration) (float64, error) {
	before, err := b.countRequests(cs, allWrites)
	if err != nil {
		return 0, err
	}
	if err := core.Sleep(b.ctx, d); err != nil {
		return 0, err
	}
	after, err := b.countRequests(cs, allWrites)
	return after - before, err
}

// countRequests returns the API server's count of the requests whose metric labels match a regular expression.
func (b *bench) countRequests(cs cluster, expression string) (float64, error) {
	raw, err := cs.Discovery().RESTClient().Get().AbsPath("/metrics").DoRaw(b.ctx)
	if err != nil {
		return 0, err
	}
	sum, pattern := 0.0, regexp.MustCompile(expression)
	for line := range strings.Lines(string(raw)) {
		if !strings.HasPrefix(line, "apiserver_request_total{") {
			continue
		}
		labels, value, _ := strings.Cut(strings.TrimSpace(line), "} ")
		if pattern.MatchString(labels) {
			v, err := strconv.ParseFloat(value, 64)
			if err != nil {
				return 0, err
			}
			sum += v
		}
	}
	return sum, nil
}

// processes returns the command lines of this run's processes by their ids.
func (b *bench) processes() map[int][]string {
	found := map[int][]string{}
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline") // The pattern is valid.
	for _, file := range files {
		dir, _ := os.Readlink(filepath.Join(filepath.Dir(file), "cwd")) // The arguments of etcd have only relative paths.
		if cmd, err := os.ReadFile(file); err == nil && strings.Contains(string(cmd)+dir, b.stateDir()) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			found[pid] = strings.Split(string(cmd), "\x00")
		}
	}
	return found
}

// pidOf returns the id of the named process of this run.
func (b *bench) pidOf(name string) (int, error) {
	for pid, args := range b.processes() {
		if filepath.Base(args[0]) == name {
			return pid, nil
		}
	}
	return 0, fmt.Errorf("no %s process found for state directory %s", name, b.stateDir())
}

// usage is what the programs of developer mode have done.
type usage struct {
	// writes counts those of the controller to the cluster, and requests those of all clients.
	writes, requests float64
	// cpu has milliseconds by the name of the program, or of the cluster's component.
	cpu map[string]float64
}

// usage returns the usage since the start of developer mode.
func (b *bench) usage(cs cluster) (usage, error) {
	u := usage{cpu: map[string]float64{}}
	for pid, args := range b.processes() {
		name := filepath.Base(args[0])
		if name == "devcluster" && len(args) > 1 {
			name += " " + args[1]
		}
		used, err := cpuTimeOf(pid)
		if err != nil {
			return u, err
		}
		u.cpu[name] += used
	}
	accepted, rejected, err := b.countControllerWrites(cs)
	if u.writes = accepted + rejected; err == nil {
		u.requests, err = b.countRequests(cs, "")
	}
	return u, err
}

// since returns the usage after an earlier one, divided by n.
func (u usage) since(before usage, n float64) usage {
	each := usage{writes: (u.writes - before.writes) / n, requests: (u.requests - before.requests) / n, cpu: map[string]float64{}}
	for name, used := range u.cpu {
		each.cpu[name] = (used - before.cpu[name]) / n
	}
	return each
}

// memoryOf returns a field, in megabytes, of a file in /proc that describes the named process of this run.
func (b *bench) memoryOf(name, file, field string) (float64, error) {
	pid, err := b.pidOf(name)
	if err != nil {
		return 0, err
	}
	return megabytes(fmt.Sprintf("/proc/%d/%s", pid, file), field)
}
