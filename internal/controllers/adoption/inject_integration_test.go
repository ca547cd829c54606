//go:build integration

package adoption

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
)

const hostVariable = "CONNECTION_REDIS_HOST"

func envOf(d *appsv1.Deployment) []corev1.EnvVar { return d.Spec.Template.Spec.Containers[0].Env }

func withEnv(env ...corev1.EnvVar) change {
	return func(d *appsv1.Deployment) { d.Spec.Template.Spec.Containers[0].Env = append(envOf(d), env...) }
}

// applyYAML applies an object server-side and without force, as Helm does.
func (w *testCluster) applyYAML(t *testing.T, ns, text string) *unstructured.Unstructured {
	t.Helper()
	u := new(unstructured.Unstructured)
	must(t, yaml.Unmarshal([]byte(text), u))
	u.SetNamespace(ns)
	must(t, w.user.Apply(t.Context(), kube.ApplyConfigurationFromUnstructured(u), kube.FieldOwner("helm")))
	return u
}

func TestOwnSecretReferencesSurviveAdoption(t *testing.T) {
	t.Parallel()
	s := start(t)
	alias := ref(newSecret, hostVariable)
	alias.Name = "ALIAS"
	own := []corev1.EnvVar{ref("web-connections-prod", "URL"), alias, ref("api-connections-"+newHash, hostVariable)}
	d := s.deployment(set(radapp.AnnotationEnabled, "true"), withEnv(own...))
	s.create(t, d)
	if diff := cmp.Diff(own, envOf(s.awaitReady(t, d))); diff != "" {
		t.Errorf("variables (-want +got)\n%s", diff)
	}
}

func TestServerSideApplyOverridesAndRestoresAVariable(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	host := func(t *testing.T, entry string) corev1.EnvVar {
		s.applyYAML(t, s.ns, manifest("web", "web", "app:1", "")+"            "+entry)
		env := envOf(s.awaitReady(t, s.deployment()))
		return env[slices.IndexFunc(env, func(e corev1.EnvVar) bool { return e.Name == hostVariable })]
	}
	injected := host(t, "")
	for name, source := range map[string]string{
		"an empty value": `value: ""`,
		"a value":        `value: custom`,
		"a ConfigMap":    `valueFrom: {configMapKeyRef: {name: app, key: host}}`,
	} {
		t.Run(name, func(t *testing.T) {
			entry := "{name: " + hostVariable + ", " + source + "}"
			var want corev1.EnvVar
			must(t, yaml.Unmarshal([]byte(entry), &want))
			if diff := cmp.Diff(want, host(t, "- "+entry)); diff != "" {
				t.Errorf("overridden (-want +got)\n%s", diff)
			}
			if diff := cmp.Diff(injected, host(t, "")); diff != "" {
				t.Errorf("without the override (-want +got)\n%s", diff)
			}
		})
	}
}

func TestContainerMovesToInitContainersAndBack(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	const regular, sidecar = "        - {name: proxy, image: proxy}", "      initContainers: [{name: proxy, image: proxy, " +
		"restartPolicy: Always}]"
	for i, proxy := range []string{regular, sidecar, regular} {
		s.applyYAML(t, s.ns, manifest("web", "web", "app:1", "")+proxy)
		pod := s.awaitReady(t, s.deployment()).Spec.Template.Spec
		all := slices.Concat(pod.Containers, pod.InitContainers)
		if len(all) != 2 || len(pod.InitContainers) != i%2 || !cmp.Equal(wantEnv("first"), s.env(t, all[1])) {
			t.Fatalf("apply %d: got %s, want two containers and the variables in proxy", i, marshal(pod))
		}
	}
}

func TestCopyOfADeploymentGetsItsOwnSecret(t *testing.T) {
	t.Parallel()
	s := start(t)
	d := s.deployment(connect("redis", "db"), connect("other", "db"))
	s.create(t, s.recipe("db"), d)
	d = s.awaitReady(t, d)
	d.Name, d.UID, d.ResourceVersion, d.ManagedFields = "canary", "", "", nil
	unset(radapp.AnnotationConnection + "other")(d)
	s.create(t, d)
	env := envOf(s.awaitReady(t, d))
	if len(env) != len(wantEnv("")) || slices.ContainsFunc(env, func(e corev1.EnvVar) bool { return !isInjected("canary", e) }) {
		t.Errorf("the copy has variables %s, want only those of its own Secret", marshal(env))
	}
}

func TestDeletedAndOverwrittenSecretsAreRestored(t *testing.T) {
	t.Parallel()
	s := start(t)
	chart := `{apiVersion: v1, kind: Secret, metadata: {name: shared}, stringData: {host: placeholder}}`
	s.applyYAML(t, s.ns, chart)
	db, shared, d := s.recipe("db"), s.recipe("shared"), s.deployment(connect("redis", "db"))
	db.Spec.SecretName, shared.Spec.SecretName = "db", "shared"
	s.create(t, db, shared, d)
	s.awaitRecipe(t, shared)
	injected := secretsOf("web", &s.awaitReady(t, d).Spec.Template)[0]

	s.applyYAML(t, s.ns, chart)
	for _, name := range []string{"db", injected} {
		secret := new(corev1.Secret)
		secret.Namespace, secret.Name = s.ns, name
		must(t, s.user.Delete(t.Context(), secret))
	}
	for name, key := range map[string]string{"db": "host", "shared": "host", injected: hostVariable} {
		await(t, s.user, &corev1.SecretList{}, kube.ObjectKey{Namespace: s.ns, Name: name}, "Secret "+name, func(secret *corev1.Secret) bool {
			return strings.HasSuffix(string(secret.Data[key]), ".example.com")
		})
	}
}

func TestChartConflictsWithARecipesKeysUntilItDropsThem(t *testing.T) {
	t.Parallel()
	s := start(t)
	apply := func(data map[string][]byte) (map[string][]byte, error) {
		secret := corev1ac.Secret("shared", s.ns).WithData(data)
		err := s.user.Apply(t.Context(), secret, kube.FieldOwner("helm"))
		return secret.Data, err
	}
	chart := map[string][]byte{"host": []byte("placeholder"), "custom": []byte("1")}
	_, err := apply(chart)
	must(t, err)
	recipe := s.recipe("db")
	recipe.Spec.SecretName = "shared"
	s.create(t, recipe)
	s.awaitRecipe(t, recipe)

	if _, err := apply(chart); err == nil || !strings.Contains(err.Error(), `conflict with "radial-controller": .data.host`) {
		t.Fatalf("got %v, want the documented conflict", err)
	}
	data, err := apply(map[string][]byte{"custom": []byte("2")})
	must(t, err)
	if !strings.HasSuffix(string(data["host"]), ".example.com") || string(data["custom"]) != "2" {
		t.Errorf("the Secret has %q, want the Recipe's host and the chart's new value", data)
	}
}
