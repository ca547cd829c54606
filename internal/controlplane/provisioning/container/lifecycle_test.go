//go:build integration

package container_test

import (
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// wantError checks that err has the given code and contains all substrings.
func (s *fixture) wantError(err error, code core.Code, substrings ...string) {
	s.Helper()
	if err == nil || core.CodeOf(err) != code {
		s.Errorf("error = %v, want code %s", err, code)
		return
	}
	for _, text := range substrings {
		if !strings.Contains(err.Error(), text) {
			s.Errorf("want an error containing %q, got: %v", text, err)
		}
	}
}

func TestInvalidContainerIsNotStored(t *testing.T) {
	s := newFixture(t)
	web := s.id(containers, "web")
	never := s.containerProperties(`{"restartPolicy":"Never"}`)
	s.wantError(s.tryPut(web, never), core.CodeInvalidContent, "properties.restartPolicy")
	if _, _, err := s.api.Get(t.Context(), web, version); !core.IsCode(err, core.CodeNotFound) {
		t.Errorf("GET after a rejected create: error = %v, want NotFound", err)
	}
	s.put(web, s.containerProperties(""))
	s.wantError(s.tryPut(web, never), core.CodeInvalidContent, "properties.restartPolicy")
	if r := s.get(web); r.Properties["restartPolicy"] != nil || r.Properties["provisioningState"] != "Succeeded" ||
		r.Properties["recipe"] != nil {
		t.Errorf("properties after a rejected update = %v, want them unchanged", r.Properties)
	}
}

func TestContainerRunsOnlyInAllowedNamespaces(t *testing.T) {
	s := newFixture(t)
	other := s.id(containers, "other")
	in := func(ns string) map[string]any {
		return s.containerProperties(`{"extensions":[{"kind":"kubernetesNamespace","namespace":"` + ns + `"}]}`)
	}
	t.Run("an unlisted namespace is rejected", func(t *testing.T) {
		s.wantError(s.tryPut(other, in("kube-system")), core.CodeForbidden, "kube-system", "--allow-namespace")
	})
	t.Run("a wildcard does not apply to containers", func(t *testing.T) {
		s.putEnvironment("test", map[string]any{"allowedNamespaces": []any{"*"}})
		s.wantError(s.tryPut(other, in("kube-system")), core.CodeForbidden, "kube-system", "do not name it")
		app := s.id("Applications.Core/applications", "elsewhere")
		s.put(app, map[string]any{
			"environment": s.id("Applications.Core/environments", "test").String(),
			"extensions":  []any{map[string]any{"kind": "kubernetesNamespace", "namespace": "kube-system"}},
		})
		properties := s.containerProperties("")
		properties["application"] = app.String()
		s.wantError(s.tryPut(other, properties), core.CodeForbidden, "kube-system")
	})
	t.Run("a missing namespace is reported", func(t *testing.T) {
		s.putEnvironment("test", map[string]any{"allowedNamespaces": []any{"not-there"}})
		err := s.tryPut(other, in("not-there"))
		if err == nil || !strings.Contains(err.Error(), `no namespace "not-there"`) ||
			!strings.Contains(err.Error(), "kubectl create namespace") {
			t.Errorf("error = %v, want a missing namespace and the command that creates it", err)
		}
		if r := s.get(other); r.Properties["provisioningState"] != "Failed" {
			t.Errorf("provisioningState = %v, want Failed", r.Properties["provisioningState"])
		}
	})
	t.Run("a listed namespace is used", func(t *testing.T) {
		ns := s.ns + "-open"
		_, err := s.kube.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: ns}},
			metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		s.putEnvironment("test", map[string]any{"allowedNamespaces": []any{ns}})
		s.put(other, in(ns))
		if _, err := s.kube.AppsV1().Deployments(ns).Get(t.Context(), "other", metav1.GetOptions{}); err != nil {
			t.Error(err)
		}
	})
	t.Run("an update is rejected once the namespace is no longer listed", func(t *testing.T) {
		s.putEnvironment("test", nil)
		s.wantError(s.tryPut(other, in(s.ns+"-open")), core.CodeForbidden, "--allow-namespace")
	})
}

func TestExistingObjectIsNotTakenOver(t *testing.T) {
	s := newFixture(t)
	existing := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "web"}, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 1}}}}
	if _, err := s.kube.CoreV1().Services(s.ns).Create(t.Context(), existing, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	web := s.id(containers, "web")
	err := s.tryPut(web, s.containerProperties(`{"container":{"image":"registry.example.com/web:1",
		"ports":{"http":{"containerPort":80}}}}`))
	if err == nil || !strings.Contains(err.Error(), "was not created by Radial") {
		t.Errorf("error = %v, want a conflict with the existing Service", err)
	}
	s.wantNotFound("Deployment", "web")
	s.remove(web)
	if _, err := s.kube.CoreV1().Services(s.ns).Get(t.Context(), "web", metav1.GetOptions{}); err != nil {
		t.Errorf("the existing Service should not be deleted: %v", err)
	}
}

func TestSecretStoreValuesAppearOnlyInContainerSecret(t *testing.T) {
	s := newFixture(t)
	keys := s.id("Applications.Core/secretStores", "keys")
	application := s.id("Applications.Core/applications", "shop").String()
	s.put(keys, map[string]any{"application": application, "data": map[string]any{"api": map[string]any{"value": "sesame-open"}}})
	web := s.id(containers, "web")
	properties := s.containerProperties(`{"container":{"image":"registry.example.com/web:1",
		"env":{"API_KEY":{"valueFrom":{"secretRef":{"source":"` + keys.String() + `","key":"api"}}}}}}`)
	r := s.put(web, properties)
	hash := s.deployment("web").Spec.Template.Annotations[connection.HashAnnotation]
	stored, err := s.kube.CoreV1().Secrets(s.ns).Get(t.Context(), connection.SecretName("web", hash), metav1.GetOptions{})
	if err != nil || string(stored.Data["API_KEY"]) != "sesame-open" {
		t.Errorf("the Secret has %v keys (error: %v), want API_KEY with the store's value", len(stored.Data), err)
	}
	row, _, err := s.store.Get(t.Context(), web)
	if err != nil {
		t.Fatal(err)
	}
	exposed, err := json.Marshal([]any{r, row, s.deployment("web")})
	if err != nil || strings.Contains(string(exposed), "sesame") {
		t.Errorf("the secret value leaked in %s (error: %v)", exposed, err)
	}
	t.Run("a store in another application and environment is not readable", func(t *testing.T) {
		s.put(s.id("Applications.Core/environments", "far"), map[string]any{"compute": map[string]any{"kind": "kubernetes", "namespace": s.ns}})
		far := s.id("Applications.Core/secretStores", "far")
		s.put(far, map[string]any{
			"environment": s.id("Applications.Core/environments", "far").String(),
			"data":        map[string]any{"api": map[string]any{"value": "sesame-far"}},
		})
		err := s.tryPut(web,
			s.containerProperties(`{"container":{"image":"registry.example.com/web:1","env":{"API_KEY":{"valueFrom":{"secretRef":{"source":"`+
				far.String()+`","key":"api"}}}}}}`))
		if err == nil || !strings.Contains(err.Error(), "API_KEY") || strings.Contains(err.Error(), "sesame") {
			t.Errorf("error = %v, want one that names API_KEY without its value", err)
		}
	})
}

func TestSwitchToManualDeletesRenderedObjects(t *testing.T) {
	s := newFixture(t)
	web := s.id(containers, "web")
	s.put(web, s.containerProperties(""))
	manual := s.containerProperties(`{"resourceProvisioning":"manual",
		"resources":[{"id":"/planes/kubernetes/local/namespaces/x/providers/apps/Deployment/external"}]}`)
	r := s.put(web, manual)
	if o := outputs(r); len(o) != 1 || o["/planes/kubernetes/local/namespaces/x/providers/apps/Deployment/external"] {
		t.Errorf("outputs = %v, want one unmanaged Deployment", o)
	}
	s.wantNotFound("Deployment", "web")
}

func TestRolloutResumesAfterRestartWithoutDuplicates(t *testing.T) {
	s := newFixture(t)
	web := s.id(containers, "web")
	properties := s.containerProperties(`{"runtimes":{"kubernetes":{"pod":{"schedulingGates":[{"name":"example.com/wait"}]}}}}`)
	pods, err := s.kube.CoreV1().Pods(s.ns).Watch(t.Context(), metav1.ListOptions{LabelSelector: "radapp.io/resource=web"})
	if err != nil {
		t.Fatal(err)
	}
	defer pods.Stop()
	a, err := s.api.Put(t.Context(), web, version, arm.Put{Resource: arm.Resource{Properties: properties}})
	if err != nil {
		t.Fatal(err)
	}
	event := <-pods.ResultChan()
	pod, ok := event.Object.(*corev1.Pod)
	if !ok {
		t.Fatalf("watch event = %+v, want a pod", event)
	}
	s.Stop()
	if _, err := s.kube.CoreV1().Pods(s.ns).Patch(t.Context(), pod.Name, types.MergePatchType,
		[]byte(`{"spec":{"schedulingGates":null}}`), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	s.Start()
	if err := s.api.Wait(t.Context(), a.Token); err != nil {
		t.Fatal(err)
	}
	if o := outputs(s.get(web)); len(o) != 1 {
		t.Errorf("outputs = %v, want only the Deployment", o)
	}
	sets, err := s.kube.AppsV1().ReplicaSets(s.ns).List(t.Context(), metav1.ListOptions{})
	if err != nil || len(sets.Items) != 1 {
		t.Errorf("got %d ReplicaSets (error: %v), want 1", len(sets.Items), err)
	}
	s.remove(web)
	s.wantNotFound("Deployment", "web")
}

// A connection to a resource that is not provisioned fails the run, so that no pod starts without its data. A
// connection to another application and environment provides no data and produces a warning.
func TestConnectionWithoutDataFailsOrWarns(t *testing.T) {
	s := newFixture(t)
	environment, application := s.id("Applications.Core/environments", "test").String(),
		s.id("Applications.Core/applications", "shop").String()
	connected := func(to core.ID) map[string]any {
		properties := s.containerProperties("")
		properties["connections"] = map[string]any{"redis": map[string]any{"source": to.String()}}
		return properties
	}
	web, broken := s.id(containers, "web"), s.id(caches, "broken")
	if err := s.tryPut(broken, map[string]any{
		"environment": environment, "application": application, "recipe": map[string]any{"name": "not-registered"},
	}); err == nil {
		t.Fatal("PUT with an unregistered recipe succeeded, want an error")
	}
	s.wantError(s.tryPut(web, connected(broken)), core.CodeConflict, "connection redis", "broken", "Failed")
	s.wantNotFound("Deployment", "web")

	t.Run("source in another application and environment", func(t *testing.T) {
		s.putEnvironment("far", nil)
		far := s.id(caches, "far")
		s.put(far, map[string]any{"environment": s.id("Applications.Core/environments", "far").String()})
		a, err := s.api.Put(t.Context(), web, version, arm.Put{Resource: arm.Resource{Properties: connected(far)}})
		if err == nil {
			err = s.api.Wait(t.Context(), a.Token)
		}
		if err != nil {
			t.Fatal(err)
		}
		if env := s.deployment("web").Spec.Template.Spec.Containers[0].Env; len(env) > 0 {
			t.Errorf("variables = %v, want none", env)
		}
		messages, err := s.api.Messages(t.Context(), client.OperationName(a.Token), 0, false)
		if err != nil {
			t.Fatal(err)
		}
		if raw, _ := json.Marshal(messages); !strings.Contains(string(raw), "connection redis refers to "+far.String()) {
			t.Errorf("operation messages = %s, want a warning about the connection", raw)
		}
	})
}
