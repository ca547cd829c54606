//go:build integration && slow

package adoption

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/client-go/util/csaupgrade"
	"k8s.io/client-go/util/retry"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// gitOpsTool keeps a namespace equal to a list of manifests.
type gitOpsTool interface {
	// sync applies the manifests and prunes the objects that only the previous call had.
	sync(t *testing.T, manifests []string)
	// heal applies the same manifests again and overwrites manual changes.
	heal(t *testing.T, manifests []string)
	// rollback returns to the manifests of the first sync.
	rollback(t *testing.T, first []string)
	// diff returns the changes that the tool would make to one workload.
	diff(t *testing.T, manifest string) string
}

// helmRelease runs a real Helm. flags are passed to upgrades and rollbacks.
type helmRelease struct {
	*system
	program string
	flags   []string
}

func (h helmRelease) run(t *testing.T, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), h.program, append(args, "-n", h.ns, "--kubeconfig", h.Kubeconfig, "--timeout=1m")...)
	cmd.Env = []string{"HOME=" + filepath.Join(h.Dir, "home"), proctest.FewerCollections}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("helm %v: %v\n%s", args, err, out)
	}
}

func (h helmRelease) sync(t *testing.T, manifests []string) {
	t.Helper()
	if len(manifests) == 0 {
		h.run(t, "uninstall", "app")
		return
	}
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, "templates"), 0o700))
	must(t, os.WriteFile(filepath.Join(dir, "Chart.yaml"), []byte("{apiVersion: v2, name: app, version: 1.0.0}"), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "templates", "all.yaml"), []byte(strings.Join(manifests, "---\n")), 0o600))
	h.run(t, append([]string{"upgrade", "--install", "app", dir, "--disable-openapi-validation"}, h.flags...)...)
}

func (h helmRelease) heal(t *testing.T, manifests []string) {
	if slices.Contains(h.flags, "--server-side=true") {
		h.flags = append([]string{"--force-conflicts"}, h.flags...)
	}
	h.sync(t, manifests)
}

func (h helmRelease) rollback(t *testing.T, _ []string) {
	h.run(t, append([]string{"rollback", "app", "1"}, h.flags...)...)
}

// diff detects drift as Flux does for a HelmRelease.
func (h helmRelease) diff(t *testing.T, manifest string) string {
	return h.serverSideDiff(t, "helm-controller", manifest)
}

// syncAgent sends the requests with which Argo CD and Flux apply, compare and prune.
type syncAgent struct {
	*system
	manager     string
	clientSide  bool
	propagation metav1.DeletionPropagation
	// replaces names the field managers whose fields the agent takes over before a server-side apply.
	replaces  []string
	inventory map[string]kube.Object
}

func argoCD(s *system, clientSide bool) gitOpsTool {
	return &syncAgent{system: s, manager: "argocd-controller", clientSide: clientSide, propagation: metav1.DeletePropagationForeground}
}

func flux(s *system) gitOpsTool {
	return &syncAgent{system: s, manager: "kustomize-controller", propagation: metav1.DeletePropagationBackground,
		replaces: []string{"kubectl-client-side-apply", "kubectl-edit"}}
}

func (a *syncAgent) sync(t *testing.T, manifests []string) {
	t.Helper()
	if a.clientSide && len(manifests) > 0 {
		a.mustKubectl(t, strings.Join(manifests, "---\n"), "-n", a.ns, "apply", "--field-manager", a.manager,
			"--validate=false", "--openapi-patch=false", "-f", "-")
	}
	previous := a.inventory
	a.inventory = map[string]kube.Object{}
	for _, manifest := range manifests {
		o := a.objectOf(t, manifest)
		a.inventory[o.GetName()] = o
		if !a.clientSide {
			a.takeOverFields(t, o.DeepCopy())
			must(t, a.user.Apply(t.Context(), kube.ApplyConfigurationFromUnstructured(o), kube.FieldOwner(a.manager), kube.ForceOwnership))
		}
	}
	for name, o := range previous {
		if a.inventory[name] == nil {
			must(t, a.user.Delete(t.Context(), o, kube.PropagationPolicy(a.propagation)))
		}
	}
}

func (a *syncAgent) takeOverFields(t *testing.T, o kube.Object) {
	must(t, retry.RetryOnConflict(conflictBackoff, func() error {
		if err := a.user.Get(t.Context(), kube.ObjectKeyFromObject(o), o); err != nil {
			return kube.IgnoreNotFound(err)
		}
		patch, err := csaupgrade.UpgradeManagedFieldsPatch(o, sets.New(a.replaces...), a.manager)
		if patch == nil {
			return err
		}
		return a.user.Patch(t.Context(), o, kube.RawPatch(types.JSONPatchType, patch), kube.FieldOwner(a.manager))
	}))
}

func (a *syncAgent) heal(t *testing.T, manifests []string) { a.sync(t, manifests) }
func (a *syncAgent) rollback(t *testing.T, first []string) { a.sync(t, first) }

func (a *syncAgent) diff(t *testing.T, manifest string) string {
	if !a.clientSide {
		return a.serverSideDiff(t, a.manager, manifest)
	}
	// Argo CD applies the three-way patch in memory, so admission does not see it.
	live := a.liveWorkload(t, manifest)
	schema, err := strategicpatch.NewPatchMetaFromStruct(live.object)
	must(t, err)
	patch, err := strategicpatch.CreateThreeWayMergePatch([]byte(live.Annotations[corev1.LastAppliedConfigAnnotation]),
		marshal(a.objectOf(t, manifest)), marshal(live.object), schema, true)
	must(t, err)
	predicted, err := strategicpatch.StrategicMergePatch(marshal(live.object), patch, live.object)
	must(t, err)
	return workloadDiff(t, live, predicted)
}

func (s *system) serverSideDiff(t *testing.T, manager, manifest string) string {
	live, o := s.liveWorkload(t, manifest), s.objectOf(t, manifest)
	must(t, s.user.Apply(t.Context(), kube.ApplyConfigurationFromUnstructured(o), kube.FieldOwner(manager), kube.ForceOwnership,
		kube.DryRunAll))
	return workloadDiff(t, live, marshal(o))
}

// workloadDiff compares the spec, the labels and the annotations that controllers do not change in the background.
func workloadDiff(t *testing.T, live *Snapshot, predicted []byte) string {
	after, err := live.kind.decode(predicted)
	must(t, err)
	compared := func(w *Snapshot) []any {
		var fields struct{ Spec any }
		must(t, json.Unmarshal(marshal(w.object), &fields))
		return []any{fields.Spec, w.Labels, w.observedHash, w.marked}
	}
	return cmp.Diff(compared(live), compared(after))
}

func (s *system) objectOf(t *testing.T, manifest string) *unstructured.Unstructured {
	o := new(unstructured.Unstructured)
	must(t, yaml.Unmarshal([]byte(manifest), o))
	o.SetNamespace(s.ns)
	return o
}

func (s *system) liveWorkload(t *testing.T, manifest string) *Snapshot {
	desired := s.objectOf(t, manifest)
	o := kindNamed(desired.GetKind()).newObject()
	must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(desired), o))
	return observe(o)
}
