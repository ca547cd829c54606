package main

import (
	"context"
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

var recipes = schema.GroupVersionResource{Group: "radapp.io", Version: "v1alpha3", Resource: "recipes"}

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
