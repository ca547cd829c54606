//go:build integration && slow

package deploymenttemplate

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// These parts of TestController cover what a DeploymentTemplate shows of approval, rules and drift.

// environment writes the tenant's own environment with further properties, and returns its id.
func (n *tenant) environment(properties string) string {
	id := servertest.EnvironmentID(n.ns)
	_, err := n.root.Put(n.t.Context(), core.MustParseID(id), apiVersion, json.RawMessage(fmt.Sprintf(
		`{"properties": {"compute": {"kind": "kubernetes", "namespace": %q}, "allowedNamespaces": [%[1]q], %s}}`, n.ns, properties)))
	must(n.t, err)
	return id
}

// extender returns a Bicep file with a resource whose property size is the parameter. environment is an expression.
func extender(environment string) string {
	return "extension radius\nparam size int = 1\nresource db 'Applications.Core/extenders@2023-10-01-preview' = " +
		"{name: 'db', properties: {environment: " + environment + ", resourceProvisioning: 'manual', size: size}}\n"
}

func (n *tenant) extenderID() core.ID {
	return core.GroupID(n.ns).Resource("Applications.Core/extenders", "db")
}

// wantSize compares the property of the extender, or "" if that does not exist.
func (n *tenant) wantSize(want string) {
	n.t.Helper()
	got := ""
	r, _, err := n.root.Get(n.t.Context(), n.extenderID(), apiVersion)
	if !core.IsCode(err, core.CodeNotFound) {
		must(n.t, err)
		got = fmt.Sprint(r.Properties["size"])
	}
	if got != want {
		n.t.Errorf("the size is %q, want %q", got, want)
	}
}

func (n *tenant) waitingPlans() []arm.Plan {
	plans, err := n.root.Plans(n.t.Context(), arm.PlanWaiting)
	must(n.t, err)
	return slices.DeleteFunc(plans, func(p arm.Plan) bool { return !strings.HasSuffix(p.Author, n.ns) })
}

// awaitPlan returns the name of the tenant's only waiting plan, once the conditions name it.
func (n *tenant) awaitPlan() string {
	n.t.Helper()
	return n.awaitPlanOf("app")
}

func (n *tenant) awaitPlanOf(template string) string {
	n.t.Helper()
	var plans []arm.Plan
	wait.For(n.t, "one waiting plan", func() error {
		var t radapp.DeploymentTemplate
		must(n.t, n.admin.Get(n.t.Context(), kube.ObjectKey{Namespace: n.ns, Name: template}, &t))
		waits := meta.FindStatusCondition(t.Status.Conditions, radapp.ConditionWaitingForApproval)
		plans = n.waitingPlans()
		return wait.Unless(len(plans) == 1 && waits != nil && waits.ObservedGeneration == t.Generation &&
			strings.Contains(waits.Message, "radial plan approve "+plans[0].Name), "%+v and %+v", plans, t.Status.Conditions)
	})
	if owner := plans[0].Owner; owner == nil || owner.Namespace != n.ns {
		n.t.Errorf("the plan's owner is %v, want the template, so that the controller of any cluster hears of the decision", owner)
	}
	return plans[0].Name
}

func (n *tenant) decide(plan string, approve bool) {
	n.t.Helper()
	_, err := n.root.DecidePlan(n.t.Context(), plan, approve, "")
	must(n.t, err)
}

func testApproval(n *tenant) {
	n.publish(files{"main.bicep": extender("'" + n.environment(`"approval": "All"`) + "'")})
	object := n.template("app", fromApp)
	plan := n.awaitPlan()
	n.wantSize("")
	if _, err := n.api.DecidePlan(n.t.Context(), plan, true, ""); err == nil {
		n.t.Error("the controller approved the plan of a template")
	}
	n.decide(plan, true)
	if got := n.await("app", radapp.ReasonReady, "").Status.Conditions; len(got) != 1 {
		n.t.Errorf("the conditions are %v, want only Ready", got)
	}
	if id := n.awaitResources(1)[0].Spec.ID; !strings.EqualFold(id, n.extenderID().String()) {
		n.t.Errorf("the DeploymentResource has the id %s, want %s", id, n.extenderID())
	}
	n.template("app", fromApp+", parameters: {size: '2'}")
	n.decide(n.awaitPlan(), false)
	if got := n.await("app", radapp.ReasonPlanRejected, "").Status.Conditions; !meta.IsStatusConditionTrue(got, radapp.ConditionStalled) {
		n.t.Errorf("the conditions are %v, want Stalled", got)
	}
	must(n.t, n.admin.Delete(n.t.Context(), object))
	plan = n.awaitPlan()
	n.wantSize("1")
	n.decide(plan, true)
	n.awaitGone("app")
	n.wantSize("")
}

func testWithdrawal(n *tenant) {
	wantNoPlan := func(after string) {
		if plans := n.waitingPlans(); len(plans) > 0 {
			n.t.Fatalf("after %s, a plan still waits: %+v", after, plans)
		}
	}
	guarded := extender("'" + n.environment(`"approval": "All"`) + "'")
	publish := func(bicep, reason string) {
		_, revision := n.publish(files{"main.bicep": bicep})
		wait.Until(n.t, revision, func() bool { return n.await("app", reason, "").Status.LastAttemptedRevision == revision })
	}
	n.template("app", fromApp)
	publish(configMaps("a"), radapp.ReasonReady)
	publish(guarded, radapp.ReasonWaitingForApproval)
	publish("broken", radapp.ReasonBuildFailed)
	publish(configMaps("a"), radapp.ReasonReady)
	wantNoPlan("the change was taken back")

	publish(guarded, radapp.ReasonWaitingForApproval)
	second := n.template("second", fromApp)
	n.await("second", radapp.ReasonWaitingForApproval, "")
	must(n.t, n.admin.Delete(n.t.Context(), second))
	must(n.t, n.admin.Delete(n.t.Context(), n.template("app", fromApp)))
	n.awaitGone("second")
	n.awaitGone("app")
	wantNoPlan("the templates were deleted")
}

// testHiddenEnvironment deploys a template whose environment only its run finds. It cannot ask for a plan as a command can.
func testHiddenEnvironment(n *tenant) {
	n.apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {environment: %q}}", n.environment(`"approval": "All"`))
	n.publish(files{"main.bicep": withKubernetes + extender("settings.data.environment") +
		"resource settings 'core/ConfigMap@v1' existing = {metadata: {name: 'settings'}}"})
	n.template("app", fromApp)
	plan := n.awaitPlan()
	n.await("app", radapp.ReasonWaitingForApproval, "The last attempt failed")
	n.wantSize("")
	n.decide(plan, true)
	n.await("app", radapp.ReasonReady, "")
	n.wantSize("1")
}

func testRule(n *tenant) {
	const rules = `"rules": [{"rule": "self.size < 3", "message": "at most two"}]`
	n.publish(files{"main.bicep": extender("'" + n.environment(rules) + "'")})
	n.template("app", fromApp+", parameters: {size: '3'}")
	n.await("app", radapp.ReasonProvisioningFailed, "at most two")
	n.template("app", fromApp)
	n.await("app", radapp.ReasonReady, "")
	n.environment(rules + `, "approval": "All"`)
	n.template("app", fromApp+", parameters: {size: '4'}")
	n.await("app", radapp.ReasonProvisioningFailed, "at most two")
	if n.wantSize("1"); len(n.waitingPlans()) > 0 {
		n.t.Error("a change that breaks a rule waits for approval")
	}
}

func testDrift(n *tenant) {
	ctx := n.t.Context()
	awaitDrift := func(want string) {
		wait.For(n.t, "the drift "+want, func() error {
			c := meta.FindStatusCondition(n.await("app", radapp.ReasonReady, "").Status.Conditions, radapp.ConditionDrifted)
			return wait.Unless(c == nil && want == "" || c != nil && want != "" && strings.Contains(c.Message, want), "%+v", c)
		})
	}
	n.template("app", "%s", inline(""))
	stack := core.MustParseID(n.await("app", radapp.ReasonReady, "").Status.Stack)
	configMap := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: n.ns, Name: "a"}}
	must(n.t, n.admin.Patch(ctx, configMap, kube.RawPatch(types.MergePatchType, []byte(`{"data": {"text": "edited"}}`))))
	awaitDrift("ConfigMap")
	n.wantMaps("a=edited")
	_, err := n.root.RepairDrift(ctx, stack, false)
	must(n.t, err)
	awaitDrift("")
	n.wantMaps("a=1")
}
