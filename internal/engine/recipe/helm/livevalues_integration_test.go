//go:build integration

package helm

import (
	"cmp"
	"maps"
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func (f *fixture) login() *corev1.Secret {
	return must(f.kube.CoreV1().Secrets(f.namespace).Get(f.Context(), "login", metav1.GetOptions{}))
}

func TestRunWithoutStateOverwritesNoGeneratedValue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ annotations, kind, more, refused string }{
		"a password and its URL": {more: `url: "db://app:{{ $p }}@db", other: "{{ randAlphaNum 24 }}"`},
		"a hook":                 {annotations: "helm.sh/hook: pre-install"},
		"a hash of the password": {more: `auth: "{{ htpasswd "app" $p }}"`},
		"only inside a text":     {more: `url: "db://app:{{ randAlphaNum 24 }}@db"`},
		"a digest":               {more: `key: "{{ randAlphaNum 24 | sha256sum }}"`, refused: "key"},
		"a certificate": {
			kind: "kubernetes.io/tls", refused: "tls.crt,tls.key",
			more: `{{ $c := genCA "ca" 30 }} tls.crt: {{ quote $c.Cert }}, tls.key: {{ quote $c.Key }}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, map[string]string{"templates/a.yaml": settings + "\n---\n" + `{{ $p := randAlphaNum 24 }}
{apiVersion: v1, kind: Secret, metadata: {name: login, annotations: {` + c.annotations + `}}, type: "` + cmp.Or(c.kind, "Opaque") + `",
  stringData: {password: "{{ $p }}", ` + c.more + ` }}`})
			f.deploy()
			before := f.login()
			f.state, f.inventory = recipe.NewMemoryState(), map[string]core.Output{}

			if c.refused != "" {
				_, err := f.execute()
				f.wantError(err, core.CodeRecipeDeployment, "secret login "+kubernetes.ReplaceKey+"="+c.refused+"`")
				before.Annotations[kubernetes.ReplaceKey] = c.refused
				// This conflicts if the run has written the Secret.
				must(f.kube.CoreV1().Secrets(f.namespace).Update(t.Context(), before, metav1.UpdateOptions{}))
			}

			for _, note := range []string{"first", "second"} {
				f.set("note", note)
				f.deploy()
				after := f.login()
				for key := range strings.SplitSeq(c.refused, ",") {
					delete(after.Data, key)
					delete(before.Data, key)
				}
				if !reflect.DeepEqual(after.Data, before.Data) {
					t.Fatalf("the %s run left %q, want %q", note, after.Data, before.Data)
				}
			}
		})
	}
}

func TestOlderStateKeepsTheValuesOfLaterRuns(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/a.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: login},
  stringData: {password: "{{ randAlphaNum 24 }}", {{ if .Values.admin }} admin: "{{ randAlphaNum 20 }}" {{ end }} }}`})
	f.deploy()
	inventory, scope := maps.Clone(f.inventory), handleOf(f.deploy().Outputs[0]).Scope
	older := must(loadState(t.Context(), f.state, scope))
	f.set("admin", true)
	f.deploy()
	want := f.login().Data

	f.inventory, older.stored = inventory, ""
	must(0, older.save(t.Context()))
	f.set("admin", false)
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeDeployment, `no record of "admin"`)
	f.set("admin", true)
	f.deploy()
	if got := f.login().Data; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

const serverWithVariable = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {
  replicas: 0, selector: {matchLabels: {app: db}},
  template: {metadata: {labels: {app: db}}, spec: {containers: [
    {name: db, image: example.test/db, env: [{name: PASSWORD, value: "{{ randAlphaNum 24 }}"}]}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}`

func TestExistingClaimIsReportedUnlessItsPasswordIsFound(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/a.yaml": serverWithVariable})
	f.set("helmRelease", map[string]any{"wait": false})
	must(f.kube.CoreV1().PersistentVolumeClaims(f.namespace).Create(t.Context(), &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: "data-db-0"},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{"storage": resource.MustParse("1Gi")}},
		},
	}, metav1.CreateOptions{}))
	password := func() string {
		set := must(f.kube.AppsV1().StatefulSets(f.namespace).Get(t.Context(), "db", metav1.GetOptions{}))
		return set.Spec.Template.Spec.Containers[0].Env[0].Value
	}
	if warning := f.deploy().StateLoss; !strings.Contains(warning, "existing data of the PVC data-db-0") {
		t.Errorf("got the warning %q, want one about the claim", warning)
	}

	want := password()
	f.state, f.inventory = recipe.NewMemoryState(), map[string]core.Output{}
	if warning := f.deploy().StateLoss; warning != "" || password() != want {
		t.Errorf("got the password %s and the warning %q, want %s and none", password(), warning, want)
	}
}
