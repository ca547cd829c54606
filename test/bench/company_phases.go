package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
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
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/contexts"
)

const (
	// stepTimeout limits the wait for one namespace, for one member and for the dashboard.
	stepTimeout = 2 * time.Minute
	// quietTime is how long a controller must have done nothing to count as finished. Its objects may be waiting for a batch of reads.
	quietTime = 4 * time.Second
	// progressInterval is the number of namespaces between two reports of progress.
	progressInterval = 200
)

// adopt fills the namespaces, 16 at a time, and lets the members join at even intervals.
func (c *company) adopt(ctx context.Context) error {
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	var ready readyObjects
	if err := c.watchReadiness(watching, &ready); err != nil {
		return err
	}
	discovery, err := c.readDiscovery(ctx)
	if err != nil {
		return err
	}
	start := time.Now()
	return parallel(c.namespaces, workloadClients, func(i int) error {
		if i > 0 && i%progressInterval == 0 {
			cost, err := c.used(ctx)
			if err != nil {
				return err
			}
			cost.took = time.Since(start)
			fmt.Fprintf(os.Stderr, "      at namespace %d: %s\n", i, cost)
		}
		if i%namespacesPerMember == 0 {
			if err := c.addMember(ctx, fmt.Sprintf("member%d", i/namespacesPerMember), discovery); err != nil {
				return err
			}
		}
		return c.fillNamespace(ctx, i, &ready)
	})
}

// fillNamespace creates a Recipe and, when that is Ready, its Deployments. It returns when those are released.
func (c *company) fillNamespace(ctx context.Context, number int, ready *readyObjects) error {
	namespace, previous := fmt.Sprint("team", number), fmt.Sprint("team", (number+c.namespaces-1)%c.namespaces)
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if err := c.kube.createNamespace(ctx, namespace); err != nil {
		return err
	}
	recipe := newRecipe(database, map[string]any{"type": cacheType})
	if _, err := c.kube.dynamic.Resource(recipes).Namespace(namespace).Create(ctx, recipe, metav1.CreateOptions{}); err != nil {
		return err
	}
	if err := ready.await(ctx, namespace, database); err != nil {
		return err
	}
	var group errgroup.Group
	for i := range workloadsPerNamespace {
		group.Go(func() error {
			d := workloads{connected: true}.deployment(i)
			d.Spec.Replicas = new(int32(0))
			d.Spec.Template.Spec.Containers[0].Env = addressesOf(i, previous)
			if _, err := c.kube.CoreV1().Services(namespace).Create(ctx, serviceOf(d), metav1.CreateOptions{}); err != nil {
				return err
			}
			if _, err := c.kube.AppsV1().Deployments(namespace).Create(ctx, d, metav1.CreateOptions{}); err != nil {
				return err
			}
			return ready.await(ctx, namespace, d.Name)
		})
	}
	return group.Wait()
}

// addressesOf returns the addresses of a workload: of its neighbour, of its namesake in another namespace, and of an external host.
func addressesOf(i int, otherNamespace string) []corev1.EnvVar {
	return []corev1.EnvVar{
		{Name: "NEIGHBOUR_ADDR", Value: workloadName((i+1)%workloadsPerNamespace) + ":80"},
		{Name: "PARTNER_URL", Value: "http://" + workloadName(i) + "." + otherNamespace + ".svc/v1"},
		{Name: "PAYMENTS_HOST", Value: "payments.invalid"},
	}
}

// serviceOf returns a Service for a Deployment. It is headless, because the cluster has too few addresses for all.
func serviceOf(d *appsv1.Deployment) *corev1.Service {
	return &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: d.Name}, Spec: corev1.ServiceSpec{
		ClusterIP: corev1.ClusterIPNone, Selector: d.Spec.Template.Labels, Ports: []corev1.ServicePort{{Port: 80}},
	}}
}

// readyObjects has a channel for each Recipe and Deployment, which is closed when the controller has reported it as Ready.
type readyObjects struct{ channels sync.Map }

type readySignal struct {
	done chan struct{}
	once sync.Once
}

func (r *readyObjects) signalOf(namespace, name string) *readySignal {
	s, _ := r.channels.LoadOrStore(namespace+"/"+name, &readySignal{done: make(chan struct{})})
	return s.(*readySignal)
}

func (r *readyObjects) report(namespace, name string) {
	s := r.signalOf(namespace, name)
	s.once.Do(func() { close(s.done) })
}

func (r *readyObjects) await(ctx context.Context, namespace, name string) error {
	select {
	case <-r.signalOf(namespace, name).done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%s/%s is not Ready: %w", namespace, name, ctx.Err())
	}
}

func (r *readyObjects) observe(e watch.Event) (done bool, err error) {
	var conditions []metav1.Condition
	var object metav1.Object
	switch o := e.Object.(type) {
	case *metav1.PartialObjectMetadata:
		if _, held := o.Annotations[radapp.AnnotationHeld]; !held {
			object, conditions = o, radapp.ParseDeploymentStatus(o.Annotations).Conditions
		}
	case *unstructured.Unstructured:
		var recipe radapp.Recipe
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &recipe)
		object, conditions = o, recipe.Status.Conditions
	}
	if meta.IsStatusConditionTrue(conditions, radapp.ConditionReady) {
		r.report(object.GetNamespace(), object.GetName())
	}
	return false, err
}

func (c *company) watchReadiness(ctx context.Context, ready *readyObjects) error {
	deployments := metadata.NewForConfigOrDie(c.kube.config).Resource(appsv1.SchemeGroupVersion.WithResource("deployments"))
	list, err := deployments.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, open := range []cache.WatchFuncWithContext{deployments.Watch, c.kube.dynamic.Resource(recipes).Watch} {
		c.goUntilDone(ctx, "a watch", func(ctx context.Context) error {
			_, err := watchtools.Until(ctx, list.ResourceVersion, &cache.ListWatch{WatchFuncWithContext: open}, ready.observe)
			return err
		})
	}
	return nil
}

// viewer holds what a dashboard knows.
type viewer struct {
	mu sync.Mutex
	// unknown says for each node whether its health is unknown or its edges are incomplete, and found counts its found edges.
	unknown map[string]bool
	found   map[string]int
	synced  bool
}

func (v *viewer) apply(e arm.TopologyEvent) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if e.Reset {
		v.unknown, v.found = map[string]bool{}, map[string]int{}
	}
	for _, n := range e.Nodes {
		v.unknown[n.ID] = n.Health == arm.HealthUnknown || n.Incomplete != ""
		v.found[n.ID] = len(slices.DeleteFunc(n.Edges, func(e arm.TopologyEdge) bool { return e.Kind != arm.EdgeFound }))
	}
	for _, id := range e.Removed {
		delete(v.unknown, id)
		delete(v.found, id)
	}
	v.synced = e.Synced || v.synced && !e.Reset
}

// count returns no nodes while a snapshot is incomplete.
func (v *viewer) count() (nodes, unknown int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.synced {
		return 0, 0
	}
	for _, is := range v.unknown {
		if is {
			unknown++
		}
	}
	return len(v.unknown), unknown
}

func (v *viewer) foundEdges() (n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, edges := range v.found {
		n += edges
	}
	return n
}

// openDashboard opens the topology stream for the rest of the run, and waits until the health of every node is known. The
// totals report the nodes whose health stays unknown.
func (c *company) openDashboard(ctx context.Context) error {
	c.goUntilDone(ctx, "the topology stream", func(ctx context.Context) error {
		url := c.url + arm.TopologyPath + "?" + arm.FoundParameter + "=true"
		body, err := get(ctx, contexts.FileTransport(c.path("tls/ca.crt"), c.path(rootAccount+".token")), url)
		if err != nil {
			return err
		}
		defer body.Close()
		for events := json.NewDecoder(body); ; {
			var e arm.TopologyEvent
			if err := events.Decode(&e); err != nil {
				return err
			}
			c.dashboard.apply(e)
		}
	})
	err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, stepTimeout, false, func(context.Context) (bool, error) {
		nodes, unknown := c.dashboard.count()
		return nodes > 0 && unknown == 0, c.failure()
	})
	if nodes, _ := c.dashboard.count(); nodes < c.workloads() {
		return errors.Join(fmt.Errorf("the topology has only %d nodes", nodes), err)
	}
	return ctx.Err()
}

func get(ctx context.Context, transport http.RoundTripper, url string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("GET %s: %s", url, response.Status), response.Body.Close())
	}
	return response.Body, nil
}

// restartController returns when a new controller has reconciled every object. It fails if that has started an operation.
func (c *company) restartController(ctx context.Context) error {
	var before, after int
	const lastOperation = `SELECT max(seq) FROM operations`
	if err := c.db.QueryRowContext(ctx, lastOperation).Scan(&before); err != nil {
		return err
	}
	c.controller.Terminate()
	if err := c.startController(ctx); err != nil {
		return err
	}
	last, changed := 0, time.Now()
	err := wait.PollUntilContextCancel(ctx, time.Second, false, func(ctx context.Context) (bool, error) {
		finished, pending, err := c.countReconciles(ctx)
		if finished != last || pending > 0 {
			last, changed = finished, time.Now()
		}
		return finished >= c.workloads()+c.namespaces && time.Since(changed) >= quietTime, err
	})
	if err != nil {
		return err
	}
	err = c.db.QueryRowContext(ctx, lastOperation).Scan(&after)
	if err == nil && after != before {
		err = fmt.Errorf("the restart has started %d operations", after-before)
	}
	return err
}

// uncompressed reads the controller's metrics, whose compression would count as a cost of its restart.
var uncompressed = &http.Transport{DisableCompression: true}

func (c *company) countReconciles(ctx context.Context) (finished, pending int, err error) {
	body, err := get(ctx, uncompressed, "http://"+c.metrics+"/metrics")
	if err != nil {
		return 0, 0, err
	}
	defer body.Close()
	text, err := io.ReadAll(body)
	sums := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		name, _, _ := strings.Cut(line, "{")
		value, _ := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, ' ')+1:]), 64) // A comment counts as zero.
		sums[name] += value
	}
	return int(sums["controller_runtime_reconcile_total"]), int(sums["workqueue_depth"] + sums["controller_runtime_active_workers"]), err
}
