//go:build integration

package topology_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// prints waits until the output of a command matches some patterns.
func (f *fixture) prints(command string, patterns ...string) {
	f.t.Helper()
	wait.For(f.t, "the output of radial "+command, func() error {
		out := f.radial(strings.Fields(command)...)
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(out) {
				return fmt.Errorf("got:\n%s\nwant %s", out, pattern)
			}
		}
		return nil
	})
}

func TestHostsOfAnIngressReachOnlyTheReadersOfTheirTarget(t *testing.T) {
	f, c := startWithCluster(t)
	const web, vault = shop + containers + "web", bank + containers + "vault"
	f.adopt(c, "local", web, "")
	f.adopt(c, "local", vault, "")
	f.prints("show "+shopApp, `Address: +none: .*Gateway API is not installed`, `Team: +none`, `Version: +latest`, `Databases: +none`)

	i := newInspector(f, c)
	i.assign("Reader", shop)
	f.Put(assignment+"-graph", "2023-10-01-preview", fmt.Sprintf(
		`{"properties":{"principal":{"kind":"serviceAccount","name":"%s/default"},"role":"GraphReader","scope":%q}}`, c.namespace, plane))
	plain, v := f.watch(""), watch(t, i.url, "?found=true", c.token())
	c.kubectl("", "create", "ingress", "site", "--rule=shop.example/hunter2=web:80,tls", "--rule=bank.example/*=vault:80")

	want := "[{Ingress " + c.namespace + " site [https://shop.example]}]"
	v.await("the entry point", func() bool { return fmt.Sprint(v.node(web).EntryPoints) == want && v.node(vault).Outline })
	f.prints("show "+shopApp, `Address: +https://shop.example \(Ingress site, to web\)\nVersion`)
	list, err := client.New(f.URL, client.Options{}).Objects(t.Context(), core.MustParseID(shopApp))
	f.must(err)
	if got := fmt.Sprint(list.Objects[0].Endpoints, list.UnreadEndpoints); got != "[web."+c.namespace+".svc:80 https://shop.example] []" {
		t.Errorf("got the endpoints %s, want those of the Service and of the Ingress", got)
	}

	c.kubectl("", "delete", "ingress", "site")
	v.await("the end of the entry point", func() bool { return v.node(web).EntryPoints == nil })
	if got := v.received.String() + plain.received.String(); strings.Contains(got, "bank.example") || strings.Contains(got, "hunter2") {
		t.Errorf("got another team's host or a path in %s", got)
	}
}

func TestServerThatMayNotReadIngressesSaysSo(t *testing.T) {
	f, c := start(t), startCluster(t)
	f.connect("east", c.WithRules(t, rbacv1.PolicyRule{
		APIGroups: []string{"", "apps"}, Resources: []string{"pods", "services", "deployments"}, Verbs: []string{"get", "list", "watch"},
	}))
	f.adopt(c, "east", shop+containers+"web", "")

	refusal := "may not read the Ingresses in namespace " + c.namespace + " of cluster east"
	f.prints("show "+shopApp, `Address: +unknown`, refusal)
	list, err := client.New(f.URL, client.Options{}).Objects(t.Context(), core.MustParseID(shopApp))
	f.must(err)
	if len(list.UnreadEndpoints) != 1 || !strings.Contains(list.UnreadEndpoints[0], refusal) || len(list.Skipped) > 0 {
		t.Errorf("got %+v, want a complete list that lacks the endpoints of Ingresses", list)
	}
}

func TestHistoryOfADeploymentHasItsVariablesAndNoVerdict(t *testing.T) {
	f, c := startWithCluster(t)
	const web = shop + containers + "web"
	f.adopt(c, "local", web, "env: [{name: MODE, value: hunter1}]")
	await := func() { c.kubectl("", "rollout", "status", "deployment/web", "--timeout="+wait.Timeout.String()) }
	await()
	c.kubectl("", "set", "env", "deployment/web", "MODE=hunter2", "TOKEN=hunter3")
	await()
	c.kubectl("", "rollout", "undo", "deployment/web")

	f.prints("show "+web, `3 +rollback to 1 +variables changed: MODE; variables removed: TOKEN\n`,
		`\n2 .* variables added: TOKEN; variables changed`)
	if out := f.radial("operation", "list", web); !strings.Contains(out, " Recorded ") || strings.Contains(out, "Succeeded") {
		t.Errorf("radial operation list printed:\n%s\nwant no verdict", out)
	}
	f.prints("operation list -o json "+web, `"status": "Succeeded"`)

	i := newInspector(f, c)
	i.assign("Reader", shop)
	latest := func(want string) {
		t.Helper()
		wait.For(t, "the latest revision", func() error {
			list, err := i.Revisions(t.Context(), core.MustParseID(shopApp))
			if err != nil {
				return err
			}
			got := fmt.Sprint(list.Revisions[0].Variables, list.Revisions[0].OmittedVariables)
			return wait.Unless(got == want, "got %s, want %s", got, want)
		})
	}
	latest("[] 2")
	c.kubectl("", "annotate", "namespace", c.namespace, confine.GroupsAnnotation+"=shop")
	i.assign("Contributor", shop)
	latest("[{MODE changed} {TOKEN removed}] 0")
}

func TestDatabaseThatIsScaledToZeroIsStoppedAndReady(t *testing.T) {
	f, c := startWithCluster(t)
	const db = bank + "/providers/Applications.Datastores/redisCaches/db"
	c.kubectl(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: redis}, spec: {selector: {matchLabels: {app: redis}},
  template: {metadata: {labels: {app: redis}}, spec: {containers: [{name: redis, image: "redis:7.4",
    volumeMounts: [{name: data, mountPath: /data}]}]}},
  volumeClaimTemplates: [{metadata: {name: data},
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}`, "apply", "-f", "-")
	c.deploy("exporter", "", nil)
	result := created(c.id("local", "apps", "StatefulSet", "redis"), c.id("local", "apps", "Deployment", "exporter"))
	result.Values = object{"host": "redis", "port": 6379}
	f.provision(db, result)
	v := f.watch("")
	f.prints("show "+bankApp, `Databases: +db: Redis 7.4, 1Gi, Ready\n`)

	c.kubectl("", "scale", "statefulset/redis", "--replicas=0")
	v.await("the database to stop", func() bool { return v.node(db).Stopped && v.node(db).Detail == "stopped" })
	v.awaitHealth(db, arm.HealthReady, "")
	f.prints("show "+bankApp, `Health: +Ready\n`, `Databases: +db: Redis 7.4, 1Gi, Ready \(stopped`)
	f.prints("show "+db, `Health: +Ready \(stopped`, `Product: +Redis 7.4`)
	f.prints("why "+db, `is ready: it is stopped`)
	f.prints("graph -o json "+bankApp, `"stopped": true`)

	c.kubectl("", "delete", "pvc", "data-redis-0")
	f.prints("show "+db, `Disk: +unknown`, `PVC data-redis-0 does not exist`)

	c.kubectl("", "scale", "statefulset/redis", "--replicas=1")
	v.await("the database to run", func() bool { return !v.node(db).Stopped })
}
