package ankka_test

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resmap"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/installation/ankka"
	"github.com/radial-project/radial/internal/services/cloud"
)

// render runs kustomize over the manifests, with files added to them.
func render(t *testing.T, overlay string, add map[string]string) resmap.ResMap {
	t.Helper()
	m, err := tryRender(t, overlay, add)
	if err != nil {
		t.Fatalf("kustomize build %s: %v", overlay, err)
	}
	return m
}

func tryRender(t *testing.T, overlay string, add map[string]string) (resmap.ResMap, error) {
	t.Helper()
	mem := filesys.MakeFsInMemory()
	err := fs.WalkDir(ankka.Files, ".", func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		raw, err := ankka.Files.ReadFile(p)
		if err != nil {
			return err
		}
		return mem.WriteFile(path.Join("/ankka", p), raw)
	})
	if err != nil {
		t.Fatal(err)
	}
	for p, text := range add {
		if err := mem.WriteFile(path.Join("/ankka", p), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	return krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(mem, path.Join("/ankka", overlay))
}

// object reads the one object of a kind and name.
func object[T any](t *testing.T, m resmap.ResMap, kind, name string) T {
	t.Helper()
	var found []T
	for _, r := range m.Resources() {
		if r.GetKind() != kind || r.GetName() != name {
			continue
		}
		raw, err := r.AsYAML()
		if err != nil {
			t.Fatal(err)
		}
		var o T
		if err := yaml.UnmarshalStrict(raw, &o); err != nil {
			t.Fatalf("%s %s: %v", kind, name, err)
		}
		found = append(found, o)
	}
	if len(found) != 1 {
		t.Fatalf("got %d objects for %s %s, want 1", len(found), kind, name)
	}
	return found[0]
}

func ids(m resmap.ResMap) []string {
	var out []string
	for _, r := range m.Resources() {
		out = append(out, strings.TrimSuffix(fmt.Sprintf("%s/%s/%s", r.GetKind(), r.GetNamespace(), r.GetName()), "/"))
	}
	slices.Sort(out)
	return out
}

func allKeys() []cloud.Key { return slices.Concat(cloud.CloudKeys(), cloud.ChoiceKeys()) }

// distinctOverlay is rendered with a unique value for each key, because the default values would hide a missing
// replacement.
const distinctOverlay = `
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../base, platform-configmap.yaml]
components: [%s]
`

func renderDistinct(t *testing.T, components string) (resmap.ResMap, map[string]string) {
	t.Helper()
	values := map[string]string{}
	config := "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ankka-platform, namespace: ankka-platform}\ndata:\n"
	for i, k := range allKeys() {
		values[k.Variable] = fmt.Sprintf("value-%d-of-%s", i, k.ConfigMap)
		config += fmt.Sprintf("  %s: %s\n", k.ConfigMap, values[k.Variable])
	}
	return render(t, "overlays/acme", map[string]string{
		"overlays/acme/kustomization.yaml":      fmt.Sprintf(distinctOverlay, components),
		"overlays/acme/platform-configmap.yaml": config,
	}), values
}

func TestSettingsReachEveryComponent(t *testing.T) {
	for _, components := range []string{
		"../../components/settings, ../../components/cloud-provider",
		"../../components/cloud-provider, ../../components/settings",
	} {
		m, values := renderDistinct(t, components)
		for deployment, container := range map[string]string{"ankka-operator": "operator", "radial-server": "server"} {
			d := object[appsv1.Deployment](t, m, "Deployment", deployment)
			if len(d.Spec.Template.Spec.Containers) != 1 || len(d.Spec.Template.Spec.InitContainers) != 0 {
				t.Fatalf("%s has containers %v, want exactly one", deployment, d.Spec.Template.Spec.Containers)
			}
			c := d.Spec.Template.Spec.Containers[0]
			if c.Name != container || len(c.EnvFrom) != 0 {
				t.Errorf("%s has an unexpected container %s or envFrom %v", deployment, c.Name, c.EnvFrom)
			}
			got := map[string]string{}
			for _, e := range c.Env {
				if !cloud.Reserved(e.Name) {
					continue
				}
				if _, twice := got[e.Name]; twice || e.ValueFrom != nil {
					t.Errorf("%s sets %s twice or with valueFrom", deployment, e.Name)
				}
				got[e.Name] = e.Value
			}
			if !maps.Equal(got, values) {
				t.Errorf("%s has %v, want %v", deployment, got, values)
			}
		}
		want := map[string]string{}
		for _, k := range cloud.CloudKeys() {
			want[k.Variable] = values[k.Variable]
		}
		c := object[corev1.ConfigMap](t, m, "ConfigMap", "ankka-cloud")
		if !maps.Equal(c.Data, want) || c.Namespace != "ankka-cloud-provider" || len(c.BinaryData) != 0 {
			t.Errorf("ankka-cloud in %s has %v, want %v", c.Namespace, c.Data, want)
		}
	}
}

// The default overlay has no provider, and its settings are complete and valid.
func TestDefaultOverlayIsValidWithoutProvider(t *testing.T) {
	m := render(t, "overlays/default", nil)
	c := object[corev1.ConfigMap](t, m, "ConfigMap", "ankka-platform")
	var keys []string
	env := map[string]string{}
	for _, k := range allKeys() {
		keys = append(keys, k.ConfigMap)
		env[k.Variable] = c.Data[k.ConfigMap]
	}
	if got, want := slices.Sorted(maps.Keys(c.Data)), slices.Sorted(slices.Values(keys)); !slices.Equal(got, want) {
		t.Errorf("keys %v, want %v", got, want)
	}
	if c.Data["cloudAcknowledgementBound"] != "2m" || c.Data["cloudRotationGrace"] != "1h" || c.Data["cloudProvider"] != "none" {
		t.Errorf("got settings %v, want the defaults 2m, 1h and none", c.Data)
	}
	s, err := cloud.Load(func(name string) (string, bool) { v, ok := env[name]; return v, ok })
	if err != nil || s.HasProvider() {
		t.Errorf("got %+v, %v; want valid settings without a provider", s, err)
	}
	for _, id := range ids(m) {
		if strings.Contains(id, "ankka-cloud") {
			t.Errorf("without the component there is %s", id)
		}
	}
}

const sixKeys = `
apiVersion: v1
kind: ConfigMap
metadata: {name: ankka-platform, namespace: ankka-platform}
data:
  cloudProvider: gcp
  cloudAccount: acme-production
  cloudLocation: europe-west2
  cloudKmsKey: ""
  cloudAcknowledgementBound: 2m
  cloudRotationGrace: 1h
`

// The overlay's defaults are those of the programs and the values of the default overlay, and its helper object is not rendered.
func TestSixKeysGetTheDefaults(t *testing.T) {
	m := render(t, "overlays/default", map[string]string{"overlays/default/platform-configmap.yaml": sixKeys})
	complete := render(t, "overlays/default", nil)
	if !slices.Equal(ids(m), ids(complete)) || slices.Contains(ids(m), "AnkkaDefaults//settings") {
		t.Errorf("got the objects %v, want those of the default overlay", ids(m))
	}

	defaults := object[corev1.ConfigMap](t, complete, "ConfigMap", "ankka-platform").Data
	for _, deployment := range []string{"ankka-operator", "radial-server"} {
		env := map[string]string{}
		for _, e := range object[appsv1.Deployment](t, m, "Deployment", deployment).Spec.Template.Spec.Containers[0].Env {
			env[e.Name] = e.Value
		}
		lookup := func(name string) (string, bool) { v, ok := env[name]; return v, ok }
		got, err := cloud.Load(lookup)
		if err != nil {
			t.Fatalf("%s does not start: %v", deployment, err)
		}
		for _, k := range cloud.ChoiceKeys() {
			if env[k.Variable] != defaults[k.ConfigMap] {
				t.Errorf("%s has %s=%s, want %s", deployment, k.Variable, env[k.Variable], defaults[k.ConfigMap])
			}
			delete(env, k.Variable)
		}
		if want, err := cloud.Load(lookup); err != nil || got != want {
			t.Errorf("%s has %+v, but the six variables alone give %+v, %v", deployment, got, want, err)
		}
	}
}

func TestSomeOfTheFurtherKeysFailTheBuild(t *testing.T) {
	for _, k := range cloud.ChoiceKeys() {
		config := sixKeys + "  " + k.ConfigMap + ": cloud\n"
		_, err := tryRender(t, "overlays/default", map[string]string{"overlays/default/platform-configmap.yaml": config})
		if err == nil || !strings.Contains(err.Error(), "is missing") {
			t.Errorf("with only %s: got %v, want an error that names a missing key", k.ConfigMap, err)
		}
	}
}

// Without the settings component, the processes refuse to start instead of assuming defaults.
func TestBaseHasNoDefaultSettings(t *testing.T) {
	m, _ := renderDistinct(t, "../../components/cloud-provider")
	for _, deployment := range []string{"ankka-operator", "radial-server"} {
		env := map[string]string{}
		for _, e := range object[appsv1.Deployment](t, m, "Deployment", deployment).Spec.Template.Spec.Containers[0].Env {
			env[e.Name] = e.Value
		}
		if _, err := cloud.Load(func(name string) (string, bool) { v, ok := env[name]; return v, ok }); err == nil {
			t.Errorf("%s starts without settings", deployment)
		}
	}
}

func TestProviderComponentAddsOnlyItsObjects(t *testing.T) {
	with, _ := renderDistinct(t, "../../components/settings, ../../components/cloud-provider")
	without, _ := renderDistinct(t, "../../components/settings")
	before := ids(without)
	var added []string
	for _, id := range ids(with) {
		if !slices.Contains(before, id) {
			added = append(added, id)
		}
	}
	want := []string{
		"ClusterRole//ankka-cloud-provider",
		"ClusterRoleBinding//ankka-cloud-provider",
		"ConfigMap/ankka-cloud-provider/ankka-cloud",
		"Namespace//ankka-cloud-provider",
		"ServiceAccount/ankka-cloud-provider/ankka-cloud-provider",
		"ValidatingAdmissionPolicy//ankka-cloud-provider-secrets",
		"ValidatingAdmissionPolicyBinding//ankka-cloud-provider-secrets",
	}
	if !slices.Equal(added, want) {
		t.Errorf("the component adds %v, want %v", added, want)
	}
	b := object[rbacv1.ClusterRoleBinding](t, with, "ClusterRoleBinding", "ankka-cloud-provider")
	if b.RoleRef.Name != "ankka-cloud-provider" || !slices.Equal(b.Subjects,
		[]rbacv1.Subject{{Kind: "ServiceAccount", Name: "ankka-cloud-provider", Namespace: "ankka-cloud-provider"}}) {
		t.Errorf("got binding %+v, want only the provider's role and ServiceAccount", b)
	}
	// Nothing else in the installation grants that account anything.
	for _, r := range with.Resources() {
		raw, err := r.AsYAML()
		if err != nil {
			t.Fatal(err)
		}
		if k := r.GetKind(); (k == "RoleBinding" || k == "ClusterRoleBinding" && r.GetName() != "ankka-cloud-provider") &&
			strings.Contains(string(raw), "ankka-cloud-provider") {
			t.Errorf("%s %s grants the provider additional permissions", k, r.GetName())
		}
	}
}

// The operator's ServiceAccount has no cloud identity, and the provider has a separate account and namespace.
func TestOperatorHasNoCloudIdentity(t *testing.T) {
	m, _ := renderDistinct(t, "../../components/settings, ../../components/cloud-provider")
	d := object[appsv1.Deployment](t, m, "Deployment", "ankka-operator")
	operator := object[corev1.ServiceAccount](t, m, "ServiceAccount", "ankka-operator")
	provider := object[corev1.ServiceAccount](t, m, "ServiceAccount", "ankka-cloud-provider")
	if d.Spec.Template.Spec.ServiceAccountName != operator.Name || d.Namespace != operator.Namespace || len(operator.Annotations) != 0 {
		t.Errorf("the operator runs as %s, annotated %v", d.Spec.Template.Spec.ServiceAccountName, operator.Annotations)
	}
	if operator.Namespace == provider.Namespace || operator.Name == provider.Name {
		t.Errorf("the operator %s/%s and the provider %s/%s share a namespace or name", operator.Namespace, operator.Name,
			provider.Namespace, provider.Name)
	}
	for _, v := range d.Spec.Template.Spec.Volumes {
		if v.Secret != nil || v.Projected != nil {
			t.Errorf("the operator mounts %s", v.Name)
		}
	}
}
