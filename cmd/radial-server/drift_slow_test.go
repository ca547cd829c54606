//go:build integration && slow

package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const driftingModule = `
variable "context" {}
resource "kubernetes_config_map_v1" "a" {
  metadata {
    name      = "a"
    namespace = var.context.runtime.kubernetes.namespace
  }
  data = { key = "one" }
}`

func editConfigMap(t *testing.T, kube *clientset.Clientset, namespace, patch string) {
	t.Helper()
	options := metav1.PatchOptions{FieldManager: "editor"}
	if _, err := kube.CoreV1().ConfigMaps(namespace).Patch(t.Context(), "a", types.MergePatchType, []byte(patch), options); err != nil {
		t.Fatal(err)
	}
}

func TestTerraformDriftInARegisteredClusterIsReportedAndRepaired(t *testing.T) {
	flags := tofutest.ServerFlags(t)
	c := startRegisteredCluster(t)
	c.startWorkers(flags...)
	c.startAgent()
	module := tofutest.Module(t, driftingModule)
	properties := `"compute":{"kind":"kubernetes","cluster":"east","namespace":"` + c.namespace + `"},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":"` + module + `"}}}`
	c.must(200, "PUT", eastEnvironment+ucp, `{"properties":{`+properties+`}}`)
	thing := group + "/providers/Applications.Core/extenders/thing"
	c.await(c.must(201, "PUT", thing+ucp, `{"properties":{"environment":"`+eastEnvironment+`"}}`), "Succeeded")
	c.must(200, "PUT", eastEnvironment+ucp, `{"properties":{"approval":"All",`+properties+`}}`)
	editConfigMap(t, c.kube, c.namespace, `{"data":{"key":"two"}}`)
	wait.For(t, "the change is reported", func() error {
		got := c.must(200, "GET", arm.DriftPath, "").raw
		return wait.Unless(strings.Contains(got, `"path":"/data/key","expected":"\"one\"","actual":"\"two\"","manager":"editor"`), "got %s", got)
	})
	got := c.must(200, "POST", arm.DriftRepairPath+"?id="+thing, "").raw
	live, err := c.kube.CoreV1().ConfigMaps(c.namespace).Get(t.Context(), "a", metav1.GetOptions{})
	if err != nil || live.Data["key"] != "one" || !strings.Contains(got, arm.RepairRepaired) {
		t.Errorf("got %v, %v and the report %s, want the applied value", live.Data, err, got)
	}
}

func TestModuleLeavesWhatOthersHaveAddedScaledOrMayChange(t *testing.T) {
	cluster, flags := clustertest.Start(t), tofutest.ServerFlags(t)
	t.Parallel()
	kube, namespace := clientset.NewForConfigOrDie(cluster.Config), cluster.Namespace(t, "drift")
	module := tofutest.Module(t, driftingModule+`
variable "size" {}
locals { namespace = var.context.runtime.kubernetes.namespace }
resource "kubernetes_deployment_v1" "typed" {
  metadata {
    name      = "typed"
    namespace = local.namespace
  }
  spec {
    replicas = 1
    selector { match_labels = { a = "b" } }
    template {
      metadata { labels = { a = "b" } }
      spec {
        container {
          name        = "web"
          image       = "web:1"
          working_dir = "/${var.size}"
        }
      }
    }
  }
}
resource "kubernetes_manifest" "m" {
  manifest = { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "m", namespace = local.namespace }, data = { size = var.size } }
}`)
	p := launch(t, t.TempDir(), append(flags, "--kubeconfig", cluster.Kubeconfig)...)
	environment, id := group+"/providers/Applications.Core/environments/e", group+"/providers/Applications.Core/extenders/db"
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", environment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
		"drift":{"ignore":[{"paths":["/spec/template/spec/containers/*/image"]}]},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":%q}}}}}`, namespace, module))
	release := func(size string) {
		body := fmt.Sprintf(`{"properties":{"environment":%q,"recipe":{"name":"default","parameters":{"size":%q}}}}`, environment, size)
		p.must(201, "PUT", id+ucp, body)
		p.until("the module is applied", func() bool { return strings.Contains(p.must(200, "GET", id+ucp, "").raw, `"Succeeded"`) })
	}
	ctx, deployments, configMaps := t.Context(), kube.AppsV1().Deployments(namespace), kube.CoreV1().ConfigMaps(namespace)
	state := func() string {
		d, err1 := deployments.Get(ctx, "typed", metav1.GetOptions{})
		a, err2 := configMaps.Get(ctx, "a", metav1.GetOptions{})
		m, err3 := configMaps.Get(ctx, "m", metav1.GetOptions{})
		if err := errors.Join(err1, err2, err3); err != nil {
			t.Fatal(err)
		}
		c := d.Spec.Template.Spec.Containers[0]
		return fmt.Sprintln(*d.Spec.Replicas, c.Image, c.WorkingDir, len(c.Env), a.Data, m.Data)
	}
	editManifest := func(size string) error {
		patch := []byte(`{"data":{"size":"` + size + `"}}`)
		_, err := configMaps.Patch(ctx, "m", types.MergePatchType, patch, metav1.PatchOptions{FieldManager: "kubectl"})
		return err
	}
	release("s")
	editConfigMap(t, kube, namespace, `{"data":{"key":"two","added":"stays"}}`)
	_, err1 := deployments.Patch(ctx, "typed", types.StrategicMergePatchType, []byte(`{"spec":{"template":{"spec":{"containers":[
		{"name":"web","image":"web:2","workingDir":"/hot","env":[{"name":"ADDED","value":"stays"}]}]}}}}`), metav1.PatchOptions{})
	_, err2 := deployments.Patch(ctx, "typed", types.MergePatchType, []byte(`{"spec":{"replicas":2}}`), metav1.PatchOptions{}, "scale")
	if err := errors.Join(err1, err2, editManifest("hot")); err != nil {
		t.Fatal(err)
	}
	report := p.must(200, "POST", arm.DriftRepairPath+"?id="+id, "").raw
	const want = "2 web:2 /s 1 map[added:stays key:one] map[size:s]\n"
	if got := state(); got != want || !strings.Contains(report, arm.RepairRepaired) {
		t.Fatalf("got %s and the report %s, want %s", got, report, want)
	}
	if got := p.must(200, "POST", arm.DriftCheckPath+"?id="+id, "").raw; strings.Contains(got, "summary") {
		t.Errorf("got %s after the repair, want no drift", got)
	}
	if err := errors.Join(editManifest("hot"), editManifest("s")); err != nil {
		t.Fatal(err)
	}
	if release("l"); !strings.HasPrefix(state(), "2 web:2 /l") || !strings.Contains(state(), "size:l") {
		t.Errorf("got %s, want the release past the replicas, the ignored image and the undone change", state())
	}
}

func TestTerraformRepairThatDidNotFinishIsCompleted(t *testing.T) {
	cluster, flags := clustertest.Start(t), tofutest.ServerFlags(t)
	t.Parallel()
	kube, namespace, dir := clientset.NewForConfigOrDie(cluster.Config), cluster.Namespace(t, "drift"), t.TempDir()
	var refuse atomic.Bool
	flags = append(flags, "--kubeconfig", refusingCreations(t, cluster.Config, &refuse))
	const objects = 22 // A report lists fewer.
	module := tofutest.Module(t, driftingModule+fmt.Sprintf(`
resource "kubernetes_config_map_v1" "more" {
  count = %d
  metadata {
    name      = "more-${count.index}"
    namespace = var.context.runtime.kubernetes.namespace
  }
}`, objects-1))
	p := launch(t, dir, flags...)
	environment, id := group+"/providers/Applications.Core/environments/e", group+"/providers/Applications.Core/extenders/db"
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", environment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":%q}}}}}`, namespace, module))
	p.must(201, "PUT", id+ucp, fmt.Sprintf(`{"properties":{"environment":%q}}`, environment))
	p.until("the module is applied", func() bool { return strings.Contains(p.must(200, "GET", id+ucp, "").raw, `"Succeeded"`) })
	configMaps := kube.CoreV1().ConfigMaps(namespace)
	remove := func() {
		if err := configMaps.Delete(t.Context(), "a", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		p.until("the deletion is reported", func() bool { return strings.Contains(p.must(200, "GET", arm.DriftPath, "").raw, "was deleted") })
	}
	repair := func(want string) {
		if got := p.must(200, "POST", arm.DriftRepairPath+"?id="+id, "").raw; !strings.Contains(got, `"state":"`+want+`"`) {
			t.Fatalf("got the report %s, want a repair that is %s", got, want)
		}
	}
	ofModule := metav1.ListOptions{FieldSelector: "metadata.name!=kube-root-ca.crt"}
	if err := configMaps.DeleteCollection(t.Context(), metav1.DeleteOptions{}, ofModule); err != nil {
		t.Fatal(err)
	}
	refuse.Store(true)
	repair(arm.RepairIncomplete) // The run removes the objects from the state.
	refuse.Store(false)
	source := strings.TrimPrefix(module, "file://")
	moved := os.Rename(source, source+".moved")
	got := p.must(200, "POST", arm.DriftCheckPath+"?id="+id, "").raw
	if err := errors.Join(moved, os.Rename(source+".moved", source)); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(got, `"unchecked"`) || !strings.Contains(got, fmt.Sprintf("(and %d more)", objects-1)) {
		t.Errorf("got the report %s without the module's source, want a failed check that counts all deletions", got)
	}
	repair(arm.RepairRepaired)
	if back, err := configMaps.List(t.Context(), ofModule); err != nil || len(back.Items) != objects {
		t.Fatalf("got %d objects and %v, want %d", len(back.Items), err, objects)
	}

	remove()
	go func(p *process) { _, _ = p.send("POST", arm.DriftRepairPath+"?id="+id, "") }(p)
	p.until("the object is back", func() bool {
		_, err := configMaps.Get(t.Context(), "a", metav1.GetOptions{})
		return err == nil
	})
	p.kill()
	p = launch(t, dir, flags...)
	wait.For(t, "the resumed repair has ended", func() error {
		got := p.must(200, "GET", id+ucp, "").raw
		return wait.Unless(strings.Contains(got, `"Succeeded"`) && !strings.Contains(got, "was deleted"), "got %s", got)
	})
	remove() // The new object is watched too.
}

// refusingCreations returns a kubeconfig for a cluster in which no ConfigMap can be created while refuse is set.
func refusingCreations(t *testing.T, config *rest.Config, refuse *atomic.Bool) string {
	target, err1 := url.Parse(config.Host)
	transport, err2 := rest.TransportFor(config)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{Transport: transport, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if refuse.Load() && r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/configmaps") {
			http.Error(w, "exceeded quota", http.StatusForbidden)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, file, &rest.Config{Host: server.URL})
	return file
}

func TestDriftOfAChartIsRepairedWithItsGeneratedValuesAndWithoutItsHooks(t *testing.T) {
	cluster := clustertest.Start(t)
	t.Parallel()
	kube, namespace := clientset.NewForConfigOrDie(cluster.Config), cluster.Namespace(t, "drift")
	chart := chartFolder(t, `{}`, `{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {key: one, token: {{ randAlpha 20 | quote }}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: hook, annotations: {helm.sh/hook: pre-install}}}`)
	p := launchWithEnv(t, t.TempDir(), withHelm(t), "--kubeconfig", cluster.Kubeconfig)
	environment, id := group+"/providers/Applications.Core/environments/e", group+"/providers/Applications.Core/extenders/db"
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", environment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"helm","templatePath":%q}}}}}`, namespace, chart))
	p.must(201, "PUT", id+ucp, fmt.Sprintf(`{"properties":{"environment":%q,"recipe":{"name":"default"}}}`, environment))
	p.until("the chart is installed", func() bool { return strings.Contains(p.must(200, "GET", id+ucp, "").raw, `"Succeeded"`) })
	configMaps := kube.CoreV1().ConfigMaps(namespace)
	applied, err := configMaps.Get(t.Context(), "a", metav1.GetOptions{})
	if err = errors.Join(err, configMaps.Delete(t.Context(), "hook", metav1.DeleteOptions{})); err != nil {
		t.Fatal(err)
	}
	editConfigMap(t, kube, namespace, `{"data":{"key":"two","token":"guessed"}}`)
	var got string
	wait.For(t, "the change is reported", func() error {
		got = p.must(200, "GET", arm.DriftPath, "").raw
		return wait.Unless(strings.Contains(got, `"path":"/data/key","expected":"\"one\"","actual":"\"two\"","manager":"editor"`), "got %s", got)
	})
	if strings.Contains(got, applied.Data["token"]) || strings.Contains(got, "hook") {
		t.Errorf("got %s, want neither the generated value nor the hook", got)
	}
	got = p.must(200, "POST", arm.DriftRepairPath+"?id="+id, "").raw
	if live, err := configMaps.Get(t.Context(), "a", metav1.GetOptions{}); err != nil || !maps.Equal(live.Data, applied.Data) {
		t.Errorf("got %v, %v and the report %s, want %v", live.Data, err, got, applied.Data)
	}
}

func TestDriftFollowsTheRightsOfItsCallerAndOfTheLastRun(t *testing.T) {
	cluster := clustertest.Start(t)
	kube, namespace := clientset.NewForConfigOrDie(cluster.Config), cluster.Namespace(t, "drift")
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, kubeconfig, cluster.Config)
	root, bob := launchWithRootsAndEnv(t, "user:ann", nil, "--kubeconfig", kubeconfig)
	grant := func(groups string) {
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, confine.GroupsAnnotation, groups)
		if _, err := kube.CoreV1().Namespaces().Patch(t.Context(), namespace, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	list := func(u user) string {
		response, err := u.client.Do(u.request("GET", arm.DriftPath, nil))
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		raw, _ := io.ReadAll(response.Body)
		return string(raw)
	}
	stackIn := func(group string) string { return group + "/providers/Microsoft.Resources/deploymentStacks/s" }
	deploy := func(u user, group, name string) {
		u.expect(201, "", "PUT", stackIn(group)+"?api-version=2025-07-01", fmt.Sprintf(`{"properties":{"template":{"languageVersion":"2.0",
			"contentVersion":"1.0.0.0","imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":%q}}},"resources":{"a":
			{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":%q},"data":{"key":"applied"}}}}}}}`, namespace, name))
	}
	const other = "/planes/radius/local/resourceGroups/other"
	role := func(name string) string {
		return `{"properties":{"principal":{"kind":"user","name":"bob"},"role":"` + name + `"}}`
	}
	assignment := teamGroup + "/providers/System.Authorization/roleAssignments/bob" + ucp
	root.expect(200, "", "PUT", teamGroup+ucp, `{}`)
	root.expect(200, "", "PUT", other+ucp, `{}`)
	root.expect(200, "", "PUT", assignment, role("Owner"))
	grant(filepath.Base(teamGroup))
	deploy(bob, teamGroup, "a")
	deploy(root, other, "of-root")
	editConfigMap(t, kube, namespace, `{"data":{"key":"edited"}}`)
	if err := kube.CoreV1().ConfigMaps(namespace).Delete(t.Context(), "of-root", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "root sees both reports", func() bool { return strings.Count(list(root), `"summary"`) == 2 })
	if got := list(bob); !strings.Contains(got, "edited") || strings.Contains(got, "of-root") {
		t.Errorf("the Owner of one group got %s, want its report with values, and no other", got)
	}
	bob.expect(403, "", "POST", arm.DriftRepairPath+"?id="+stackIn(other), "")

	grant("nobody")
	bob.expect(200, "is not granted", "POST", arm.DriftRepairPath+"?id="+stackIn(teamGroup), "")
	live, err := kube.CoreV1().ConfigMaps(namespace).Get(t.Context(), "a", metav1.GetOptions{})
	if err != nil || live.Data["key"] != "edited" {
		t.Errorf("got %v and %v, want no repair in a namespace that is no longer granted", live.Data, err)
	}
	root.expect(200, "", "PUT", assignment, role("Reader"))
	wait.For(t, "a Reader sees the field without its values", func() error {
		got := list(bob)
		return wait.Unless(strings.Contains(got, "/data/key") && !strings.Contains(got, "edited"), "got %s", got)
	})
}
