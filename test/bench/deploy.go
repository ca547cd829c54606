package main

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
)

const (
	deployCount       = 200
	deployConcurrency = 16
)

var configMaps = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}

var deployTemplate = fmt.Appendf(nil,
	`{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{"k":{"provider":"Kubernetes","version":"1.0.0"}},
		"resources":{"m":{"copy":{"name":"m","count":%d},"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"[format('m-{0}', copyIndex())]","labels":{"n":"[string(copyIndex())]"}},`+
		`"data":{"text":"[format('value {0}', copyIndex())]"}}}}}`, deployCount)

// deploy measures a template that creates 200 ConfigMaps in a copy loop, and then an unchanged redeployment.
// The baseline is a plain client that applies them with the same concurrency. The two alternate and use
// separate namespaces.
func (b *bench) deploy() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	engine := deploy.New(deploy.EngineOptions{Parallel: deployConcurrency, Resolver: scope.NewResolver(map[string]scope.Connect{
		core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New(core.LocalCluster, cs.config, kubernetes.Options{})
		},
	})})
	const rounds = 5
	var journal []core.Output
	var created, reapplied, createdBaseline, reappliedBaseline []float64
	for i := range rounds {
		for j, measure := range []struct {
			what        string
			run         func(ns string, n int) error
			first, next *[]float64
		}{
			{"bare", func(ns string, _ int) error { return applyAll(b.ctx, cs.dynamic, ns) }, &createdBaseline, &reappliedBaseline},
			{"template", func(ns string, n int) error {
				if n == 0 {
					journal = nil
				}
				res, err := engine.Deploy(b.ctx, deploy.Request{Name: "bench", Template: deployTemplate, Base: extension.Scope{Namespace: ns},
					Run: fmt.Sprint(n), Seed: []byte(ns), Previous: journal,
					Record: func(context.Context, []core.Output, []core.ID) error { return nil }})
				if err == nil {
					journal = res.Journal
				}
				if err == nil && len(res.Resources) != deployCount {
					err = fmt.Errorf("the template deployed an unexpected number of resources: %d", len(res.Resources))
				}
				return err
			}, &created, &reapplied},
		} {
			ns := fmt.Sprintf("deploy-%s-%d", measure.what, i)
			if err := cs.createNamespace(b.ctx, ns); err != nil {
				return err
			}
			for n, times := range []*[]float64{measure.first, measure.next} {
				start := time.Now()
				if err := measure.run(ns, n); err != nil {
					return fmt.Errorf("%s, round %d.%d: %w", measure.what, i, j, err)
				}
				*times = append(*times, milliseconds(time.Since(start)))
			}
		}
	}
	b.add(result{Name: fmt.Sprintf("deploy a template of %d ConfigMaps, median", deployCount), Value: quantile(created, 0.5), Unit: "ms",
		Baseline: quantile(createdBaseline, 0.5), BaselineName: "direct server-side applies"}.ratioAtMost(1.5))
	b.add(result{Name: "redeploy the unchanged template, median", Value: quantile(reapplied, 0.5), Unit: "ms",
		Baseline: quantile(reappliedBaseline, 0.5), BaselineName: "repeated direct server-side applies"})
	return nil
}

// applyAll creates the ConfigMaps of deployTemplate with server-side apply.
func applyAll(ctx context.Context, client dynamic.Interface, ns string) error {
	return parallel(deployCount, deployConcurrency, func(i int) error {
		o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap",
			"metadata": map[string]any{"name": fmt.Sprintf("m-%d", i), "namespace": ns, "labels": map[string]any{"n": fmt.Sprint(i)}},
			"data":     map[string]any{"text": fmt.Sprintf("value %d", i)}}}
		_, err := client.Resource(configMaps).Namespace(ns).Apply(ctx, o.GetName(), o, metav1.ApplyOptions{FieldManager: "bench"})
		return err
	})
}
