package main

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/stack/filerecords"
	"github.com/radial-project/radial/internal/engine/stack/local"
)

const (
	stackRetained = 1000
	stackDeleted  = 1000
	stackNested   = 3
)

// stack measures an update of a stack of three nested templates that retains 1,000 ConfigMaps and deletes
// 1,000, both with the retained ones unchanged and with all of them modified. The baseline is a plain client
// that applies and deletes as many with the same concurrency. The two alternate and use separate namespaces.
func (b *bench) stack() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	counted := countReadsAndDeletes(cs.config)
	const rounds = 3
	var measured, changed, baseline []float64
	calls := 0.0
	for i := range rounds {
		ns := fmt.Sprintf("stack-%d", i)
		for _, name := range []string{ns, ns + "-bare"} {
			if err := cs.createNamespace(b.ctx, name); err != nil {
				return err
			}
		}
		took, err := stackBaseline(b.ctx, cs.dynamic, ns+"-bare")
		if err != nil {
			return err
		}
		baseline = append(baseline, took)
		stacks := local.New(local.Options{Config: cs.config, Namespace: ns, Records: filerecords.New(filepath.Join(b.dir, ns+".json"))})
		apply := func(count int, text string) (float64, error) {
			start := time.Now()
			r, err := stacks.Apply(b.ctx, local.ID("bench", ns), local.Input{Template: stackTemplate(ns, count, text), Unmanage: stack.Delete})
			if err == nil && len(r.Resources) != count {
				err = fmt.Errorf("the stack manages %d resources, want %d", len(r.Resources), count)
			}
			return milliseconds(time.Since(start)), err
		}
		for text, list := range map[string]*[]float64{"value": &measured, "another": &changed} {
			if _, err := apply(stackRetained+stackDeleted, "value"); err != nil {
				return err
			}
			counted.Store(0)
			if took, err = apply(stackRetained, text); err != nil {
				return err
			}
			*list = append(*list, took)
			calls = max(calls, float64(counted.Load())/stackDeleted)
		}
	}
	b.add(result{Name: fmt.Sprintf("stack update that retains %d and deletes %d ConfigMaps, median", stackRetained, stackDeleted),
		Value: quantile(measured, 0.5), Unit: "ms",
		Baseline: quantile(baseline, 0.5), BaselineName: "direct applies and deletes"}.ratioAtMost(1.3))
	b.add(result{Name: "stack update that also modifies every retained ConfigMap, median", Value: quantile(changed, 0.5), Unit: "ms",
		Baseline: quantile(baseline, 0.5), BaselineName: "direct applies and deletes"})
	// The margin allows for the few watches that wait for deletions to complete.
	b.add(result{Name: "API calls per deleted object, including reads and watches", Value: calls}.atMost(1.02))
	return nil
}

// countReadsAndDeletes counts the GET and DELETE requests for ConfigMaps of all clients created from config
// afterwards.
func countReadsAndDeletes(config *rest.Config) *atomic.Int64 {
	var count atomic.Int64
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if strings.Contains(r.URL.Path, "/configmaps") && (r.Method == http.MethodGet || r.Method == http.MethodDelete) {
				count.Add(1)
			}
			return next.RoundTrip(r)
		})
	})
	return &count
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// stackTemplate returns a template that spreads count ConfigMaps over three nested deployments.
func stackTemplate(ns string, count int, text string) []byte {
	var nested []string
	for i := range stackNested {
		first, last := i*count/stackNested, (i+1)*count/stackNested
		nested = append(nested,
			fmt.Sprintf(`"n%d":{"type":"Microsoft.Resources/deployments","apiVersion":"2022-09-01","name":"n%d","properties":{"mode":"Incremental",
		"expressionEvaluationOptions":{"scope":"inner"},"template":{"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":%q}}},
		"resources":{"m":{"copy":{"name":"m","count":%d},"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"[format('m-{0}', add(copyIndex(), %d))]"},`+
				`"data":{"text":"[format('{1} {0}', add(copyIndex(), %d), '%s')]"}}}}}}}`, i, i, ns, last-first, first, first, text))
	}
	return []byte(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","resources":{` + strings.Join(nested, ",") + `}}`)
}

// stackBaseline creates all ConfigMaps. It returns the milliseconds needed to reapply the retained ones and to
// delete the others with a UID precondition.
func stackBaseline(ctx context.Context, client dynamic.Interface, ns string) (float64, error) {
	maps := client.Resource(configMaps).Namespace(ns)
	uids := make([]types.UID, stackRetained+stackDeleted)
	apply := func(i int) error {
		o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap",
			"metadata": map[string]any{"name": fmt.Sprintf("m-%d", i), "namespace": ns}, "data": map[string]any{"text": fmt.Sprintf("value %d", i)}}}
		created, err := maps.Apply(ctx, o.GetName(), o, metav1.ApplyOptions{FieldManager: "bench"})
		if err == nil {
			uids[i] = created.GetUID()
		}
		return err
	}
	if err := parallel(len(uids), deployConcurrency, apply); err != nil {
		return 0, err
	}
	start := time.Now()
	if err := parallel(stackRetained, deployConcurrency, apply); err != nil {
		return 0, err
	}
	err := parallel(stackDeleted, deployConcurrency, func(i int) error {
		i += stackRetained
		return maps.Delete(ctx, fmt.Sprintf("m-%d", i), metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uids[i]}})
	})
	return milliseconds(time.Since(start)), err
}
