//go:build integration

package container_test

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestChangesReachARenderedContainer(t *testing.T) {
	s := newFixture(t)
	cache, keys, web := s.id(caches, "db"), s.id("Applications.Core/secretStores", "keys"), s.id(containers, "web")
	environment := s.id("Applications.Core/environments", "test").String()
	putKey := func(value string) {
		s.put(keys, map[string]any{"environment": environment, "data": map[string]any{"api": map[string]any{"value": value}}})
	}
	awaitRollout := func(generation int64, variable, want string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
		defer cancel()
		_ = s.api.Watch(ctx, func(arm.Change) {
			if s.deployment("web").Generation >= generation && client.State(s.get(web)) == core.StateSucceeded {
				cancel()
			}
		}, client.WatchOptions{})
		d := s.deployment("web")
		name := connection.SecretName("web", d.Spec.Template.Annotations[connection.HashAnnotation])
		secret, err := s.kube.CoreV1().Secrets(s.ns).Get(t.Context(), name, metav1.GetOptions{})
		if err != nil || d.Generation != generation || string(secret.Data[variable]) != want {
			t.Fatalf("generation %d has %s=%s (error: %v), want %s in %d", d.Generation, variable, secret.Data[variable], err, want, generation)
		}
	}
	putKey("sesame-first")
	s.put(cache, map[string]any{"environment": environment})
	s.put(web, s.containerProperties(`{"connections":{"redis":{"source":"`+cache.String()+`"}},
		"container":{"image":"registry.example.com/web:1",
		"env":{"API_KEY":{"valueFrom":{"secretRef":{"source":"`+keys.String()+`","key":"api"}}}}}}`))

	putKey("sesame-second")
	awaitRollout(2, "API_KEY", "sesame-second")

	s.remove(cache)
	s.writeCacheRecipe("hunter2-second")
	s.put(cache, map[string]any{"environment": environment})
	awaitRollout(3, "CONNECTION_REDIS_PASSWORD", "hunter2-second")

	metadata := map[string]any{"kind": "kubernetesMetadata", "labels": map[string]any{"team": "shop"}}
	s.putEnvironment("test", map[string]any{"extensions": []any{metadata}})
	awaitRollout(4, "API_KEY", "sesame-second")
	if labels := s.deployment("web").Spec.Template.Labels; labels["team"] != "shop" {
		t.Errorf("pod labels = %v, want the environment's label", labels)
	}
}

func TestCallerGetsNoDefinitionOfARenderedContainer(t *testing.T) {
	s := newFixture(t)
	api := s.id(containers, "api")
	s.put(api, s.containerProperties(`{"container":{"image":"registry.example.com/api:1","env":{"KEY":{"value":"only-for-the-api"}}}}`))
	s.put(s.id(containers, "web"), s.containerProperties(`{"connections":{"api":{"source":"`+api.String()+`"}},
		"container":{"image":"registry.example.com/web:1"}}`))

	if env := s.deployment("web").Spec.Template.Spec.Containers[0].Env; len(env) > 0 {
		t.Errorf("got the variables %v, want none", env)
	}
}
