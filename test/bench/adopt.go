package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/text/document"
)

// The charts of the part adopt. Their releases and Deployments have the same names.
const plainChart, connectedChart = "plain", "web"

// adopt repeatedly installs a Helm release with a Recipe of an inert type and a connected Deployment, and measures the time from the
// creation of the Deployment until it is available with its variables. The baseline is a release of the same Deployment without Radial.
func (b *bench) adopt() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	if err := b.writeAdoptCharts(); err != nil {
		return err
	}

	const rounds = 1 + 21 // The first round is reported separately.
	times, replicaSets := map[string][]float64{}, 0
	for i := range rounds {
		namespace := fmt.Sprintf("bench-%d", i)
		if err := cs.createNamespace(b.ctx, namespace); err != nil {
			return err
		}
		for _, chart := range []string{plainChart, connectedChart} {
			took, err := b.timeRelease(cs, namespace, chart)
			if err != nil {
				return err
			}
			times[chart] = append(times[chart], milliseconds(took))
		}

		list, err := cs.AppsV1().ReplicaSets(namespace).List(b.ctx, metav1.ListOptions{LabelSelector: "app=" + connectedChart})
		if err != nil {
			return err
		}
		replicaSets = max(replicaSets, len(list.Items))
	}

	const baseline = "the same Deployment without Radial"
	with, plain := times[connectedChart], times[plainChart]
	b.add(result{Name: "Recipe and connected Deployment to Available, first after startup", Value: with[0], Unit: "ms",
		Baseline: plain[0], BaselineName: baseline})
	b.add(result{Name: "Recipe and connected Deployment to Available, median of later rounds", Value: quantile(with[1:], .5), Unit: "ms",
		Baseline: quantile(plain[1:], .5), BaselineName: baseline})
	b.add(result{Name: "ReplicaSets per connected Deployment", Value: float64(replicaSets)}.atMost(1))
	return nil
}

func (b *bench) writeAdoptCharts() error {
	plain, connected := newDeployment(plainChart), newDeployment(connectedChart)
	for _, d := range []*appsv1.Deployment{plain, connected} {
		d.APIVersion, d.Kind = "apps/v1", "Deployment"
	}
	connected.Annotations = map[string]string{radapp.AnnotationConnection + "note": "note"}
	recipe := newRecipe("note", map[string]any{"type": benchType, "parameters": map[string]any{"text": "hello", "url": "redis://example"}})

	for name, objects := range map[string][]any{plainChart: {plain}, connectedChart: {connected, recipe}} {
		manifest, err := manifestOf(objects)
		if err != nil {
			return err
		}
		if err := writeChart(filepath.Join(b.dir, "charts", name), name, manifest); err != nil {
			return err
		}
	}
	return nil
}

// manifestOf returns the objects as YAML documents.
func manifestOf(objects []any) (string, error) {
	var documents []string
	for _, o := range objects {
		text, err := document.MarshalYAML(o)
		if err != nil {
			return "", err
		}
		documents = append(documents, string(text))
	}
	return strings.Join(documents, "---\n"), nil
}

// writeChart writes a chart with one template.
func writeChart(dir, name, template string) error {
	if err := os.MkdirAll(filepath.Join(dir, "templates"), 0o700); err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "Chart.yaml"), []byte("apiVersion: v2\nname: "+name+"\nversion: 1.0.0\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "templates", "all.yaml"), []byte(template), 0o600),
	)
}

// timeRelease installs a chart, and returns the time from the creation of its Deployment until that is available.
func (b *bench) timeRelease(cs cluster, namespace, chart string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	installing, ctx := errgroup.WithContext(ctx)
	w, err := cs.AppsV1().Deployments(namespace).Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + chart})
	if err != nil {
		return 0, err
	}
	defer w.Stop()

	installing.Go(func() error {
		cmd := exec.CommandContext(ctx, filepath.Join(b.bin, "helm"), "install", chart, filepath.Join(b.dir, "charts", chart),
			"--namespace", namespace, "--disable-openapi-validation")
		cmd.Env = []string{"HOME=" + b.dir, "KUBECONFIG=" + filepath.Join(b.stateDir(), "kubeconfig")}
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("helm install in namespace %s: %w\n%s", namespace, err, out)
		}
		return nil
	})
	took, err := timeUntilAvailable(w)
	return took, errors.Join(err, installing.Wait())
}

// timeUntilAvailable returns the time from the first event of a Deployment until its pod is available.
func timeUntilAvailable(w watch.Interface) (time.Duration, error) {
	var created time.Time
	for e := range w.ResultChan() {
		if e.Type == watch.Added {
			created = time.Now()
		}
		d, ok := e.Object.(*appsv1.Deployment)
		if !ok || d.Status.AvailableReplicas != 1 || d.Status.UpdatedReplicas != 1 ||
			d.Status.ObservedGeneration != d.Generation || d.Spec.Paused {
			continue
		}

		if d.Name == connectedChart && !hasVariable(d, "CONNECTION_NOTE_URL") {
			return 0, errors.New("the Deployment is available without CONNECTION_NOTE_URL")
		}
		return time.Since(created), nil
	}
	return 0, errors.New("the Deployment was not available within a minute")
}
