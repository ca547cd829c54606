package operator

import (
	"context"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// collector counts the cached objects on each scrape, so that the gauges cannot drift from the cache.
type collector struct{ *base }

var (
	descServices = prometheus.NewDesc("radial_operator_services", "Number of services by lifecycle.", []string{"lifecycle"}, nil)
	descProjects = prometheus.NewDesc("radial_operator_projects", "Number of projects by lifecycle.", []string{"lifecycle"}, nil)
	descRequests = prometheus.NewDesc("radial_operator_requests", "Number of cloud requests by kind and state: "+
		"Waiting, Ready, Recovered, Failed, or Unanswered after the acknowledgement bound.",
		[]string{"kind", "state"}, nil)
)

// registerMetrics registers the collector. If a process runs several managers, as tests do, the last one is
// measured.
func registerMetrics(mgr manager.Manager, k *base) error {
	return mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
		if err := replaceCollector(ctrlmetrics.Registry, collector{k}); err != nil {
			return err
		}
		<-ctx.Done()
		return nil
	}))
}

// replacing keeps managers that start together from registering between each other's two calls.
var replacing sync.Mutex

func replaceCollector(registry prometheus.Registerer, c collector) error {
	replacing.Lock()
	defer replacing.Unlock()
	registry.Unregister(c)
	return registry.Register(c)
}

// Describe implements prometheus.Collector.
func (collector) Describe(out chan<- *prometheus.Desc) {
	out <- descServices
	out <- descProjects
	out <- descRequests
}

// Collect implements prometheus.Collector.
func (c collector) Collect(out chan<- prometheus.Metric) {
	ctx := context.Background()
	count := func(d *prometheus.Desc, n map[[2]string]int, labels int) {
		for k, v := range n {
			out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(v), k[:labels]...)
		}
	}
	var services v1alpha1.AnkkaServiceList
	if c.List(ctx, &services) == nil {
		n := map[[2]string]int{}
		for i := range services.Items {
			n[[2]string{string(services.Items[i].Status.Lifecycle)}]++
		}
		count(descServices, n, 1)
	}
	var projects v1alpha1.AnkkaProjectList
	if c.List(ctx, &projects) == nil {
		n := map[[2]string]int{}
		for i := range projects.Items {
			n[[2]string{string(projects.Items[i].Status.Lifecycle)}]++
		}
		count(descProjects, n, 1)
	}
	if !c.settings.HasProvider() {
		return
	}
	var requests v1alpha1.CloudResourceList
	if c.List(ctx, &requests) != nil {
		return
	}
	n, now := map[[2]string]int{}, c.now()
	for i := range requests.Items {
		r := &requests.Items[i]
		v := evaluateRequest(r, c.settings.AcknowledgementBound, now)
		state := string(v.Phase)
		if v.Detail == v1alpha1.DetailUnanswered(r.Spec.Provider) {
			state = "Unanswered"
		}
		kind := r.Spec.Kind
		if !v1alpha1.KnownKind(kind) {
			kind = "other"
		}
		n[[2]string{kind, state}]++
	}
	count(descRequests, n, 2)
}
