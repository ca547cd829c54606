package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/test/fault/plane"
)

// helmObjects is a small chart: a Secret with a generated password, a ConfigMap, a Service and a Deployment.
const helmObjects = `
{{- $old := (lookup "v1" "Secret" .Release.Namespace .Release.Name).data | default dict }}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}}
data: {password: {{ $old.password | default (randAlphaNum 20 | b64enc) }}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data: {version: {{ quote .Chart.Version }}}
---
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}}
spec: {selector: {app: {{ .Release.Name }}}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}}
spec:
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  template:
    metadata: {labels: {app: {{ .Release.Name }}}}
    spec: {containers: [{name: app, image: registry.example.com/app:1}]}
`

// helm installs a chart in turn as a recipe and with Helm. HELM_BENCH_CHART may name the folder of a chart in place of the small one.
func (b *bench) helm() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	const namespace, environment = "bench-helm", plane.Group + "/providers/Applications.Core/environments/helm"
	chart, kubeconfig := os.Getenv("HELM_BENCH_CHART"), filepath.Join(b.stateDir(), "kubeconfig")
	if chart == "" {
		chart = filepath.Join(b.dir, "chart")
		err = writeChart(chart, "app", helmObjects)
	}
	if err := errors.Join(err, cs.createNamespace(b.ctx, namespace)); err != nil {
		return err
	}
	p, err := b.startServer(filepath.Join(b.dir, "helm.db"), "--kubeconfig", kubeconfig)
	if err != nil {
		return err
	}
	defer p.Terminate()
	err = p.Do(b.ctx, http.MethodPut, environment+plane.UCP, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"helm","templatePath":%q}}}}}`, namespace, "file://"+chart))
	var recipes, installs []float64
	for round := 0; round < max(3, b.n/40) && err == nil; round++ {
		start := time.Now()
		cmd := exec.CommandContext(b.ctx, filepath.Join(b.bin, "helm"), "install", fmt.Sprint("plain", round), chart, "--wait",
			"--namespace", namespace, "--kubeconfig", kubeconfig)
		cmd.Env = []string{"HOME=" + b.dir}
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("helm install: %w\n%s", err, out)
		}
		installs, start = append(installs, milliseconds(time.Since(start))), time.Now()
		err = p.Do(b.ctx, http.MethodPut, fmt.Sprint(plane.Group, "/providers/Applications.Core/extenders/recipe", round, plane.UCP),
			fmt.Sprintf(`{"properties":{"environment":%q,"recipe":{"name":"default"}}}`, environment))
		recipes = append(recipes, milliseconds(time.Since(start)))
	}
	if err == nil {
		b.add(result{Name: "Helm recipe: PUT to Succeeded, p50", Value: quantile(recipes, .5), Unit: "ms",
			Baseline: quantile(installs, .5), BaselineName: "helm install --wait"}.ratioAtMost(1))
	}
	return err
}
