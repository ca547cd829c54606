//go:build integration && slow

package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	boundEnvironment = group + "/providers/Applications.Core/environments/e"
	boundResource    = group + "/providers/Applications.Core/extenders/db"
	boundProperties  = `{"environment":"` + boundEnvironment + `"}`
	operationsPath   = "/planes/radius/local/providers/System.Resources/locations/global/operationStatuses/"
)

func (p *process) putBoundEnvironment(namespace, approval, kind, path string) {
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", boundEnvironment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},"approval":%q,
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":%q,"templatePath":%q}}}}}`, namespace, approval, kind, path))
}

// applyNewPlan saves and applies the plan of a stack with one resource, and returns the path of its operation.
func (p *process) applyNewPlan() string {
	saved := p.must(200, "POST", templates+"deploymentStacks/s/whatIf"+templateVersion+"&savePlan=true", `{"properties":{"template":{
		"languageVersion":"2.0","contentVersion":"1.0.0.0","imports":{"r":{"provider":"Radius","version":"1.0"}},"resources":{"db":{
		"import":"r","type":"Applications.Core/extenders@2023-10-01-preview","properties":{"name":"db","properties":`+boundProperties+`}}}}}}`)
	name := saved.body["properties"].(map[string]any)["plan"].(map[string]any)["name"]
	return fmt.Sprint(operationsPath, p.must(200, "POST", fmt.Sprint(arm.PlansPath, "/", name, "/apply", ucp), "").body["operation"], ucp)
}

func (p *process) wantSuccess(operation string) {
	p.t.Helper()
	var end reply
	p.until("the operation ends", func() bool {
		end, _ = p.send("GET", operation, "", "Prefer", "wait=5")
		return end.body["endTime"] != nil
	})
	if end.body["status"] != "Succeeded" {
		p.t.Fatalf("got %s, want the operation to succeed", end.raw)
	}
}

// A resumed run deletes the objects that its killed attempt has created without a state. No plan can list that.
func TestKilledFirstRunOfAModuleResumesUnderAPlanOrAnApprovalPolicy(t *testing.T) {
	flags, cluster := tofutest.ServerFlags(t), clustertest.Start(t)
	flags = append(flags, "--kubeconfig", cluster.Kubeconfig)
	for approval, start := range map[string]func(*process) string{
		arm.ApprovalNone: (*process).applyNewPlan,
		arm.ApprovalDestructive: func(p *process) string {
			put := p.must(201, "PUT", boundResource+ucp, `{"properties":`+boundProperties+`}`)
			return strings.TrimPrefix(put.header.Get("Azure-AsyncOperation"), p.url)
		},
	} {
		t.Run(approval, func(t *testing.T) {
			t.Parallel()
			ns, dir, cloud := cluster.Namespace(t, "bound"), t.TempDir(), newMockCloud(t, "create-first")
			p := launch(t, dir, flags...)
			p.putBoundEnvironment(ns, approval, "terraform", tofutest.Module(t, fmt.Sprintf(`%s
resource "kubernetes_config_map_v1" "a" {
  metadata {
    name      = "a"
    namespace = %q
  }
}`, cloud.module, ns)))
			operation := start(p)
			wait.Receive(t, "the call of the cloud", cloud.reached)
			wait.For(t, "the ConfigMap", func() error {
				_, err := clientset.NewForConfigOrDie(cluster.Config).CoreV1().ConfigMaps(ns).Get(t.Context(), "a", metav1.GetOptions{})
				return err
			})
			p.kill()
			launch(t, dir, flags...).wantSuccess(operation)
		})
	}
}

// After an outage the run continues under its first lease, and finds the hook that the plan lists as new.
func TestPlannedRunContinuesAfterAnOutageOfTheStore(t *testing.T) {
	cluster := clustertest.Start(t)
	t.Parallel()
	ns, database := cluster.Namespace(t, "bound"), pgtest.Start(t)
	database.Exec(t, "postgres", "CREATE DATABASE radial")
	address, pods := pgtest.NewAddress(t, database), clientset.NewForConfigOrDie(cluster.Config).CoreV1().Pods(ns)
	p := launchWithEnv(t, t.TempDir(), withHelm(t), "--kubeconfig", cluster.Kubeconfig, "--store", pgtest.URL(address.DSN("radial")))
	p.putBoundEnvironment(ns, arm.ApprovalNone, "helm", chartFolder(t, `{name: "ConfigMap:metadata.name"}`, `
{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
---
{apiVersion: v1, kind: Pod, metadata: {name: hook, annotations: {helm.sh/hook: pre-install}},
  spec: {restartPolicy: Never, containers: [{name: c, image: any}]}}`))
	operation := p.applyNewPlan()
	wait.For(t, "the hook", func() error {
		_, err := pods.Get(t.Context(), "hook", metav1.GetOptions{})
		return wait.Unless(err == nil, "%v; the operation is %s", err, p.must(200, "GET", operation, "").raw)
	})
	address.LeadTo(nil)
	address.Disconnect()
	time.Sleep(worker.DefaultLease / 5) // The work stops after a second without a session, and the lease goes on.
	address.LeadTo(database)
	_, err := pods.Patch(t.Context(), "hook", types.MergePatchType, []byte(`{"metadata":{"annotations":{"fakenode/fate":"succeed"}}}`),
		metav1.PatchOptions{})
	if err != nil {
		t.Fatal(err)
	}
	p.wantSuccess(operation)
}
