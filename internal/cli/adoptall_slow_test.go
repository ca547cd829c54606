//go:build integration && slow

package cli_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestAdoptTakesAWholeCluster(t *testing.T) {
	c := newCompany(t, "ann")
	serve := func(namespace, name, image, variables string) {
		c.mustKubectl("root", fmt.Sprintf(`---
{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {selector: {app: %[1]s}, ports: [{port: 3306}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: %[1]s, labels: {app.kubernetes.io/part-of: suite}},
 spec: {selector: {matchLabels: {app: %[1]s}},
        template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: main, image: %s, env: [%s]}]}}}}
`, name, image, variables), "apply -f - -n "+namespace)
	}
	for _, name := range []string{"bank", "closed"} {
		c.mustKubectl("root", "", "create namespace "+name)
	}
	c.run("env update default --allow-namespace bank --disallow-namespace *")
	c.run(createTeam("ledger", "ann") + " -a books")
	c.mustKubectl("root", "", "create secret generic peers -n bank --from-literal=pay=https://s3cret.example.com "+
		"--from-literal=writer=http://writer.ledger:3306/s3cret")
	serve("ledger", "db", "mysql", "")
	serve("ledger", "writer", "writer", "{name: DB_HOST, value: db}")
	serve("bank", "web", "web", `{name: DB_HOST, value: db.ledger}, {name: RATES_URL, value: "https://rates.example.com"},
  {name: PAY_URL, valueFrom: {secretKeyRef: {name: peers, key: pay}}}, {name: API, valueFrom: {secretKeyRef: {name: peers, key: writer}}}`)
	serve("closed", "web", "web", "{name: DB_HOST, value: db.ledger.svc}")
	serve("kube-system", "dns", "dns", "")

	const adopt = "adopt -A --kubeconfig root"
	annotations := func() string {
		return c.mustKubectl("root", "", "get deployments -A -o jsonpath={..metadata.annotations}")
	}
	c.prints(adopt+" --dry-run", `(?s)MySQL +ledger +Deployment db +Deployment bank/web\n +Deployment closed/web\n`+
		` +Deployment ledger/writer\n.*rates.example.com +Deployment bank/web\n.*bank +bank +default.*ledger +books +production`+
		`.*closed: environment "default" refuses it.*kube-system: it is a system namespace`)
	c.prints("adopt -n bank --dry-run --kubeconfig root", "uses Deployment ledger/db: variable DB_HOST points to Service ledger/db")
	c.refuses(2, adopt, "Write 4 objects in 2 namespaces: --yes is required")
	if strings.Contains(annotations(), "radapp.io") {
		t.Fatalf("the command has written without consent: %s", annotations())
	}

	if got := c.run(adopt + " --yes -o json"); strings.Contains(got, "s3cret") || !strings.Contains(got, `"changed": 4`) {
		t.Errorf("got %s, want four changes and no secret", got)
	}
	c.run("wait deployment/web -n bank --kubeconfig root")
	c.run("wait deployment/writer deployment/db recipe/db -n ledger --kubeconfig root")
	c.awaitResources("default-bank", "web")
	c.awaitResources("production-books", "db writer db")
	if got := annotations(); strings.Count(got, "radapp.io/uses-") != 2 || !strings.Contains(got, "workload:ledger/writer") {
		t.Errorf("got %s, want annotations only for the Recipe and for the address in a Secret", got)
	}
	c.prints(adopt, "Everything is up to date")
}
