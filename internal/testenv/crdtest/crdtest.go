// Package crdtest installs the custom resource definitions of other projects in a test cluster.
package crdtest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"
)

// GatewayAPI installs the four kinds of routes. They have their real schemas if GATEWAY_API_CHECKOUT names a
// checkout of the Gateway API. Otherwise they accept any field, and only some are served in their current version.
func GatewayAPI(tb testing.TB, config *rest.Config) {
	tb.Helper()
	installRoutes(tb, config, "standard")
}

// ExperimentalGatewayAPI is like [GatewayAPI], but a checkout's kinds are also served in their alpha versions.
func ExperimentalGatewayAPI(tb testing.TB, config *rest.Config) {
	tb.Helper()
	installRoutes(tb, config, "experimental")
}

func installRoutes(tb testing.TB, config *rest.Config, channel string) {
	tb.Helper()
	const group = "gateway.networking.k8s.io"
	checkout := os.Getenv("GATEWAY_API_CHECKOUT")
	for kind, version := range map[string]string{"HTTPRoute": "v1", "TLSRoute": "v1alpha2", "TCPRoute": "v1alpha2", "UDPRoute": "v1"} {
		if checkout == "" {
			Schemaless(tb, config, group, version, kind)
			continue
		}
		file := group + "_" + strings.ToLower(kind) + "s.yaml"
		path := filepath.Join(checkout, "config", "crd", channel, file)
		if _, err := os.Stat(path); err != nil {
			path = filepath.Join(checkout, "config", "crd", "experimental", file)
		}
		FromFile(tb, config, path)
	}
}

// Dapr installs the kind Component. It has its real schema if DAPR_CHECKOUT names a checkout of Dapr.
func Dapr(tb testing.TB, config *rest.Config) {
	tb.Helper()
	if checkout := os.Getenv("DAPR_CHECKOUT"); checkout != "" {
		FromFile(tb, config, filepath.Join(checkout, "charts", "dapr", "crds", "components.yaml"))
		return
	}
	Schemaless(tb, config, "dapr.io", "v1alpha1", "Component")
}

// FromFile installs the one definition in a file.
func FromFile(tb testing.TB, config *rest.Config, path string) {
	tb.Helper()
	manifest, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	for definition := range bytes.SplitSeq(bytes.TrimPrefix(manifest, []byte("---\n")), []byte("\n---\n")) {
		install(tb, config, definition)
	}
}

// Schemaless installs a namespaced kind that accepts any field.
func Schemaless(tb testing.TB, config *rest.Config, group, version, kind string) {
	tb.Helper()
	plural, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: kind})
	install(tb, config, fmt.Appendf(nil, `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[4]s.%[1]s, annotations: {api-approved.kubernetes.io: "unapproved, a test"}}
spec:
  group: %[1]s
  scope: Namespaced
  names: {kind: %[3]s, plural: %[4]s}
  versions:
    - {name: %[2]s, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
`, group, version, kind, plural.Resource))
}

// install creates a definition unless it exists, and waits until the cluster serves it.
func install(tb testing.TB, config *rest.Config, manifest []byte) {
	tb.Helper()
	var crd unstructured.Unstructured
	if err := yaml.Unmarshal(manifest, &crd); err != nil {
		tb.Fatal(err)
	}
	client := dynamic.NewForConfigOrDie(config).Resource(schema.GroupVersionResource{
		Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions",
	})
	if _, err := client.Create(tb.Context(), &crd, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
		tb.Fatal(err)
	}
	w, err := client.Watch(tb.Context(), metav1.ListOptions{FieldSelector: "metadata.name=" + crd.GetName(), ResourceVersion: "0"})
	if err != nil {
		tb.Fatal(err)
	}
	defer w.Stop()
	for event := range w.ResultChan() {
		o, ok := event.Object.(*unstructured.Unstructured)
		if ok && strings.Contains(fmt.Sprint(o.Object["status"]), "status:True type:Established") {
			return
		}
	}
	tb.Fatalf("the watch ended before %s was established", crd.GetName())
}
