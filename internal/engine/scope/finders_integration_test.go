//go:build integration

package scope_test

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Engine.Main(m) }

func configMap(name, namespace string) extension.Resource {
	meta := map[string]any{"name": name}
	if namespace != "" {
		meta["namespace"] = namespace
	}
	return extension.Resource{Type: "core/ConfigMap", APIVersion: "v1", Properties: map[string]any{"metadata": meta}}
}

func exists(t *testing.T, c *rest.Config, namespace, name string) bool {
	t.Helper()
	client, err := clientset.NewForConfig(c)
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.CoreV1().ConfigMaps(namespace).Get(t.Context(), name, metav1.GetOptions{})
	return err == nil
}

func TestObjectNamespaceOverridesImportNamespace(t *testing.T) {
	first := clustertest.Start(t)
	t.Parallel()
	config, body := first.Namespace(t, "config"), first.Namespace(t, "body")
	r := scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New("local", first.Config, kubernetes.Options{})
	}})
	in := func(namespace string) extension.Target {
		target, err := r.Resolve(t.Context(), nil, extension.Scope{Extension: "Kubernetes", Namespace: namespace}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return target
	}
	if _, err := in(config).Apply(t.Context(), configMap("a", "")); err != nil || !exists(t, first.Config, config, "a") {
		t.Errorf("the import's namespace was not used as the default: %v", err)
	}
	created, err := in(config).Apply(t.Context(), configMap("b", body))
	if err != nil || !exists(t, first.Config, body, "b") {
		t.Errorf("the object's namespace does not override the import's: %v", err)
	}
	for _, call := range []func(extension.Target) error{
		func(k extension.Target) error { _, err := k.Apply(t.Context(), configMap("c", "")); return err },
		func(k extension.Target) error { _, err := k.Preview(t.Context(), configMap("c", "")); return err },
	} {
		wantError(t, call(in("")), core.CodeInvalidTemplate, "metadata.namespace", "import's namespace")
	}
	if err := in("").Delete(t.Context(), created.Ref); err != nil || exists(t, first.Config, body, "b") {
		t.Errorf("Delete did not use the namespace of the reference: %v", err)
	}
}
