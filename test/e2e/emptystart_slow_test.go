//go:build integration && slow

package e2e

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/testenv/devtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const postgreSQL = "Radius.Data/postgreSqlDatabases"

func TestOneConsentEndsAHold(t *testing.T) {
	newInstallation(t).runAtSites(t, map[string]func(site){
		"chart": site.testRenamedChart, "workload": site.testReconnectedWorkload, "database": site.testOtherDatabase,
		"staging": site.testTokenOfOtherData, "created": site.testCreatedFirst, "service": site.testNamedService,
		"unasked": site.testFailedPreview,
	})
}

func TestApprovalOnlyAsksASecondPerson(t *testing.T) {
	newInstallation(t).runAtSites(t, map[string]func(site){
		"replaced": site.testApprovedReplacement, "accepted": site.testApprovedEmptyNamespace, "claim": site.testUnapprovedLoss,
	}, "--approval", "Destructive")
}

// chartWithName has a Recipe and a Deployment, which a value names. With the value secret, the Deployment reads that Secret instead of a
// connection. The values second and worker add a Recipe, and a Deployment that connects to one.
const chartWithName = `{{ if not .Values.removed }}
apiVersion: radapp.io/v1
kind: Recipe
metadata: {name: {{ .Values.name }}-db, annotations: { {{ if .Values.hook }}helm.sh/hook: "pre-install,pre-upgrade"{{ end }} }}
spec:
  type: {{ .Values.type | default "` + postgreSQL + `" }}
  environment: {{ .Release.Namespace }}
  {{ with .Values.continues }}continues: {{ . }}{{ end }}
  {{ with .Values.application }}application: {{ . }}{{ end }}
  {{ with .Values.secret }}secretName: {{ . }}{{ end }}
  {{ with .Values.policy }}deletionPolicy: {{ . }}{{ end }}
  {{ with .Values.consent }}allowDataLoss: {{ trimPrefix "=" . | quote }}{{ end }}
  {{ with .Values.parameters }}parameters: {{ toJson . }}{{ end }}
{{ end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Values.web | default .Values.name }}-web
  annotations:
    radapp.io/environment: {{ .Release.Namespace }}
    {{ if .Values.secret }}radapp.io/enabled: "true"
    {{ else }}radapp.io/connection-db: {{ .Values.connection | default (print .Values.name "-db") }}{{ end }}
spec:
  selector: {matchLabels: {app: {{ .Values.web | default .Values.name }} }}
  template:
    metadata: {labels: {app: {{ .Values.web | default .Values.name }} }}
    spec: {containers: [{name: web, image: example.test/web{{ with .Values.secret }}, envFrom: [{secretRef: {name: {{ . }} }}]{{ end }} }]}
{{ if .Values.second }}
---
apiVersion: radapp.io/v1
kind: Recipe
metadata: {name: shop-second}
spec: {type: ` + postgreSQL + `, environment: {{ .Release.Namespace }} }
{{ end }}
{{ with .Values.worker }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, annotations: {radapp.io/environment: {{ $.Release.Namespace }}, radapp.io/connection-db: {{ . }} }}
spec:
  selector: {matchLabels: {app: worker}}
  template: {metadata: {labels: {app: worker}}, spec: {containers: [{name: worker, image: example.test/web}]}}
{{ end }}
{{ if .Values.migrates }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  labels: {app.kubernetes.io/instance: {{ .Release.Name }} }
  annotations: {helm.sh/hook: pre-upgrade, radapp.io/environment: {{ .Release.Namespace }}, radapp.io/connection-db: {{ .Values.name }}-db}
spec:
  template:
    metadata: {annotations: {fakenode/fate: succeed}}
    spec: {restartPolicy: Never, containers: [{name: migrate, image: example.test/web}]}
{{ end }}
`

func (s site) helm(args ...string) devtest.Result {
	s.Helper()
	return s.i.Tool(s.T, "helm", append(args, "-n", s.name)...)
}

// release installs or upgrades [chartWithName], and does not wait.
func (s site) release(values string) {
	s.Helper()
	s.releaseAs("app", values)
}

func (s site) releaseAs(name, values string) {
	s.Helper()
	values = strings.Trim(strings.ReplaceAll(values, ",,", ","), ",")
	chart := s.TempDir()
	s.check(os.Mkdir(filepath.Join(chart, "templates"), 0o700))
	s.check(os.WriteFile(filepath.Join(chart, "Chart.yaml"), []byte("{apiVersion: v2, name: app, version: 1.0.0}"), 0o600))
	s.check(os.WriteFile(filepath.Join(chart, "templates", "all.yaml"), []byte(chartWithName), 0o600))
	if a := s.helm("upgrade", "--install", name, chart, "--reset-values", "--set", values); a.Code != 0 {
		s.Fatalf("helm upgrade: %s", a.Err)
	}
}

func (s site) awaitServing(name string) {
	s.Helper()
	s.kubectl("wait", "--for=jsonpath={.status.readyReplicas}=1", "deployment/"+name+"-web", "--timeout=2m")
}

var tokenInMessage = regexp.MustCompile("radial recovery acknowledge ([0-9a-f]+)")

// awaitHold waits until a Recipe is stalled for a consent whose message has some texts. It returns the token.
func (s site) awaitHold(recipe string, want ...string) string {
	s.Helper()
	s.kubectl("wait", "--for=create", "recipe/"+recipe, "--timeout=2m")
	var message string
	wait.For(s.T, "the hold of "+recipe, func() error {
		r := decode[radapp.Recipe](s.T, s.kubectl("get", "recipe", recipe, "-o", "json"))
		stalled := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionStalled)
		if stalled == nil || stalled.Reason != radapp.ReasonDataLossRefused || r.Status.ObservedGeneration != r.Generation {
			return fmt.Errorf("got %+v", r.Status.Conditions)
		}
		message = stalled.Message
		return nil
	})
	s.Log(message)
	s.wantText(message, append(want, "allowDataLoss")...)
	return tokenInMessage.FindStringSubmatch(message)[1]
}

func (s site) testRenamedChart() {
	s.release("name=shop")
	s.awaitServing("shop")
	data := s.write(1, "first")

	s.release("name=store")
	s.awaitHold("store-db", "roll back or revert the change", "continues: shop-db")
	wait.For(s.T, "the cause of the hold", func() error {
		why := s.i.Run(s.T, "why", "deployment/store-web", "-n", s.name, "--kubeconfig", s.i.Kubeconfig()).Out + s.doctor()
		explained := strings.Contains(why, "consent as the message says") && strings.Contains(why, "the held Recipe store-db")
		return wait.Unless(explained, "got %s", why)
	})

	s.release("name=store,continues=shop-db,migrates=true")
	s.awaitServing("store")
	s.wantData(1, data)

	s.release("name=market")
	s.release("name=market,consent==" + s.awaitHold("market-db"))
	s.awaitServing("market")
	s.wantText(s.entries(1)[0].ResourceID, "/shop-db")
	s.moves(0)
}

// testNamedService renames a Recipe whose Service the successor needs.
func (s site) testNamedService() {
	const named = ",web=shop,parameters.serviceName=db"
	owner := func() string {
		return s.kubectl("get", "service/db", "-o", `jsonpath={.metadata.annotations.radapp\.io/resource-id}`)
	}
	s.release("name=shop" + named)
	s.awaitServing("shop")

	s.release("name=store" + named)
	token := s.awaitHold("store-db")
	s.wantText(owner(), "/shop-db")

	s.i.MustRun(s.T, "recovery", "acknowledge", token)
	s.awaitText("recipe/store-db", "store-db is provisioned")
	s.wantText(owner(), "/store-db")
	s.wantText(s.entries(1)[0].ResourceID, "/shop-db")
}

func (s site) testCreatedFirst() {
	s.request("db", postgreSQL, "", "Ready")
	s.request("orders", postgreSQL, "", "Ready")
	s.moves(0)
	s.kubectl("delete", "recipe", "db")
	report := s.moves(1)[0]
	s.wantText(report.Message, "orders has switched from the data of db")

	s.request("orders", postgreSQL, fmt.Sprintf("allowDataLoss: %q", report.Name), "Ready")
	s.moves(0)
}

func (s site) testReconnectedWorkload() {
	d := dataSite{s.T, s.i, s.name}
	d.database("db", "")
	d.connect("db")
	d.awaitReady("deployment/web")
	variables := func() string { return s.kubectl("get", "deployment/web", "-o", "jsonpath={..env}") }
	before := variables()

	d.database("orders", "")
	d.connect("orders")
	token := tokenInMessage.FindStringSubmatch(s.awaitText("deployment/web", radapp.ReasonDataLossRefused))[1]
	if now := variables(); now != before {
		s.Errorf("the workload has switched without consent: %s", now)
	}

	d.database("orders", fmt.Sprintf("allowDataLoss: %q", token))
	wait.Until(s.T, "the workload has switched", func() bool { return variables() != before })
	s.moves(0)
}

func (s site) testOtherDatabase() {
	s.request("db", postgreSQL, "parameters: {database: orders}", "Ready")
	secret := s.kubectl("get", "secret", "db-client", "-o", "jsonpath={.data}")
	s.request("db", postgreSQL, "parameters: {database: shop}", radapp.ReasonDataLossRefused)
	token := s.awaitHold("db", "roll back or revert the change")
	if s.kubectl("get", "secret", "db-client", "-o", "jsonpath={.data}") != secret {
		s.Error("the held Recipe has changed its Secret")
	}

	s.request("db", postgreSQL, fmt.Sprintf("parameters: {database: shop}, allowDataLoss: %q", token), "Ready")
	s.moves(0)
	s.request("db", postgreSQL, "parameters: {database: orders}", "Ready") // The way back needs no consent.
	s.moves(0)
}

// testFailedPreview has a cluster that fails the preview of a switch, but would let its run pass.
func (s site) testFailedPreview() {
	const policy = `{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: %[1]s}, spec: {
  matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [statefulsets]}]},
  validations: [{expression: "!request.dryRun || request.namespace != '%[1]s'", message: no previews today}]}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: %[1]s},
  spec: {policyName: %[1]s, validationActions: [Deny]}}`

	s.request("db", postgreSQL, "parameters: {database: orders}", "Ready")
	secret := s.kubectl("get", "secret", "db-client", "-o", "jsonpath={.data}")
	s.i.Kubectl(s.T, "---\n"+fmt.Sprintf(policy, s.name), "apply", "-f", "-")
	wait.Until(s.T, "the policy applies", func() bool {
		return s.i.Tool(s.T, "kubectl", "-n", s.name, "label", s.server(), "tried=true", "--dry-run=server").Code != 0
	})

	s.kubectl("patch", "recipe", "db", "--type=merge", "-p", `{"spec": {"parameters": {"database": "shop"}}}`)
	s.awaitText("recipe/db", "no previews today")
	s.wantText(s.kubectl("get", "secret", "db-client", "-o", "jsonpath={.data}"), secret)

	s.kubectl("delete", "validatingadmissionpolicybinding", s.name)
	s.awaitHold("db")
}

func (s site) testTokenOfOtherData() {
	production := s.i.newSite(s.T, "production")
	for _, at := range []site{s, production} {
		at.request("db", postgreSQL, "", "Ready")
	}
	s.request("db", postgreSQL, "application: shop", radapp.ReasonDataLossRefused)
	consent := fmt.Sprintf("application: shop, allowDataLoss: %q", s.awaitHold("db"))

	s.request("db", postgreSQL, consent, "Ready")
	production.request("db", postgreSQL, consent, radapp.ReasonDataLossRefused)
	production.volumes(1)
}

// testApprovedReplacement replaces a database with one consent and one approval.
func (s site) testApprovedReplacement() {
	const named = ",parameters.serviceName=db"
	s.release("name=shop" + named)
	s.awaitServing("shop")

	s.release("name=store" + named)
	token := s.awaitHold("store-db")
	s.wantText(s.i.MustRun(s.T, "plan", "list", "-e", s.name, "-o", "json"), "[]")

	s.i.MustRun(s.T, "recovery", "acknowledge", token)
	dataSite{s.T, s.i, s.name}.awaitPlan("abandons data")
	s.release("name=shop" + named)
	s.kubectl("wait", "--for=delete", "recipe/store-db", "--timeout=2m")
	s.awaitReady("recipe/shop-db", "deployment/shop-web")
	s.release("name=store" + named)
	token = s.awaitHold("store-db") // The rollback has ended the acknowledgement.

	s.i.MustRun(s.T, "recovery", "acknowledge", token)
	s.i.MustRun(s.T, "plan", "approve", dataSite{s.T, s.i, s.name}.awaitPlan("abandons data"))
	s.awaitServing("store")
	s.wantText(s.entries(1)[0].ResourceID, "/shop-db")
	s.moves(0)
}

// recreateNamespace deletes the namespace with a used database that has lived for some more time, and returns that data and its entry.
func (s site) recreateNamespace(lived time.Duration) (data map[string]string, entry string) {
	s.request("db", postgreSQL, "", "Ready")
	data, volume := s.write(1, "first"), s.only().Name
	s.kubectl("delete", "namespace", s.name)
	entry = s.entries(1)[0].Name
	s.awaitText("pv/"+volume, reclaim.LostLabel)
	s.kubectl("label", "pv", volume, "--overwrite", fmt.Sprint(reclaim.LostLabel, "=", time.Now().Add(lived).Unix()))
	s.kubectl("create", "namespace", s.name)
	return data, entry
}

func (s site) testApprovedEmptyNamespace() {
	data, entry := s.recreateNamespace(2 * time.Hour)
	report := s.i.Run(s.T, "doctor", "-n", s.name, "-o", "json").Out
	s.wantText(report, "was deleted with its namespace", "radial recovery undelete")
	if strings.Contains(report, "roll back") {
		s.Errorf("radial doctor advises a rollback, which cannot reach the data:\n%s", report)
	}

	d := dataSite{s.T, s.i, s.name}
	s.request("db", postgreSQL, "", radapp.ReasonDataLossRefused)
	s.i.MustRun(s.T, "recovery", "acknowledge", s.awaitHold("db"))
	s.i.MustRun(s.T, "plan", "approve", d.awaitPlan("abandons data"))
	d.awaitReady("recipe/db")
	s.wantEmpty()

	undeleted := make(chan devtest.Result, 1)
	go func() { undeleted <- s.i.Run(s.T, "recovery", "undelete", entry) }()
	s.i.MustRun(s.T, "plan", "approve", d.awaitPlan("replaces PVC")) // That loss was approved.
	if result := wait.Receive(s.T, "the undeletion", undeleted); result.Code != 0 {
		s.Fatal(result.Err)
	}
	wait.For(s.T, "the Recipe's Secret has the earlier password", func() error {
		got := s.read(1)
		return wait.Unless(maps.Equal(got, data), "got the data %q, want %q", got, data)
	})
}

func (s site) testLaterTeam() {
	s.configure("--namespace", s.name+"-own") // A team cannot have the namespace of its environment.
	earlier, entry := s.recreateNamespace(0)
	s.i.MustRun(s.T, "team", "create", s.name, "-e", s.name, "--member", "group:later", "--use-existing")
	s.i.Kubectl(s.T, fmt.Sprintf("{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: orders}, "+
		"spec: {type: %s, environment: %s, secretName: orders-client}}", postgreSQL, s.name), "-n", s.name, "apply", "-f", "-")
	s.kubectl("wait", "--for=condition=Ready", "recipe/orders", "--timeout=2m")
	if text := s.kubectl("get", "recipe", "orders", "-o", "yaml"); strings.Contains(text, "data of db") {
		s.Errorf("the Recipe names the data of an earlier team: %s", text)
	}

	s.request("db", postgreSQL, "", "Ready")
	s.moves(0)
	if text := s.kubectl("get", "recipes,events", "-o", "yaml"); strings.Contains(text, entry) {
		s.Errorf("the team is told of the entry of an earlier one: %s", text)
	}
	for name, value := range s.read(2) {
		if value == earlier[name] && value != "" {
			s.Errorf("%s is that of the earlier team", name)
		}
	}
}

func (s site) testUnapprovedLoss() {
	s.request("db", postgreSQL, "", "Ready")
	data, claim := s.write(1, "first"), s.only().Spec.ClaimRef.Name
	s.kubectl("delete", "pvc", claim, "--wait=false")
	s.kubectl("delete", "pod", strings.TrimPrefix(claim, "data-"))
	s.moves(1)

	s.undelete()
	s.wantData(1, data)
	s.wantText(s.moves(1)[0].Message, "back to its earlier data")
	s.i.MustFail(s.T, []string{"recovery", "undelete", "db", "-e", s.name}, "has been undeleted already")
}
