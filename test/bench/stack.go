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
	stackKept    = 1000
	stackDropped = 1000
	stackNested  = 3
)

// stack updates a stack of three nested templates that keeps 1,000 ConfigMaps and
// drops 1,000, once as they are and once with each of those that stay changed;
// beside it a bare client applies and deletes as many, as many at a time. Each has
// a namespace of its own, and they take turns.
func (b *bench) stack() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	counted := countReadsAndDeletes(cs.config)
	const rounds = 3
	var ours, changed, theirs []float64
	calls := 0.0
	for i := range rounds {
		ns := fmt.Sprintf("stack-%d", i)
		for _, name := range []string{ns, ns + "-bare"} {
			if err := cs.createNamespace(b.ctx, name); err != nil {
				return err
			}
		}
		took, err := bareStack(b.ctx, cs.dynamic, ns+"-bare")
		if err != nil {
			return err
		}
		theirs = append(theirs, took)
		stacks := local.New(local.Options{Config: cs.config, Namespace: ns, Records: filerecords.New(filepath.Join(b.dir, ns+".json"))})
		apply := func(count int, text string) (float64, error) {
			begun := time.Now()
			r, err := stacks.Apply(b.ctx, local.ID("bench", ns), local.Input{Template: stackTemplate(ns, count, text), Unmanage: stack.Delete})
			if err == nil && len(r.Resources) != count {
				err = fmt.Errorf("%d resources are managed, not %d", len(r.Resources), count)
			}
			return milliseconds(time.Since(begun)), err
		}
		for text, list := range map[string]*[]float64{"value": &ours, "another": &changed} {
			if _, err := apply(stackKept+stackDropped, "value"); err != nil {
				return err
			}
			counted.Store(0)
			if took, err = apply(stackKept, text); err != nil {
				return err
			}
			*list = append(*list, took)
			calls = max(calls, float64(counted.Load())/stackDropped)
		}
	}
	b.add(figure{Name: fmt.Sprintf("A stack that keeps %d and drops %d ConfigMaps, median", stackKept, stackDropped),
		Value: quantile(ours, 0.5), Unit: "ms",
		Beside: quantile(theirs, 0.5), What: "as many applies and deletes by a bare client"}.ratioAtMost(1.3))
	b.add(figure{Name: "The same, with each of those that stay changed", Value: quantile(changed, 0.5), Unit: "ms",
		Beside: quantile(theirs, 0.5), What: "the same"})
	// Watches that wait for ends are calls too, though not one for an object.
	b.add(figure{Name: "Calls for each deleted object, reads and watches included", Value: calls}.atMost(1.02))
	return nil
}

// countReadsAndDeletes counts those requests for ConfigMaps in all clients that are made from config afterwards.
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

// stackTemplate is three nested deployments with their part of count ConfigMaps.
func stackTemplate(ns string, count int, text string) []byte {
	var nested []string
	for i := range stackNested {
		first, last := i*count/stackNested, (i+1)*count/stackNested
		nested = append(nested,
			fmt.Sprintf(`"n%d":{"type":"Microsoft.Resources/deployments","apiVersion":"2022-09-01","name":"n%d","properties":{"mode":"Incremental",
		"expressionEvaluationOptions":{"scope":"inner"},"template":{"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":%q}}},
		"resources":{"m":{"copy":{"name":"m","count":%d},"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"[format('m-{0}', add(copyIndex(), %d))]"},"data":{"text":"[format('{1} {0}', add(copyIndex(), %d), '%s')]"}}}}}}}`, i, i, ns, last-first, first, first, text))
	}
	return []byte(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","resources":{` + strings.Join(nested, ",") + `}}`)
}

// bareStack makes all objects, and measures applying those that stay and deleting
// the others, each with its uid.
func bareStack(ctx context.Context, client dynamic.Interface, ns string) (float64, error) {
	maps := client.Resource(configMaps).Namespace(ns)
	uids := make([]types.UID, stackKept+stackDropped)
	apply := func(i int) error {
		o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap",
			"metadata": map[string]any{"name": fmt.Sprintf("m-%d", i), "namespace": ns}, "data": map[string]any{"text": fmt.Sprintf("value %d", i)}}}
		made, err := maps.Apply(ctx, o.GetName(), o, metav1.ApplyOptions{FieldManager: "bench"})
		if err == nil {
			uids[i] = made.GetUID()
		}
		return err
	}
	if err := parallel(len(uids), deployAtATime, apply); err != nil {
		return 0, err
	}
	begun := time.Now()
	if err := parallel(stackKept, deployAtATime, apply); err != nil {
		return 0, err
	}
	err := parallel(stackDropped, deployAtATime, func(i int) error {
		i += stackKept
		return maps.Delete(ctx, fmt.Sprintf("m-%d", i), metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uids[i]}})
	})
	return milliseconds(time.Since(begun)), err
}
