//go:build integration && slow

package main

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/member"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const eastEnvironment = group + "/providers/Applications.Core/environments/east"

// registeredCluster is the cluster east, whose control plane has no kubeconfig and runs its API and its workers apart.
type registeredCluster struct {
	*process
	dir, store, namespace string
	kube                  *clientset.Clientset
}

func startRegisteredCluster(t *testing.T) registeredCluster {
	cluster := clustertest.Start(t)
	t.Parallel()
	c := registeredCluster{
		dir: t.TempDir(), store: pgtest.URL(pgtest.Database(t)), namespace: cluster.Namespace(t, "relayed"),
		kube: clientset.NewForConfigOrDie(cluster.Config),
	}
	c.process = launch(t, c.dir, "--store", c.store, "--workers=false")
	db, err := postgres.Open(t.Context(), c.store, postgres.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	id := core.MustParseID("/planes/radius/local/providers/System.Resources/clusters/east")
	if _, err := db.Accept(t.Context(), store.Write{Resource: core.Resource{ID: id, Properties: []byte(`{}`)}}); err != nil {
		t.Fatal(err)
	}
	c.must(200, "PUT", group+ucp, `{}`)
	c.must(200, "PUT", eastEnvironment+ucp, `{"properties":{"compute":{"kind":"kubernetes","cluster":"east","namespace":"`+c.namespace+`"}}}`)
	return c
}

func (c registeredCluster) startWorkers(args ...string) *process {
	return launch(c.t, c.dir, append(args, "--store", c.store, "--api=false", "--lease", "2s")...)
}

func (c registeredCluster) startAgent() {
	config := rest.CopyConfig(clustertest.Start(c.t).Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: "calls", Groups: []string{"system:masters"}}
	a, err := member.NewAgent("east", client.New(c.url, client.Options{}), config, slog.New(slog.DiscardHandler))
	if err != nil {
		c.t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = a.Start(c.t.Context()) })
	c.t.Cleanup(running.Wait)
}

// await waits for the operation of a write, whose result must contain want. Under the race detector, that outlasts one long poll.
func (c registeredCluster) await(write reply, want string) {
	c.t.Helper()
	var got reply
	c.until("the operation ends", func() bool {
		got = c.must(200, "GET", write.header.Get("Azure-AsyncOperation"), "", "Prefer", "wait=30")
		return got.body["endTime"] != nil
	})
	if !strings.Contains(got.raw, want) {
		c.t.Fatalf("operation = %s, want %q", got.raw, want)
	}
}

func TestContainerInRegisteredClusterSurvivesAbsenceAndKill(t *testing.T) {
	c := startRegisteredCluster(t)
	application, web := group+"/providers/Applications.Core/applications/shop", group+"/providers/Applications.Core/containers/web"+ucp
	c.must(200, "PUT", application+ucp, `{"properties":{"environment":"`+eastEnvironment+`"}}`)
	// A scheduling gate blocks the pod, which keeps the operation running.
	body := `{"properties":{"application":"` + application + `",
		"container":{"image":"registry.example.com/web:1","ports":{"http":{"containerPort":80}}},
		"runtimes":{"kubernetes":{"pod":{"schedulingGates":[{"name":"example.com/wait"}]}}}}}`
	workers := c.startWorkers("--cluster-timeout", "100ms")
	c.await(c.must(201, "PUT", web, body), "the cluster's controller has not answered for 100ms")
	workers.kill()

	workers = c.startWorkers("--max-operation-concurrency", "1")
	pods := c.kube.CoreV1().Pods(c.namespace)
	events, err := pods.Watch(t.Context(), metav1.ListOptions{TimeoutSeconds: new(int64(60))})
	if err != nil {
		t.Fatal(err)
	}
	defer events.Stop()
	started := c.must(201, "PUT", web, body)
	// The only worker is free while the cluster is absent.
	c.await(c.must(201, "PUT", group+"/providers/Applications.Core/extenders/other"+ucp,
		`{"properties":{"environment":"`+eastEnvironment+`","resourceProvisioning":"manual"}}`), "Succeeded")
	c.startAgent()
	pod, ok := (<-events.ResultChan()).Object.(*corev1.Pod)
	if !ok {
		t.Fatal("no pod was created")
	}
	workers.kill()
	c.startWorkers()
	ungate := []byte(`{"spec":{"schedulingGates":null}}`)
	if _, err := pods.Patch(t.Context(), pod.Name, types.MergePatchType, ungate, metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	c.await(started, "Succeeded")
	c.await(c.must(202, "DELETE", web, ""), "Succeeded")
	if _, err := c.kube.AppsV1().Deployments(c.namespace).Get(t.Context(), "web", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("after the deletion: got %v, want NotFound", err)
	}
}

func TestStackInRegisteredClusterHasDenySettings(t *testing.T) {
	c := startRegisteredCluster(t)
	c.startWorkers()
	c.startAgent()
	stack := group + "/providers/Microsoft.Resources/deploymentStacks/s?api-version=2025-07-01"
	c.await(c.must(201, "PUT", stack, fmt.Sprintf(`{"properties":{"denySettings":{"mode":"denyDelete"},
		"actionOnUnmanage":{"resources":"delete"},"template":{"languageVersion":"2.0","contentVersion":"1.0.0.0",
		"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
		"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"scope":{"type":"Radial","id":%q}}}},
		"resources":{"a":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"a"}}}}}}}`, eastEnvironment)), "Succeeded")
	maps := c.kube.CoreV1().ConfigMaps(c.namespace)
	var err error
	wait.Until(t, "another user's deletion is refused", func() bool {
		err = maps.Delete(t.Context(), "a", metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}})
		return err != nil
	})
	if !strings.Contains(err.Error(), "radial-stack-") {
		t.Errorf("another user's deletion returned %v, want a refusal by the stack's policy", err)
	}
	c.await(c.must(202, "DELETE", stack+"&unmanageAction.Resources=delete", ""), "Succeeded")
	if _, err := maps.Get(t.Context(), "a", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("after the stack's deletion: got %v, want NotFound", err)
	}
}

func TestPreviewOfManyObjectsInRegisteredCluster(t *testing.T) {
	c := startRegisteredCluster(t)
	c.startWorkers()
	c.startAgent()
	const deployment, version = group + "/providers/Microsoft.Resources/deployments/d", "?api-version=2025-04-01"
	body := func(count, changed int) string {
		return fmt.Sprintf(`{"properties":{"template":{"languageVersion":"2.0","contentVersion":"1.0.0.0",
			"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"scope":{"type":"Radial","id":%q}}}},
			"resources":{"m":{"copy":{"name":"m","count":%d},"import":"k","type":"core/ConfigMap@v1","properties":{
			"metadata":{"name":"[format('m{0}', copyIndex())]"},"data":{"changed":"[string(less(copyIndex(), %d))]"}}}}}}}`,
			eastEnvironment, count, changed)
	}
	c.await(c.must(201, "PUT", deployment+version, body(10, 0)), "Succeeded")
	got := c.must(200, "POST", deployment+"/whatIf"+version, body(12, 1)).raw
	for kind, want := range map[string]int{"Modify": 1, "NoChange": 9, "Create": 2} {
		if n := strings.Count(got, `"changeType":"`+kind+`"`); n != want {
			t.Errorf("got %d changes of type %s, want %d: %s", n, kind, want, got)
		}
	}
}
