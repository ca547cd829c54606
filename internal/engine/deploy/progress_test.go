//go:build integration

package deploy

import (
	"context"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/applier"
)

func TestReasonForWaitingIsAnEventWithoutSecrets(t *testing.T) {
	r := newClusterFixture(t)
	q := r.request(`{"languageVersion":"2.0","contentVersion":"1.0.0.0","parameters":{"image":{"type":"securestring"}},
		"imports":{"k":{"provider":"Kubernetes","version":"1.0.0"}},"resources":{"p":{"import":"k","type":"core/Pod@v1","properties":{
		"metadata":{"name":"p","annotations":{"fakenode/fate":"image"}},
		"spec":{"containers":[{"name":"c","image":"[parameters('image')]"}]}}}}}`)
	q.Parameters = map[string]any{"image": "example.invalid/confidential"}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var reason string
	q.Progress = func(e applier.Event) {
		if e.Reason == step.NotReady && strings.Contains(e.Text, "cannot pull its image") {
			reason = e.Text
			cancel()
		}
	}
	if _, err := r.e.Deploy(ctx, q); !strings.HasPrefix(reason, "not ready: pod p") || strings.Contains(reason, "confidential") {
		t.Errorf("got reason %q and error %v, want a redacted not-ready event for pod p", reason, err)
	}
}

func TestReasonForWaitingNamesAPodWhoseHostIsInASecret(t *testing.T) {
	r := newClusterFixture(t)
	q := r.request(`{"languageVersion":"2.0","contentVersion":"1.0.0.0","imports":{"k":{"provider":"Kubernetes","version":"1.0.0"}},
		"resources":{"s":{"import":"k","type":"core/Secret@v1","properties":{
		"metadata":{"name":"s"},"stringData":{"connectionString":"redis-4qo5d3zgfhco4:6379,password=hunter2"}}},
		"p":{"import":"k","type":"core/Pod@v1","dependsOn":["s"],"properties":{
		"metadata":{"name":"redis-4qo5d3zgfhco4","annotations":{"fakenode/fate":"image"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}}`)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var reason string
	q.Progress = func(e applier.Event) {
		if e.Reason == step.NotReady && strings.Contains(e.Text, "cannot pull its image") {
			reason = e.Text
			cancel()
		}
	}
	if _, err := r.e.Deploy(ctx, q); !strings.HasPrefix(reason, "not ready: pod redis-4qo5d3zgfhco4") {
		t.Errorf("got reason %q and error %v, want the name of the pod", reason, err)
	}
}
