//go:build integration

package upgrades

import (
	"strings"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// This file has the placement of databases, their disruption budgets, Valkey, the role GraphReader,
// a workload's reference to another namespace, and a database that waits for the approval of its deletion without its Recipe.

// fillPlacement gives a team three databases, and deletes the Recipe of one. It returns their description from before that.
func fillPlacement(i installation) (payroll string) {
	i.radial("env", "create", "people", "-g", "default", "--bundled-recipes", "--keep-data", "--recovery-window", "365d")
	i.radial("recipe", "register", "valkey", "-e", "people", "--resource-type", "Radius.Data/redisCaches",
		"--template-kind", "bicep", "--template-path", "builtin:valkey")
	i.radial("recipe", "rollout", "default", "-e", "people", "--resource-type", "Radius.Data/postgreSqlDatabases",
		"-p", `pod={"labels": {"cost": "people"}, "tolerations": [{"key": "dedicated", "operator": "Exists"}]}`)
	i.radial("env", "update", "people", "--approval", "Destructive")
	i.radial("team", "create", "payroll", "-e", "people", "--member", "group:payroll")
	i.radial("role", "assign", "group:architects", "GraphReader")
	i.radial("resource-type", "create", "-f", i.input("versioned-type.yaml"))
	i.kubectl("apply", "-n", "payroll", "-f", i.input("payroll.yaml"), "-f", i.input("payroll-waiting.yaml"))
	payroll = i.payroll()

	i.kubectl("delete", "-n", "payroll", "recipe/waiting")
	wait.Until(i.t, "the deletion waits for approval", i.payrollHasWaitingPlan)
	return payroll
}

func (i installation) payrollHasWaitingPlan() bool {
	return strings.Contains(i.radial("plan", "list", "-e", "people"), "WaitingForApproval")
}

// payroll waits for the team's objects, and describes their volumes, revisions, placement, budgets and passwords.
func (i installation) payroll() string {
	for _, name := range []string{"recipe/db", "recipe/cache", "recipe/waiting", "deployment/payroll"} {
		i.radial("wait", name, "-n", "payroll")
	}

	const format = `jsonpath={range .items[*]}{.kind} {.metadata.name} {.spec.volumeName} {.status.updateRevision} ` +
		`{.spec.template.metadata.labels.cost} {.spec.template.spec.tolerations}{"\n"}{end}`
	return i.kubectl("get", "-n", "payroll", "pvc,statefulsets,replicasets,poddisruptionbudgets", "-o", format) +
		i.kubectl("get", "-n", "payroll", "secret/db", "secret/cache", "secret/waiting", "-o", "jsonpath={.items[*].data.password}")
}

func showPlacement(i installation) {
	i.show(map[string]string{
		"env show people": `"cost": "people"`, "recipe list -e people": "builtin:valkey", "role list": "GraphReader",
		"resource-type show Example.Versions/ledgers": `"defaultApiVersion": "2027-03-01"`,
	})
}

// usePlacement brings back the Recipe whose deletion waits for approval, which must take its running database back.
func usePlacement(i installation, want string) {
	i.wantParts(want, "PodDisruptionBudget postgresql-", "StatefulSet valkey-", " people ", "dedicated")
	if !i.payrollHasWaitingPlan() {
		i.t.Error("the upgrade has ended the plan of the deletion")
	}

	i.kubectl("apply", "-n", "payroll", "-f", i.input("payroll-waiting.yaml"))
	i.wantUnchanged("the team's objects", want, i.payroll())
	wait.Until(i.t, "the plan of the deletion has ended", func() bool { return !i.payrollHasWaitingPlan() })
}
