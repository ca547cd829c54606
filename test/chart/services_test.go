//go:build integration

package chart

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/installation/ankka"
	"github.com/radial-project/radial/internal/services/cloud"
)

// platformValues returns chart values that give each key of services.platform a distinct value, and the
// environment variables expected from them.
func platformValues(t *testing.T, more string) (text string, want map[string]string) {
	t.Helper()
	data := map[string]string{
		"cloudProvider": "a-provider", "cloudAccount": "an-account", "cloudLocation": "A-Location", "cloudKmsKey": "a/key",
		"cloudAcknowledgementBound": "3m", "cloudRotationGrace": "5h",
		"objectStorage": "none", "projectSecrets": "cluster", "backups": "cloud", "keyring": "local", "objectStorageNamePrefix": "a-prefix",
	}
	want = map[string]string{}
	text = "services:\n  enabled: true\n  platform:\n"
	for _, k := range slices.Concat(cloud.CloudKeys(), cloud.ChoiceKeys()) {
		want[k.Variable] = data[k.ConfigMap]
		text += fmt.Sprintf("    %s: %q\n", k.ConfigMap, data[k.ConfigMap])
	}
	return text + more, want
}

func TestServicesMatchInstallationManifests(t *testing.T) {
	t.Parallel()
	err := fs.WalkDir(os.DirFS(filepath.Join(chartDir, "files/ankka")), ".", func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		copied, err := os.ReadFile(filepath.Join(chartDir, "files/ankka", p))
		if err != nil {
			return err
		}
		if raw, err := ankka.Files.ReadFile(p); err != nil || !bytes.Equal(raw, copied) {
			t.Errorf("charts/radial/files/ankka/%s differs from installation/ankka/%s: run `make chart-files` (%v)", p, p, err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	keyed := func(objects []*unstructured.Unstructured) map[string]map[string]any {
		out := map[string]map[string]any{}
		for _, o := range objects {
			unstructured.RemoveNestedField(o.Object, "metadata", "annotations", "helm.sh/resource-policy")
			if len(o.GetAnnotations()) == 0 {
				unstructured.RemoveNestedField(o.Object, "metadata", "annotations")
			}
			out[o.GetKind()+" "+o.GetNamespace()+"/"+o.GetName()] = o.Object
		}
		return out
	}
	want := map[string]map[string]any{}
	for _, p := range slices.Concat(ankka.CRDs, ankka.OperatorGrant, ankka.ControlPlaneGrant, ankka.ProviderGrant) {
		raw, err := ankka.Files.ReadFile(p)
		if err != nil {
			t.Fatal(err)
		}
		maps.Copy(want, keyed(parse(t, string(raw))))
	}
	values, _ := platformValues(t, "")
	got, without := keyed(render(t, "radial-system", values)), keyed(render(t, "radial-system", ""))
	for id := range without {
		delete(got, id)
	}
	rest := map[string]bool{}
	for id := range got {
		if want[id] == nil {
			rest[id] = true
			delete(got, id)
		}
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the chart differs from installation/ankka (-installation +chart):\n%s", d)
	}
	// The only other objects are the settings and the operator. The chart does not run a provider.
	if d := cmp.Diff(map[string]bool{
		"ConfigMap ankka-platform/ankka-platform": true, "ConfigMap ankka-cloud-provider/ankka-cloud": true,
		"Deployment ankka-platform/ankka-operator":          true,
		"PodDisruptionBudget ankka-platform/ankka-operator": true, "NetworkPolicy ankka-platform/ankka-operator": true,
	}, rest); d != "" {
		t.Errorf("other objects installed with services (-want +got):\n%s", d)
	}
}

func TestPlatformSettingsReachEveryWorkload(t *testing.T) {
	t.Parallel()
	values, want := platformValues(t,
		"store: {kind: postgres, postgres: {existingSecret: db}}\nkeys: {existingSecret: key}\nworkers: {separate: true}\n")
	objects := render(t, "radial-system", values)
	for _, name := range []string{"ankka-operator", "radial-server", "radial-workers"} {
		containers, _, _ := unstructured.NestedSlice(find(t, objects, "Deployment", name).Object, "spec", "template", "spec", "containers")
		if len(containers) != 1 {
			t.Fatalf("%s has %d containers, want 1", name, len(containers))
		}
		env, _, _ := unstructured.NestedSlice(containers[0].(map[string]any), "env")
		got := map[string]string{}
		for _, e := range env {
			v := e.(map[string]any)
			n := v["name"].(string)
			if !cloud.Reserved(n) {
				continue
			}
			if _, twice := got[n]; twice {
				t.Errorf("%s has %s twice", name, n)
			}
			got[n], _ = v["value"].(string)
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
	data, _, _ := unstructured.NestedStringMap(find(t, objects, "ConfigMap", "ankka-platform").Object, "data")
	all := map[string]string{}
	for _, k := range slices.Concat(cloud.CloudKeys(), cloud.ChoiceKeys()) {
		all[k.ConfigMap] = want[k.Variable]
	}
	if d := cmp.Diff(all, data); d != "" {
		t.Errorf("ankka-platform (-want +got):\n%s", d)
	}
	data, _, _ = unstructured.NestedStringMap(find(t, objects, "ConfigMap", "ankka-cloud").Object, "data")
	cloudVariables := map[string]string{}
	for _, k := range cloud.CloudKeys() {
		cloudVariables[k.Variable] = want[k.Variable]
	}
	if d := cmp.Diff(cloudVariables, data); d != "" {
		t.Errorf("ankka-cloud (-want +got):\n%s", d)
	}
	// The defaults are valid and match the default overlay.
	objects = render(t, "radial-system", "services: {enabled: true}")
	data, _, _ = unstructured.NestedStringMap(find(t, objects, "ConfigMap", "ankka-platform").Object, "data")
	raw, err := ankka.Files.ReadFile("overlays/default/platform-configmap.yaml")
	if err != nil {
		t.Fatal(err)
	}
	shipped, _, _ := unstructured.NestedStringMap(parse(t, string(raw))[0].Object, "data")
	if d := cmp.Diff(shipped, data); d != "" {
		t.Errorf("the chart's settings differ from the overlay's (-overlay +chart):\n%s", d)
	}
	for _, o := range objects {
		if strings.Contains(o.GetName(), "ankka-cloud") {
			t.Errorf("%s %s is rendered without a provider", o.GetKind(), o.GetName())
		}
	}
	for _, o := range render(t, "radial-system", "") {
		if strings.Contains(o.GetName(), "ankka") {
			t.Errorf("%s %s is rendered although services are disabled", o.GetKind(), o.GetName())
		}
	}
	// A release in another namespace must refer to the control plane's ServiceAccount in that namespace.
	for _, o := range render(t, "elsewhere", values) {
		if raw, err := o.MarshalJSON(); err != nil || strings.Contains(string(raw), "radial-system") {
			t.Errorf("in another namespace, %s %s still refers to radial-system (%v)", o.GetKind(), o.GetName(), err)
		}
	}
}

func TestSchemaRejectsInvalidPlatformSettings(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ values, wantErr string }{
		"a provider without an account":  {`{cloudProvider: gcp, cloudLocation: l}`, "cloudAccount"},
		"a provider without a location":  {`{cloudProvider: gcp, cloudAccount: a}`, "cloudLocation"},
		"an invalid duration":            {`{cloudAcknowledgementBound: soon}`, "cloudAcknowledgementBound"},
		"a duration without a unit":      {`{cloudRotationGrace: "60"}`, "cloudRotationGrace"},
		"a prefix with a leading hyphen": {`{objectStorageNamePrefix: -a}`, "objectStorageNamePrefix"},
		"a prefix of 51 characters":      {`{objectStorageNamePrefix: ` + strings.Repeat("n", 51) + `}`, "objectStorageNamePrefix"},
		"buckets without a provider":     {`{objectStorage: cloud}`, "objectStorage"},
		"backups without a provider":     {`{backups: cloud}`, "backups"},
		"a keyring without a key":        {`{cloudProvider: gcp, cloudAccount: a, cloudLocation: l, keyring: cloud}`, "cloudKmsKey"},
		"an unknown storage choice":      {`{objectStorage: gcs}`, "objectStorage"},
		"an unknown key":                 {`{cloudRegion: x}`, "cloudRegion"},
		"a provider":                     {`{cloudProvider: gcp, cloudAccount: a, cloudLocation: l, objectStorage: cloud}`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, errOut, err := helm(t.Context(), t, "template", "radial", chartDir, "--kube-version", "1.37.0", "--values",
				writeValues(t, "services: {enabled: true, platform: "+c.values+"}"))
			if (err == nil) != (c.wantErr == "") || !strings.Contains(errOut, c.wantErr) {
				t.Errorf("got error %v, want one that mentions %q (none if empty): %s", err, c.wantErr, errOut)
			}
		})
	}
	// Platform variables can be set only through services.platform.
	for _, at := range []string{"server: {env: [%s]}", "services: {operator: {env: [%s]}}"} {
		_, errOut, err := helm(t.Context(), t, "template", "radial", chartDir, "--kube-version", "1.37.0", "--values",
			writeValues(t, fmt.Sprintf(at, `{name: ANKKA_CLOUD_ACCOUNT, value: x}`)))
		if err == nil || !strings.Contains(errOut, "env") {
			t.Errorf("%s: want an error that mentions env, got: %s", at, errOut)
		}
	}
}
