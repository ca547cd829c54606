package gitopstest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const sourceGroup = "source.toolkit.fluxcd.io"

// Flux is kustomize-controller and helm-controller. The test takes the place of source-controller: it serves the
// archives and writes the status of the sources.
type Flux struct {
	host
	archiveURL string
}

// StartFlux runs the controllers until the test ends.
func StartFlux(t *testing.T, c *clustertest.Cluster) *Flux {
	t.Helper()
	f := &Flux{host: newHost(t, c)}
	for _, kind := range []string{"GitRepository", "OCIRepository", "Bucket", "ExternalArtifact", "HelmChart"} {
		crdtest.Schemaless(t, c.Config, sourceGroup, "v1", kind)
	}
	server := httptest.NewServer(http.FileServer(http.Dir(f.dir)))
	t.Cleanup(server.Close)
	f.archiveURL = server.URL
	for _, name := range []string{"kustomize-controller", "helm-controller"} {
		crdtest.FromFile(t, c.Config, proctest.Program(t, "flux/"+name+".crd.yaml"))
		f.start(t, name, nil, "flux/"+name, "--metrics-addr=0", "--health-addr=0", "--concurrent=8")
	}
	return f
}

// Release is a Kustomization or a HelmRelease.
type Release struct {
	*Flux
	object   *unstructured.Unstructured
	requests int
}

// Kustomization creates a Kustomization that deploys to its own namespace. Its health check takes 30 seconds to fail.
func (f *Flux) Kustomization(t *testing.T, namespace string) *Release {
	return &Release{Flux: f, object: f.create(t, `{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization,
		metadata: {name: app, namespace: %s}, spec: {suspend: true, interval: 1h, timeout: 30s, prune: true, targetNamespace: %[1]s,
		sourceRef: {kind: GitRepository, name: none}}}`, namespace)}
}

// HelmRelease creates a HelmRelease that deploys to its own namespace and corrects drift.
func (f *Flux) HelmRelease(t *testing.T, namespace string) *Release {
	return &Release{Flux: f, object: f.create(t, `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease,
		metadata: {name: app, namespace: %s}, spec: {suspend: true, interval: 1h, timeout: 20s, driftDetection: {mode: enabled},
		chartRef: {kind: HelmChart, name: none}}}`, namespace)}
}

// AddHealthChecks loads installation/gitops/flux.yaml.
func (r *Release) AddHealthChecks(t *testing.T) { r.addHealthChecks(t, r.object, "flux.yaml") }

// Configure merges fields, written as in a YAML flow mapping, into the spec. It suspends the release until the next sync.
func (r *Release) Configure(t *testing.T, fields string) {
	t.Helper()
	r.merge(t, r.object, "spec: {suspend: true, %s}", fields)
}

// AwaitStalled waits until Flux has remediated a failure and given up.
func (r *Release) AwaitStalled(t *testing.T) {
	t.Helper()
	wait.For(t, "the end of the remediation", func() error {
		var status struct{ Conditions []metav1.Condition }
		r.read(t, r.object, &status)
		return wait.Unless(meta.IsStatusConditionTrue(status.Conditions, "Stalled"), "%+v", status)
	})
}

// Sync publishes the manifests as a new source, and returns the Ready condition after Flux has processed them.
// waits turns on the health checks.
func (r *Release) Sync(t *testing.T, manifests []string, waits bool) metav1.Condition {
	t.Helper()
	r.StartSync(t, manifests, waits)
	return r.awaitResult(t)
}

// StartSync is [Release.Sync] without the wait.
func (r *Release) StartSync(t *testing.T, manifests []string, waits bool) {
	t.Helper()
	name, all := fmt.Sprint("source-", r.requests), strings.Join(manifests, "---\n")
	if r.object.GetKind() == "Kustomization" {
		files := map[string]string{"all.yaml": all, "kustomization.yaml": "resources: [all.yaml]"}
		r.publish(t, "GitRepository", name, fmt.Sprintf("main@sha1:%040d", r.requests), files)
		r.request(t, fmt.Sprintf("sourceRef: {name: %s}, wait: %t", name, waits))
		return
	}
	version := fmt.Sprint("1.0.", r.requests)
	chart := "{apiVersion: v2, name: app, version: " + version + "}"
	r.publish(t, "HelmChart", name, version, map[string]string{"app/Chart.yaml": chart, "app/templates/all.yaml": all})
	r.request(t, fmt.Sprintf("chartRef: {name: %s}, install: {disableWait: %t}, upgrade: {disableWait: %[2]t}", name, !waits))
}

// Reconcile makes Flux process the same source again, and returns the Ready condition.
func (r *Release) Reconcile(t *testing.T) metav1.Condition {
	t.Helper()
	r.request(t, "")
	return r.awaitResult(t)
}

func (r *Release) publish(t *testing.T, kind, name, revision string, files map[string]string) {
	t.Helper()
	archive, err := Archive(files)
	must(t, err)
	path := r.object.GetNamespace() + "-" + name + ".tgz"
	must(t, os.WriteFile(filepath.Join(r.dir, path), archive, 0o600))
	r.create(t, `{apiVersion: %s/v1, kind: %s, metadata: {name: %s, namespace: %s}, spec: {interval: 1h}, status: {observedGeneration: 1,
		conditions: [{type: Ready, status: "True", observedGeneration: 1}], artifact: {url: %q, revision: %q, digest: "sha256:%x"}}}`,
		sourceGroup, kind, name, r.object.GetNamespace(), r.archiveURL+"/"+path, revision, sha256.Sum256(archive))
}

func (r *Release) request(t *testing.T, spec string) {
	t.Helper()
	r.requests++
	r.merge(t, r.object, `{metadata: {annotations: {reconcile.fluxcd.io/requestedAt: "%d"}}, spec: {suspend: false, %s}}`, r.requests, spec)
}

func (r *Release) awaitResult(t *testing.T) metav1.Condition {
	t.Helper()
	var ready *metav1.Condition
	wait.For(t, "the result of the "+r.object.GetKind(), func() error {
		var status struct {
			LastHandledReconcileAt string
			Conditions             []metav1.Condition
		}
		r.read(t, r.object, &status)
		ready = meta.FindStatusCondition(status.Conditions, "Ready")
		if ready != nil && ready.Reason == "UninstallSucceeded" && !meta.IsStatusConditionTrue(status.Conditions, "Stalled") {
			return fmt.Errorf("the release is about to be installed again: %s", ready.Message)
		}
		return wait.Unless(status.LastHandledReconcileAt == strconv.Itoa(r.requests) && ready != nil &&
			ready.ObservedGeneration == r.object.GetGeneration() && ready.Status != metav1.ConditionUnknown &&
			ready.Reason != "ArtifactFailed" && ready.Reason != "SourceNotReady", "%+v", status) // Flux's cache may lack the new source.
	})
	return *ready
}
