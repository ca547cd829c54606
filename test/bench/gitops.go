package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/flux"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/gitopstest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

const gitOpsObjects = 200

// gitOpsSide is a controller that deploys the source "app" of its namespace.
type gitOpsSide struct {
	namespace string
	resource  schema.GroupVersionResource
	object    string
	// file has header and then each ConfigMap, formatted with its number and the revision.
	file, header, configMap string
	took                    []float64
}

// gitOps measures the time from a new revision in the status of a GitRepository until it is applied, for a Bicep file and a
// DeploymentTemplate, and for YAML and a Kustomization without health checks. Each revision changes all ConfigMaps. The two
// alternate, and the first revision, which creates the objects, is reported separately.
func (b *bench) gitOps() error {
	if _, err := os.Stat(filepath.Join(b.bin, "flux", "source-controller.crd.yaml")); err != nil {
		fmt.Fprintln(os.Stderr, "bench: skipping gitops, which needs `make flux`")
		return nil
	}
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	stop, err := b.startKustomize(cs)
	if err != nil {
		return err
	}
	defer stop()
	server := httptest.NewServer(http.FileServer(http.Dir(b.dir)))
	defer server.Close()
	const source = "sourceRef: {kind: GitRepository, name: app}"
	radial := &gitOpsSide{
		namespace: "by-radial", resource: radapp.GroupVersion.WithResource("deploymenttemplates"),
		object: "kind: DeploymentTemplate, spec: {" + source + "}",
		file:   "main.bicep", header: "extension kubernetes with {namespace: 'by-radial', kubeConfig: ''}\n",
		configMap: "resource m%[1]d 'core/ConfigMap@v1' = {metadata: {name: 'm-%[1]d'}, data: {text: 'revision %[2]d'}}\n",
	}
	kustomize := &gitOpsSide{
		namespace: "by-flux",
		resource:  schema.GroupVersionResource{Group: "kustomize.toolkit.fluxcd.io", Version: "v1", Resource: "kustomizations"},
		object:    "kind: Kustomization, spec: {interval: 1h, prune: true, targetNamespace: by-flux, " + source + "}", file: "all.yaml",
		configMap: "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: m-%d}\ndata: {text: revision %d}\n",
	}
	for revision := range 6 {
		for _, side := range []*gitOpsSide{kustomize, radial} {
			if err := b.deployRevision(cs, side, server.URL, revision); err != nil {
				return err
			}
		}
	}
	b.add(result{Name: fmt.Sprintf("new revision of %d ConfigMaps to Ready, median", gitOpsObjects), Unit: "ms",
		Value: quantile(radial.took[1:], 0.5), Baseline: quantile(kustomize.took[1:], 0.5),
		BaselineName: "kustomize-controller"}.ratioAtMost(1.2))
	b.add(result{Name: "first revision to Ready", Unit: "ms", Value: radial.took[0], Baseline: kustomize.took[0],
		BaselineName: "kustomize-controller"})
	return nil
}

// startKustomize installs Flux's CRDs and starts kustomize-controller.
func (b *bench) startKustomize(cs cluster) (stop func(), err error) {
	definitions := schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}
	for _, name := range []string{"source-controller", "kustomize-controller"} {
		text, err := os.ReadFile(filepath.Join(b.bin, "flux", name+".crd.yaml"))
		if err != nil {
			return nil, err
		}
		for doc := range strings.SplitSeq(strings.TrimPrefix(string(text), "---\n"), "\n---\n") {
			if err := b.createFromYAML(cs, definitions, "", doc); err != nil {
				return nil, err
			}
		}
	}
	cmd := exec.Command(filepath.Join(b.bin, "flux", "kustomize-controller"), "--metrics-addr=0", "--health-addr=0")
	cmd.Env = []string{"HOME=" + b.dir, "TMPDIR=" + b.dir, "KUBECONFIG=" + filepath.Join(b.stateDir(), "kubeconfig")}
	log := filepath.Join(b.dir, "kustomize-controller.log")
	p, err := proctest.Start(cmd, log)
	if err != nil {
		return nil, err
	}
	if _, err := p.WaitFor(log, "(Starting workers)"); err != nil {
		p.Terminate()
		return nil, err
	}
	return p.Terminate, nil
}

func (b *bench) createFromYAML(cs cluster, resource schema.GroupVersionResource, namespace, text string) error {
	var o unstructured.Unstructured
	if err := yaml.Unmarshal([]byte(text), &o); err != nil {
		return err
	}
	for attempt := 0; ; attempt++ { // A new kind is served a moment after its CRD was created.
		_, err := cs.dynamic.Resource(resource).Namespace(namespace).Create(b.ctx, &o, metav1.CreateOptions{})
		if !apierrors.IsNotFound(err) || attempt == 50 || core.Sleep(b.ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// deployRevision publishes a revision as source-controller would, and waits until it is applied.
func (b *bench) deployRevision(cs cluster, side *gitOpsSide, serverURL string, n int) error {
	text, revision, repositories := side.header, fmt.Sprintf("main@sha1:%040d", n), flux.Resource(flux.GitRepository)
	for i := range gitOpsObjects {
		text += fmt.Sprintf(side.configMap, i, n)
	}
	archive, err := gitopstest.Archive(map[string]string{side.file: text})
	name := fmt.Sprintf("%s-%d.tar.gz", side.namespace, n)
	if err == nil {
		err = os.WriteFile(filepath.Join(b.dir, name), archive, 0o600)
	}
	if err == nil && n == 0 {
		err = b.createSide(cs, side)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(b.ctx, 2*time.Minute)
	defer cancel()
	w, err := cs.dynamic.Resource(side.resource).Namespace(side.namespace).Watch(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	defer w.Stop()
	start, status := time.Now(), any(nil)
	patch := fmt.Appendf(nil, `{"status": {"observedGeneration": 1, "artifact": {"path": %q, "url": %q, "revision": %q, "digest": "sha256:%x",
		"lastUpdateTime": %q}}}`, name, serverURL+"/"+name, revision, sha256.Sum256(archive), start.UTC().Format(time.RFC3339))
	_, err = cs.dynamic.Resource(repositories).Namespace(side.namespace).Patch(ctx, "app", types.MergePatchType, patch, metav1.PatchOptions{},
		"status")
	if err != nil {
		return err
	}
	for e := range w.ResultChan() {
		if o, ok := e.Object.(*unstructured.Unstructured); ok {
			if status = o.Object["status"]; core.StringAt(o.Object, "status", "lastAppliedRevision") == revision {
				side.took = append(side.took, milliseconds(time.Since(start)))
				return core.Sleep(ctx, 2*time.Second) // Work that follows Ready must not slow the other side.
			}
		}
	}
	return fmt.Errorf("revision %d was not applied in namespace %s: %.2000v", n, side.namespace, status)
}

func (b *bench) createSide(cs cluster, side *gitOpsSide) error {
	if err := cs.createNamespace(b.ctx, side.namespace); err != nil {
		return err
	}
	err := b.createFromYAML(cs, flux.Resource(flux.GitRepository), side.namespace, `{apiVersion: source.toolkit.fluxcd.io/v1,
		kind: GitRepository, metadata: {name: app}, spec: {interval: 1h, url: "https://git.invalid/app"}}`)
	if err != nil {
		return err
	}
	return b.createFromYAML(cs, side.resource, side.namespace,
		fmt.Sprintf("{apiVersion: %s, metadata: {name: app}, %s}", side.resource.GroupVersion(), side.object))
}
