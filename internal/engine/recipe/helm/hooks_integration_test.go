//go:build integration

package helm

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const settings = "\n---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {note: '{{ .Values.note }}'}}\n"

func (f *fixture) setOption(name string, v any) {
	f.registration["parameters"].(map[string]any)[releaseParameter].(map[string]any)[name] = v
}

func TestRefusedReleaseRunsNoHook(t *testing.T) {
	t.Parallel()
	hooks := podHook("prepare", "pre-install,pre-upgrade", "0", beforeCreation) + podHook("wipe", "pre-delete", "0", beforeCreation)
	for name, c := range map[string]struct{ manifest, want string }{
		"an object has another owner": {`{apiVersion: v1, kind: ConfigMap, metadata: {name: theirs}}`, "was not created by Radial"},
		"a later hook has another owner": {
			`{apiVersion: v1, kind: ConfigMap, metadata: {name: theirs, annotations: {helm.sh/hook: post-install}}}`, "was not created by Radial",
		},
		"an object is invalid":  {`{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {ports: [{port: 0}]}}`, "spec.ports"},
		"a kind is not served":  {`{apiVersion: example.test/v1, kind: Absent, metadata: {name: a}}`, "Absent"},
		"a later hook is wrong": {`{apiVersion: v1, kind: Pod, metadata: {name: a, annotations: {helm.sh/hook: post-install}}}`, "containers"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, map[string]string{"templates/a.yaml": c.manifest + settings + hooks})
			must(f.kube.CoreV1().ConfigMaps(f.namespace).Create(t.Context(),
				&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "theirs"}}, metav1.CreateOptions{}))
			_, err := f.execute()
			if f.wantError(err, core.CodeRecipeDeployment, c.want); f.writes.Load() > 0 {
				t.Error("the refused run has written to the store")
			}
			f.wantObjects("after the refusal", "ConfigMap theirs")
		})
	}
}

func TestUnapprovedDeletionRefusesAnUpgradeBeforeItsHooks(t *testing.T) {
	t.Parallel()
	f := newFixture(t, database)
	f.deploy()
	f.set("extra", false)
	f.run, f.log = f.run+1, nil
	ctx, engine, r := f.request()
	_, err := engine.Execute(ctx, within(t, strictPlan{}, r))
	f.wantError(err, core.CodeRecipeDeployment, "does not list the deletion of")
	f.want("the hooks", f.hooksRun())
}

func TestOnlyAHookWithAnAccountMayPrecedeAChangeOfAnImmutableField(t *testing.T) {
	t.Parallel()
	const frozen = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, immutable: true, data: {note: '{{ .Values.note }}'}}"
	hook := podHook("recreate", "pre-upgrade", "0", beforeCreation)
	f := newFixture(t, map[string]string{"templates/a.yaml": frozen + hook})
	f.deploy()
	f.set("note", "changed")
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeDeployment, "immutable")
	f.want("the hooks without an account", f.hooksRun())
	f.chart(map[string]string{"templates/a.yaml": frozen + strings.Replace(hook, "spec: {", "spec: {serviceAccountName: default, ", 1)})
	_, err = f.execute()
	f.wantError(err, core.CodeRecipeDeployment, "immutable")
	f.want("the hooks with an account", f.hooksRun(), "pre-upgrade hook Pod recreate")
}

func TestDeleteHooksDoNotRunForObjectsThatWereNeverCreated(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/a.yaml": settings + podHook("wipe", "pre-delete", "0", beforeCreation)})
	f.killAt.Store(4) // The state has been stored twice, and the object is planned.
	if _, err := f.execute(); err == nil || len(f.inventory) != 1 {
		t.Fatalf("got %v and the inventory %v, want a run that has ended with a planned object", err, f.inventory)
	}
	f.killAt.Store(0)
	if err := f.delete(); err != nil {
		t.Fatal(err)
	}
	f.want("the hooks of the deletion", f.hooksRun())
}

// migration has a Job that runs until [fixture.endMigration], or cannot start with the value fate.
func migration(event string) map[string]string {
	return map[string]string{"templates/a.yaml": settings + fmt.Sprintf(`---
apiVersion: v1
kind: ConfigMap
metadata: {name: script, annotations: {helm.sh/hook: %[1]s, helm.sh/hook-weight: "-1", helm.sh/hook-delete-policy: hook-succeeded}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, annotations: {helm.sh/hook: %[1]s, helm.sh/hook-delete-policy: "before-hook-creation,hook-failed"}}
spec:
  backoffLimit: 0
  template:
    metadata: {annotations: { {{ with .Values.fate }}fakenode/fate: {{ . }}{{ end }} }}
    spec: {restartPolicy: Never, containers: [{name: c, image: any}]}`, event)}
}

func (f *fixture) migrationUID() types.UID {
	return must(f.kube.BatchV1().Jobs(f.namespace).Get(f.Context(), "migrate", metav1.GetOptions{})).UID
}

func (f *fixture) endMigration(outcome string) {
	pods := f.kube.CoreV1().Pods(f.namespace)
	wait.Until(f.T, "the end of the migration", func() bool {
		for _, pod := range must(pods.List(f.Context(), metav1.ListOptions{})).Items {
			_, _ = pods.Patch(f.Context(), pod.Name, types.MergePatchType,
				fmt.Appendf(nil, `{"metadata":{"annotations":{"fakenode/fate":%q}}}`, outcome), metav1.PatchOptions{})
		}
		status := must(f.kube.BatchV1().Jobs(f.namespace).Get(f.Context(), "migrate", metav1.GetOptions{})).Status
		return len(status.Conditions) > 1
	})
}

// startMigration returns a fixture whose operation has run out of time for the Job of a hook.
func startMigration(t *testing.T, event string) (*fixture, types.UID) {
	f := newFixture(t, migration(event))
	f.setOption("timeout", "200ms")
	_, err := f.execute()
	if event == preDelete {
		err = f.delete()
	}
	if err == nil || !strings.Contains(err.Error(), "within 200ms") || !strings.Contains(err.Error(), "it keeps running") {
		t.Fatalf("got %v, want the time limit of the hook", err)
	}
	return f, f.migrationUID()
}

func TestRetryWaitsForTheRunningHook(t *testing.T) {
	t.Parallel()
	for _, event := range []string{"pre-install", "post-install", preDelete} {
		t.Run(event, func(t *testing.T) {
			t.Parallel()
			f, first := startMigration(t, event)
			retry := func() error {
				if event == preDelete {
					return f.delete()
				}
				_, err := f.execute()
				return err
			}
			script := f.objects()["ConfigMap script"]
			if err := retry(); err == nil || f.migrationUID() != first || script == "" || f.objects()["ConfigMap script"] != script {
				t.Fatalf("got %v and %v, want the same Job with its script", err, f.objects())
			}
			f.endMigration("succeed")
			if err := retry(); err != nil || event != preDelete && f.migrationUID() != first {
				t.Errorf("got %v, want success without another Job", err)
			}
		})
	}
}

func TestRetryRepeatsAHookThatHasFailedMeanwhile(t *testing.T) {
	t.Parallel()
	f, first := startMigration(t, "pre-install")
	f.endMigration("fail")
	if _, err := f.execute(); f.migrationUID() == first {
		t.Errorf("got %v and the same Job, want another", err)
	}
}

func TestNewRevisionWaitsForTheHookOfTheLastUnlessThatCannotStart(t *testing.T) {
	t.Parallel()
	f, first := startMigration(t, "pre-install")
	f.set("fate", "image")
	before := f.objects()
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeDeployment, "is still running", "kubectl -n "+f.namespace+" delete Job migrate")
	if after := f.objects(); f.migrationUID() != first || after["ConfigMap script"] != before["ConfigMap script"] {
		t.Fatalf("the new revision has changed %v to %v", before, after)
	}
	f.endMigration("succeed")
	if _, err := f.execute(); err == nil || f.migrationUID() == first {
		t.Fatalf("got %v, want a new Job that does not end", err)
	}
	f.set("fate", "succeed")
	f.setOption("timeout", "")
	f.deploy()
}

func TestHookThatIsDeletedStillGivesItsOutputs(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/a.yaml": settings + `---
{apiVersion: v1, kind: Secret, stringData: {password: "{{ randAlphaNum 16 }}"},
  metadata: {name: a, annotations: {helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded}}}`})
	f.registration["outputs"] = map[string]any{"uid": "Secret:metadata.uid"}
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeOutputs, "deleted after it has run")
	f.want("the hooks of the refused run", f.hooksRun())
	f.registration["outputs"] = map[string]any{"password": "Secret:data.password"}
	if first, second := f.deploy().Secrets, f.deploy().Secrets; len(first) != 1 || !maps.Equal(first, second) {
		t.Errorf("got %v and then %v, want the same password", first, second)
	}
}
