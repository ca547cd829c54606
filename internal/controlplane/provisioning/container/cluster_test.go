//go:build integration

package container_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// A container is rendered as a Deployment and a Service, and receives its connection data only through a
// Secret. Updating or deleting the container updates or deletes these objects.
func TestContainerObjectsAreCreatedUpdatedAndDeleted(t *testing.T) {
	s := newFixture(t)
	cache := s.id(caches, "db")
	s.put(cache, map[string]any{
		"environment": s.id("Applications.Core/environments", "test").String(),
		"application": s.id("Applications.Core/applications", "shop").String(),
	})
	web := s.id(containers, "web")
	properties := s.containerProperties(`{"container":{"image":"registry.example.com/web:1","env":{"GREETING":{"value":"[hello]"}},
	  "ports":{"http":{"containerPort":8080,"port":80}}}}`)
	properties["connections"] = map[string]any{"redis": map[string]any{"source": cache.String()}}
	r := s.put(web, properties)

	d := s.deployment("web")
	if d.Status.ReadyReplicas != 1 {
		t.Errorf("Deployment status after the operation = %+v, want 1 ready replica", d.Status)
	}
	env := map[string]corev1.EnvVar{}
	for _, e := range d.Spec.Template.Spec.Containers[0].Env {
		env[e.Name] = e
	}
	if env["GREETING"].Value != "[hello]" {
		t.Errorf("GREETING = %q, want the literal [hello]", env["GREETING"].Value)
	}
	hash := d.Spec.Template.Annotations[connection.HashAnnotation]
	secret := connection.SecretName("web", hash)
	for _, name := range []string{"CONNECTION_REDIS_HOST", "CONNECTION_REDIS_PORT", "CONNECTION_REDIS_PASSWORD"} {
		e := env[name]
		if e.Value != "" || e.ValueFrom == nil || e.ValueFrom.SecretKeyRef == nil || e.ValueFrom.SecretKeyRef.Name != secret ||
			e.ValueFrom.SecretKeyRef.Key != name {
			t.Errorf("%s = %+v, want a reference to Secret %s", name, e, secret)
		}
	}
	stored, err := s.kube.CoreV1().Secrets(s.ns).Get(t.Context(), secret, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	data := map[string]string{}
	for k, v := range stored.Data {
		data[k] = string(v)
	}
	diff := cmp.Diff(map[string]string{
		"CONNECTION_REDIS_HOST": "cache.example", "CONNECTION_REDIS_PORT": "6379", "CONNECTION_REDIS_PASSWORD": "hunter2-first",
	}, data)
	if diff != "" || stored.Immutable == nil || !*stored.Immutable {
		t.Errorf("Secret immutable = %v, want true; data (-want +got):\n%s", stored.Immutable, diff)
	}
	service, err := s.kube.CoreV1().Services(s.ns).Get(t.Context(), "web", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if p := service.Spec.Ports[0]; p.Port != 80 || p.TargetPort.IntValue() != 8080 || p.Name != "http" {
		t.Errorf("Service port = %+v, want http, 80 to 8080", p)
	}
	pods, err := s.kube.CoreV1().Pods(s.ns).List(t.Context(),
		metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(&metav1.LabelSelector{MatchLabels: service.Spec.Selector})})
	if err != nil || len(pods.Items) != 1 {
		t.Errorf("the Service selects %d pods (error: %v), want 1", len(pods.Items), err)
	}
	objectID := func(kind, name string) string {
		group := "core"
		if kind == "Deployment" {
			group = "apps"
		}
		return fmt.Sprintf("/planes/kubernetes/local/namespaces/%s/providers/%s/%s/%s", s.ns, group, kind, name)
	}
	want := map[string]bool{objectID("Deployment", "web"): true, objectID("Service", "web"): true, objectID("Secret", secret): true}
	if diff := cmp.Diff(want, outputs(r)); diff != "" {
		t.Errorf("status.outputResources\n%s", diff)
	}
	s.checkGraphAndRedaction(cache, web)

	t.Run("a repeated PUT changes nothing", func(t *testing.T) {
		s.put(web, properties)
		second := s.deployment("web")
		if second.Generation != d.Generation || second.Spec.Template.Annotations[connection.HashAnnotation] != hash {
			t.Errorf("want generation %d and an unchanged hash, got generation %d", d.Generation, second.Generation)
		}
	})
	t.Run("a changed value rolls the pods", func(t *testing.T) {
		s.writeCacheRecipe("hunter2-second")
		s.put(cache, map[string]any{
			"environment": s.id("Applications.Core/environments", "test").String(),
			"application": s.id("Applications.Core/applications", "shop").String(),
		})
		r := s.put(web, properties)
		newHash := s.deployment("web").Spec.Template.Annotations[connection.HashAnnotation]
		if newHash == hash {
			t.Error("the hash did not change with the password")
		}
		want := map[string]bool{
			objectID("Deployment", "web"): true, objectID("Service", "web"): true, objectID("Secret", connection.SecretName("web", newHash)): true,
		}
		if diff := cmp.Diff(want, outputs(r)); diff != "" {
			t.Errorf("status.outputResources\n%s", diff)
		}
		s.wantNotFound("Secret", secret)
	})
	t.Run("objects that are no longer rendered are deleted", func(t *testing.T) {
		without := s.containerProperties("")
		r := s.put(web, without)
		if diff := cmp.Diff(map[string]bool{objectID("Deployment", "web"): true}, outputs(r)); diff != "" {
			t.Errorf("status.outputResources\n%s", diff)
		}
		s.wantNotFound("Service", "web")
		if d := s.deployment("web"); len(d.Spec.Template.Spec.Containers[0].Env) > 0 ||
			d.Spec.Template.Annotations[connection.HashAnnotation] != "" {
			t.Errorf("pod variables = %v, want none and no hash annotation", d.Spec.Template.Spec.Containers[0].Env)
		}
		s.put(web, properties)
	})
	t.Run("deletion removes only the rendered objects", func(t *testing.T) {
		secret := connection.SecretName("web", s.deployment("web").Spec.Template.Annotations[connection.HashAnnotation])
		s.remove(web)
		s.wantNotFound("Deployment", "web")
		s.wantNotFound("Service", "web")
		s.wantNotFound("Secret", secret)
		if _, err := s.kube.CoreV1().ConfigMaps(s.ns).Get(t.Context(), "db", metav1.GetOptions{}); err != nil {
			t.Errorf("the cache's ConfigMap should still exist: %v", err)
		}
	})
}

func (s *fixture) wantNotFound(kind, name string) {
	s.Helper()
	var err error
	switch kind {
	case "Deployment":
		_, err = s.kube.AppsV1().Deployments(s.ns).Get(s.Context(), name, metav1.GetOptions{})
	case "Service":
		_, err = s.kube.CoreV1().Services(s.ns).Get(s.Context(), name, metav1.GetOptions{})
	case "ServiceAccount":
		_, err = s.kube.CoreV1().ServiceAccounts(s.ns).Get(s.Context(), name, metav1.GetOptions{})
	default:
		_, err = s.kube.CoreV1().Secrets(s.ns).Get(s.Context(), name, metav1.GetOptions{})
	}
	if !apierrors.IsNotFound(err) {
		s.Errorf("get %s %s: error = %v, want NotFound", kind, name, err)
	}
}

// checkGraphAndRedaction checks that the graph has the container's connection and outputs, and that the cache's
// password is not exposed.
func (s *fixture) checkGraphAndRedaction(cache, web core.ID) {
	s.Helper()
	var graph struct {
		Resources []struct {
			ID          string `json:"id"`
			Connections []struct {
				ID        string `json:"id"`
				Direction string `json:"direction"`
			} `json:"connections"`
			OutputResources []struct {
				ID string `json:"id"`
			} `json:"outputResources"`
		} `json:"resources"`
	}
	if err := s.api.Action(s.Context(), s.id("Applications.Core/applications", "shop"), "getGraph", version,
		map[string]any{}, &graph); err != nil {
		s.Fatal(err)
	}
	edges, objects := 0, 0
	for _, r := range graph.Resources {
		if r.ID != web.String() {
			continue
		}
		objects = len(r.OutputResources)
		for _, c := range r.Connections {
			if c.ID == cache.String() && c.Direction == "Outbound" {
				edges++
			}
		}
	}
	raw, err := json.Marshal(graph)
	if err != nil || edges != 1 || objects != 3 {
		s.Errorf("the container has %d edges and %d outputs, want 1 and 3; graph: %s (error: %v)", edges, objects, raw, err)
	}
	// Neither the responses nor the stored rows may contain the password.
	exposed, err := json.Marshal([]any{s.get(web), s.get(cache), json.RawMessage(raw)})
	if err != nil {
		s.Fatal(err)
	}
	row, _, err := s.store.Get(s.Context(), web)
	if err != nil {
		s.Fatal(err)
	}
	inventory, err := s.store.Outputs(s.Context(), web)
	if err != nil {
		s.Fatal(err)
	}
	stored, err := json.Marshal([]any{row, inventory})
	if err != nil {
		s.Fatal(err)
	}
	for _, text := range []string{string(exposed), string(stored)} {
		if strings.Contains(text, "hunter2") {
			s.Errorf("the password leaked in %s", text)
		}
	}
	var secrets map[string]any
	if err := s.api.Action(s.Context(), web, "listSecrets", version, nil, &secrets); err != nil &&
		!core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeMethodNotAllowed) {
		s.Error(err)
	}
	if len(secrets) > 0 {
		s.Errorf("listSecrets returned %v, want no secrets", slices.Sorted(maps.Keys(secrets)))
	}
}
