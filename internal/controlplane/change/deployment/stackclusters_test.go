//go:build integration

package deployment_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// withRemoteScopes enables UserOwned scopes, and Azure scopes backed by a fake ARM server.
func withRemoteScopes(arm *armtest.Server, local *rest.Config) func(*plane) {
	return func(p *plane) {
		r := scope.NewResolver(map[string]scope.Connect{
			"local": func(context.Context) (*kubernetes.Cluster, error) {
				return kubernetes.New("local", local, kubernetes.Options{})
			},
		})
		r.Type(template.ScopeUserOwned, scope.UserOwned{})
		r.Type(template.ScopeAzure,
			azure.New(azure.Options{Credential: arm.Credential(), Cloud: arm.Cloud(), Transport: arm.Client()}))
		p.resolver = r
	}
}

// remoteNamespace is a namespace in another cluster.
type remoteNamespace struct {
	*testing.T
	client    clientset.Interface
	namespace string
}

func (e remoteNamespace) configMaps() string {
	e.Helper()
	list, err := e.client.CoreV1().ConfigMaps(e.namespace).List(e.Context(), metav1.ListOptions{})
	if err != nil {
		e.Fatal(err)
	}
	var names []string
	for _, m := range list.Items {
		if m.Name != "kube-root-ca.crt" {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// scopedTemplate returns a template of ConfigMaps in a scope.
func scopedTemplate(scope, namespace string, names ...string) string {
	var resources []string
	for _, n := range names {
		resources = append(resources,
			fmt.Sprintf(`%q:{"import":"far","type":"core/ConfigMap@v1","properties":{"metadata":{"name":%q},"data":{"a":"b"}}}`, n, n))
	}
	return `{` + head +
		`,"parameters":{"config":{"type":"securestring","defaultValue":""}},
			"imports":{"far":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"` + namespace + `","scope":` + scope + `}}},
	 "resources":{` + strings.Join(resources, ",") + `}}`
}

func TestStackPreviewPredictsCreateInMissingCluster(t *testing.T) {
	t.Parallel()
	cluster := clustertest.Start(t)
	p := newPlane(t, withRemoteScopes(armtest.Start(t), cluster.Config))
	id := armtest.ClusterID("soon")
	a := p.must(200, "POST", stacks+"/shop/whatIf"+version,
		stackBody(scopedTemplate(`{"type":"AzureResourceManager","id":"`+id+`"}`, "ns", "a"), ""))
	change := at(a.body, "properties", "changes", "resourceChanges", 0)
	if at(change, "changeType") != "create" || at(change, "scope", "id") != id || at(change, "managementStatusChange") != "managed" {
		t.Errorf("preview = %s, want a managed create in the cluster's scope", a.raw)
	}
}
