//go:build integration

package adoption

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	renderer "github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// resolver resolves scopes to the test's cluster.
func (s *system) resolver() *scope.Resolver {
	return scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New(core.LocalCluster, s.Config, kubernetes.Options{})
	}})
}

// enableRendering makes the control plane render containers into the cluster. Other types still use the fake
// cloud.
func (s *system) enableRendering() {
	engine := recipe.NewEngine(authority.Unconfined, recipe.Options{
		BuiltIn: renderer.Drivers(renderer.NewRenderer(renderer.RendererOptions{Resolver: s.resolver()})),
	})
	s.server.Recipes.OnExecute(func(ctx context.Context, r recipe.Request) (recipe.Result, error) {
		if r.Resource.ID.Type() == renderer.Type {
			return engine.Execute(ctx, r)
		}
		return s.recipes.Execute(ctx, r)
	})
	s.server.Recipes.OnDelete(func(ctx context.Context, r recipe.Request) error {
		if r.Resource.ID.Type() == renderer.Type {
			return engine.Delete(ctx, r)
		}
		return nil
	})
}

// deploy deploys a template and waits for it to succeed.
func (s *system) deploy(t *testing.T, group core.ID, template string) {
	t.Helper()
	d, err := s.api.Deploy(t.Context(), group.Resource("Microsoft.Resources/deployments", "shop"),
		json.RawMessage(`{"properties":{"mode":"Incremental","template":`+template+`}}`))
	if err != nil {
		t.Fatal(err)
	}
	op, err := s.api.AwaitOperation(t.Context(), d.Properties.Operation)
	if err != nil || op.Status != string(core.StateSucceeded) {
		t.Fatalf("operation = %+v, %v; want Succeeded", op, err)
	}
}

// shopTemplate returns a template with an application, a cache and a container that connects to the cache.
func shopTemplate(application, environment, namespace string) string {
	return fmt.Sprintf(`{"contentVersion":"1.0.0.0","languageVersion":"2.0",
	"imports":{"Radius":{"provider":"Radius","version":"1.0"}},"resources":{
 "app":{"import":"Radius","type":"Applications.Core/applications@2023-10-01-preview",
		"properties":{"name":%q,"properties":{"environment":%q,
   "extensions":[{"kind":"kubernetesNamespace","namespace":%q}]}}},
 "db":{"import":"Radius","type":"Applications.Datastores/redisCaches@2023-10-01-preview",
		"properties":{"name":"db","properties":{"environment":%[2]q,"application":"[reference('app').id]"}}},
 "web":{"import":"Radius","type":"Applications.Core/containers@2023-10-01-preview",
		"properties":{"name":"web","properties":{"application":"[reference('app').id]",
   "container":{"image":"app:1","ports":{"web":{"containerPort":3000}}},"connections":{"redis":{"source":"[reference('db').id]"}}}}}}}`,
		application, environment, namespace)
}

// graphNode is a resource in an application graph, without its resource group.
type graphNode struct {
	Type, Name, State string
	// Connections have the form "direction name type/name". HasDeployment is true if a Deployment with the
	// resource's name is among its outputs.
	Connections   []string
	HasDeployment bool
}

// catalogueAndGraph returns the resources and the graph of an application.
func (s *system) catalogueAndGraph(t *testing.T, application core.ID, ns string) (catalogue []string, graph []graphNode) {
	t.Helper()
	members, err := s.api.Members(t.Context(), application.Scope(), application, core.ID{})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		catalogue = append(catalogue, m.Type+"/"+m.Name)
	}
	slices.Sort(catalogue)
	var response struct {
		Resources []struct {
			ID, Name, Type, ProvisioningState string
			Connections                       []struct{ ID, Name, Direction string }
			OutputResources                   []struct{ ID string }
		}
	}
	if err := s.api.Action(t.Context(), application, "getGraph", containerVersion, map[string]any{}, &response); err != nil {
		t.Fatal(err)
	}
	for _, r := range response.Resources {
		n := graphNode{Type: r.Type, Name: r.Name, State: r.ProvisioningState}
		for _, c := range r.Connections {
			to := core.MustParseID(c.ID)
			n.Connections = append(n.Connections, c.Direction+" "+c.Name+" "+to.Type()+"/"+to.Name())
		}
		slices.Sort(n.Connections)
		for _, o := range r.OutputResources {
			n.HasDeployment = n.HasDeployment || o.ID == core.KubernetesID(core.LocalCluster, ns, "apps", deploymentKind.Kind, r.Name).String()
		}
		graph = append(graph, n)
	}
	slices.SortFunc(graph, func(a, b graphNode) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name)) })
	return catalogue, graph
}

// Both must produce the same catalogue, the same graph and the same variables.
func TestTemplateAndChartProduceSameApplication(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.enableRendering()
	deployed := s.Namespace(t, "deployed")
	s.environment(t, "default", "*", deployed)
	environment := core.GroupID("default").Resource("Applications.Core/environments", "default").String()

	group := core.GroupID("default")
	s.deploy(t, group, shopTemplate(deployed, environment, deployed))

	chart := t.TempDir()
	for name, text := range map[string]string{
		"Chart.yaml":                "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
		"templates/deployment.yaml": manifest("web", "web", "app:1", ""),
		"templates/recipe.yaml": "apiVersion: radapp.io/v1alpha3\nkind: Recipe\nmetadata: {name: db}\nspec: {type: " +
			"Applications.Datastores/redisCaches}\n",
	} {
		path := filepath.Join(chart, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	helm := exec.CommandContext(t.Context(), proctest.Program(t, "helm"), "install", "shop", chart, "--namespace", s.ns)
	helm.Env = append(os.Environ(), "KUBECONFIG="+s.Kubeconfig, "HOME="+t.TempDir())
	if out, err := helm.CombinedOutput(); err != nil {
		t.Fatalf("helm install: %v\n%s", err, out)
	}
	adopted := s.awaitRolledOut(t, s.awaitReady(t, s.deployment()))

	wantCatalogue, wantGraph := s.catalogueAndGraph(t, s.group().Resource("Applications.Core/applications", s.ns), s.ns)
	gotCatalogue, gotGraph := s.catalogueAndGraph(t, group.Resource("Applications.Core/applications", deployed), deployed)
	if diff := gocmp.Diff(wantCatalogue, gotCatalogue); diff != "" || len(gotCatalogue) != 2 {
		t.Errorf("the catalogue (-installed +deployed)\n%s", diff)
	}
	if diff := gocmp.Diff(wantGraph, gotGraph); diff != "" || len(gotGraph) < 2 {
		t.Errorf("the graph (-installed +deployed)\n%s", diff)
	}
	for _, n := range gotGraph {
		if n.Name == "web" && (!n.HasDeployment || len(n.Connections) != 1) {
			t.Errorf("container = %+v, want a Deployment and one connection", n)
		}
	}
	rendered := new(appsv1.Deployment)
	if err := s.user.Get(t.Context(), kube.ObjectKey{Namespace: deployed, Name: "web"}, rendered); err != nil {
		t.Fatal(err)
	}
	want := s.env(t, adopted.Spec.Template.Spec.Containers[0])
	delete(want, "OWN")
	if diff := gocmp.Diff(want, s.envIn(t, deployed, rendered.Spec.Template.Spec.Containers[0])); diff != "" || len(want) == 0 {
		t.Errorf("the variables (-installed +deployed)\n%s", diff)
	}
}

// The controller and the policy ignore a rendered Deployment regardless of its annotations.
func TestRenderedIsNotAdopted(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.enableRendering()
	s.environment(t, "default", "*", s.ns)
	s.deploy(t, core.GroupID("default"),
		shopTemplate(s.ns, core.GroupID("default").Resource("Applications.Core/environments", "default").String(), s.ns))
	web := new(appsv1.Deployment)
	if err := s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: "web"}, web); err != nil {
		t.Fatal(err)
	}
	before := marshal(web.Spec)
	s.create(t, s.recipe("other"))
	web = s.update(t, web, set(radapp.AnnotationEnabled, "true"), connect("redis", "other"))
	// Once a later Deployment is Ready, the controller has seen the rendered one.
	d := s.deployment(connect("redis", "other"))
	d.Name = "after"
	s.create(t, d)
	s.awaitReady(t, d)
	if err := s.user.Get(t.Context(), kube.ObjectKeyFromObject(web), web); err != nil {
		t.Fatal(err)
	}
	diff := gocmp.Diff(string(before), string(marshal(web.Spec)))
	if diff != "" || len(web.Finalizers) > 0 || web.Annotations[radapp.AnnotationStatus] != "" || observe(web).pause != notPaused {
		t.Errorf("the rendered Deployment was modified: finalizers %v, annotations %v\n%s", web.Finalizers, web.Annotations, diff)
	}
	if _, _, err := s.api.Get(t.Context(), containerID(s.group(), "web"), containerVersion); !core.IsCode(err, core.CodeNotFound) {
		t.Errorf("Get of a second container resource = %v, want NotFound", err)
	}
	if n := s.writes.matching("/deployments/web"); len(n) > 0 {
		t.Errorf("the controller wrote %s", strings.Join(n, "\n"))
	}
}
