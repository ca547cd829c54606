//go:build integration

package helm

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
)

// strictPlan lists no deletion, and the chart with a digest if it has one.
type strictPlan struct {
	plancheck.Checker
	digest string
}

func (strictPlan) CheckDeletion(o plancheck.Object) error {
	return core.Errorf(core.CodePlanStale, "it does not list the deletion of %s", o.Name)
}

func (p strictPlan) CheckContent(_, digest string) error {
	if p.digest != "" && digest != p.digest {
		return core.Errorf(core.CodePlanStale, "the chart has changed")
	}
	return nil
}

func TestPlanBindsTheChartAndItsDataButNotTheCleanupOfHooks(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"values.yaml": "volume: false\nnote: a", "templates/hooks.yaml": `
{apiVersion: v1, kind: ConfigMap, metadata: {name: a, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: b, annotations: {helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded}}}
{{- if .Values.volume }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, annotations: {helm.sh/hook: pre-upgrade}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
{{- end }}`})
	execute := func(p strictPlan) error {
		f.run++
		ctx, engine, r := f.request()
		_, err := engine.Execute(ctx, within(t, p, r))
		return err
	}
	f.wantError(execute(strictPlan{digest: "sha256:other"}), core.CodePlanStale, "the chart has changed")
	f.wantObjects("after the refusal")
	for _, volume := range []bool{false, true} {
		f.set("volume", volume)
		if err := execute(strictPlan{}); err != nil {
			t.Fatal(err)
		}
		f.wantObjects("after the run", "ConfigMap a")
	}
	f.set("note", "b")
	if err := execute(strictPlan{}); err == nil || !strings.Contains(err.Error(), "does not list the deletion of") {
		t.Errorf("got %v, want the replacement of the volume to be refused", err)
	}
}

// annotatedChart has a Secret and a ConfigMap, of which the value hook makes the Secret a hook with that deletion policy.
var annotatedChart = map[string]string{"values.yaml": "hook: ''\nrevision: first", "templates/objects.yaml": `
apiVersion: v1
kind: Secret
metadata:
  name: db
  {{- if .Values.hook }}
  annotations: {helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: {{ .Values.hook }} }
  {{- end }}
stringData: {password: a}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}`}

func TestObjectThatBecomesAHookKeepsItsProtection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// policies holds the hook's deletion policy in each upgrade. The last deletes the object.
		policies []string
		want     change.Action
	}{
		"deleted after its success":         {[]string{afterSuccess}, change.Delete},
		"replaced before its creation":      {[]string{beforeCreation}, change.Replace},
		"deleted after a harmless revision": {[]string{afterFailure, afterSuccess}, change.Delete},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, annotatedChart)
			f.deploy()
			uid := func() string {
				secret, err := f.kube.CoreV1().Secrets(f.namespace).Get(t.Context(), "db", metav1.GetOptions{})
				if err != nil {
					return ""
				}
				return string(secret.UID)
			}
			upgrade := func(b plancheck.Checker, retention string) error {
				f.run++
				ctx, engine, r := f.request()
				r.Retention = retention
				_, err := engine.Execute(ctx, within(t, b, r))
				return err
			}
			first, last := uid(), len(c.policies)-1
			for _, policy := range c.policies[:last] {
				if f.set("hook", policy); upgrade(strictPlan{}, "") != nil {
					t.Fatalf("the upgrade with the policy %s deletes nothing, but has failed", policy)
				}
			}
			f.set("hook", c.policies[last])
			ctx, engine, r := f.request()
			if changes := must(engine.Preview(ctx, r)).Changes; !slices.ContainsFunc(changes, func(found change.Change) bool {
				return found.ID.Name() == "db" && found.Action == c.want
			}) {
				t.Errorf("the preview has the changes %+v, want %v for the Secret", changes, c.want)
			}
			for range 2 { // The first attempt may have recorded the object as a hook.
				f.wantError(upgrade(strictPlan{}, ""), core.CodeRecipeDeployment, "does not list the deletion of")
			}
			if err := upgrade(plancheck.None, "its deletion policy is Retain"); err != nil || uid() != first {
				t.Fatalf("got %v and the UID %q without approval and under Retain, want the Secret %s to remain", err, uid(), first)
			}
			f.set("revision", "next")
			if err := upgrade(plancheck.None, ""); err != nil || uid() == first {
				t.Errorf("got %v and the same Secret, want it deleted where nothing protects it", err)
			}
		})
	}
}

func TestHookThatTakesOverAKeptObjectDoesNotDeleteItWithoutApproval(t *testing.T) {
	t.Parallel()
	chartWith := func(manifest string) map[string]string {
		return map[string]string{"templates/objects.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}\n---\n" + manifest}
	}
	f := newFixture(t, chartWith(`{apiVersion: v1, kind: Secret, metadata: {name: db, annotations: {helm.sh/resource-policy: keep}}}`))
	f.deploy()
	f.chart(chartWith(""))
	f.deploy()
	f.chart(chartWith(`{apiVersion: v1, kind: Secret, metadata: {name: db,
  annotations: {helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: hook-succeeded}}}`))
	f.run++
	ctx, engine, r := f.request()
	_, err := engine.Execute(ctx, within(t, strictPlan{}, r))
	f.wantError(err, core.CodeRecipeDeployment, "does not list the deletion of")
	f.wantObjects("after the refusal", "ConfigMap other", "Secret db")
}

// hookBlindPlan lists the deletion of everything but the Pod of a delete hook, which does not exist when the plan is made.
type hookBlindPlan struct{ strictPlan }

func (p hookBlindPlan) CheckDeletion(o plancheck.Object) error {
	if strings.Contains(o.Name, "bye") {
		return p.strictPlan.CheckDeletion(o)
	}
	return nil
}

func TestApprovedDeletionRemovesItsOwnHook(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/all.yaml": `
{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
---
{apiVersion: v1, kind: Pod, metadata: {name: bye, annotations: {helm.sh/hook: pre-delete, fakenode/fate: succeed}},
  spec: {restartPolicy: Never, containers: [{name: c, image: c}]}}`})
	f.deploy()
	ctx, engine, r := f.request()
	if err := engine.Delete(ctx, within(t, hookBlindPlan{}, r)); err != nil || len(f.inventory) > 0 {
		t.Errorf("got %v and the inventory %v, want everything deleted", err, f.inventory)
	}
}

// within returns a request whose run is within a plan.
func within(t *testing.T, b plancheck.Checker, r recipe.Request) recipe.Request {
	r.Execution = authoritytest.Bound(t, b)
	return r
}
