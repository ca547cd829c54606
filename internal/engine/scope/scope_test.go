package scope_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestResolveReusesConnectionsAndExplainsFailures(t *testing.T) {
	opened := 0
	r := scope.NewResolver(map[string]scope.Connect{
		"local": func(context.Context) (*kubernetes.Cluster, error) {
			opened++
			return kubernetes.New("local", &rest.Config{Host: clustertest.RejectingURL(t)}, kubernetes.Options{})
		},
		"far": func(context.Context) (*kubernetes.Cluster, error) { return nil, errors.New("its agent is offline") },
	})
	for _, cluster := range []string{"local", "", "LOCAL"} {
		if _, err := r.Resolve(t.Context(), nil, extension.Scope{Extension: "kubernetes", Cluster: cluster, Namespace: "n"}, nil); err != nil {
			t.Errorf("cluster %q: %v", cluster, err)
		}
	}
	if opened != 1 {
		t.Errorf("the connection was opened %d times, want 1", opened)
	}
	for name, c := range map[string]struct {
		scope extension.Scope
		want  string
	}{
		"unknown cluster": {extension.Scope{Extension: "Kubernetes", Cluster: "east"},
			`there is no cluster "east" (known: far, local): see the registered clusters with radial cluster list`},
		"unusable cluster": {extension.Scope{Extension: "Kubernetes", Cluster: "far"}, `cluster "far" cannot be used: its agent is offline`},
		"disabled type": {extension.Scope{Extension: "Kubernetes", Type: "azureResourceManager", ID: "/subscriptions/s"},
			`(available: UserOwned); enable it with radial-server --azure-scopes`},
		"unknown extension": {extension.Scope{Extension: "Helm"}, `unknown extension "Helm"`},
	} {
		if _, err := r.Resolve(t.Context(), nil, c.scope, nil); core.CodeOf(err) != core.CodeTarget || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
	// Resolve does not contact the cluster, so the first call reports that it is unreachable.
	target, err := r.Resolve(t.Context(), nil, extension.Scope{Extension: "Kubernetes", Namespace: "n"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = target.Apply(t.Context(),
		extension.Resource{Type: "core/Secret", APIVersion: "v1", Properties: map[string]any{"metadata": map[string]any{"name": "s"}}})
	if core.CodeOf(err) != core.CodeTarget || !strings.Contains(err.Error(), `cluster "local"`) {
		t.Errorf("got %v, want a target error that names the unreachable cluster", err)
	}
}
