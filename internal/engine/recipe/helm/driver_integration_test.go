//go:build integration

package helm

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// podHook returns a hook whose pod has the fate of the value fate, and succeeds by default.
func podHook(name, events, weight, policy string) string {
	return fmt.Sprintf(`
---
apiVersion: v1
kind: Pod
metadata:
  name: %s
  annotations:
    helm.sh/hook: %s
    helm.sh/hook-weight: %q
    helm.sh/hook-delete-policy: %s
    fakenode/fate: {{ dig %[1]q "succeed" (.Values.fate | default dict) }}
spec: {restartPolicy: Never, containers: [{name: c, image: any}]}
`, name, events, weight, policy)
}

var database = map[string]string{
	"values.yaml": "extra: true\nauth: {user: admin}",
	"templates/objects.yaml": `
{{- $old := (lookup "v1" "Secret" .Release.Namespace "r").data | default dict }}
apiVersion: v1
kind: Secret
metadata: {name: r}
data:
  found: {{ $old.found | default (randAlphaNum 16 | b64enc) }}
  tls.key: {{ randAlphaNum 16 | b64enc }}
---
apiVersion: v1
kind: Service
metadata: {name: r-primary}
spec: {ports: [{port: 5432}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: kept, annotations: {helm.sh/resource-policy: keep}}
data:
  release: "{{ .Release.Revision }} {{ .Release.IsInstall }} {{ .Values.auth.user }}
    {{ .Capabilities.APIVersions.Has "apps/v1/Deployment" }}"
  text: "[concat('a')]"
{{- if .Values.extra }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: extra}}
{{- end }}
{{- if .Release.IsInstall }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: once, annotations: {helm.sh/hook: pre-install, helm.sh/hook-weight: "-1"}}}
{{- end }}`,
	"templates/hooks.yaml": podHook("a-migrate", "pre-install,pre-upgrade", "2", "before-hook-creation") +
		podHook("b-check", "pre-install", "1", "hook-succeeded") + podHook("announce", "post-install,post-upgrade", "0", "hook-succeeded") +
		podHook("drain", "pre-delete", "0", "before-hook-creation") + podHook("sweep", "post-delete", "0", "before-hook-creation") +
		podHook("probe", "test", "0", "before-hook-creation"),
}

func TestChartIsInstalledRepeatedUpgradedAndDeleted(t *testing.T) {
	t.Parallel()
	f := newFixture(t, database)
	f.set("auth", map[string]any{"user": "{{context.resource.properties.absent}}"})
	f.registration["outputs"] = map[string]any{
		"port": "Service:spec.ports.0.port", "release": "ConfigMap/kept:data.release", "text": "ConfigMap/k*:data.text", "tls": false,
		"host":    "{{Service/*-primary:metadata.name}}.{{context.runtime.kubernetes.namespace}}",
		"url":     "db://{{Secret:data.found}}@host",
		"secrets": map[string]any{"key": "Secret:data.tls.key"},
	}
	f.want("the preview of the installation", f.changes(), "Create ConfigMap_extra", "Create ConfigMap_kept", "Create Secret_r",
		"Create Service_r-primary", "Create hook_ConfigMap_once", "Create hook_Pod_a-migrate", "Create hook_Pod_announce",
		"Create hook_Pod_b-check")
	first := f.deploy()
	if got, want := fmt.Sprint(first.Values), "map[host:r-primary."+f.namespace+
		" port:5432 release:1 true admin true text:[concat('a')] tls:false]"; got != want || len(first.Secrets) != 2 {
		t.Errorf("got %s and %d secrets, want %s and the url and the key", got, len(first.Secrets), want)
	}
	f.want("the hooks of the installation", f.hooksRun(), "pre-install hook ConfigMap once", "pre-install hook Pod b-check",
		"pre-install hook Pod a-migrate", "post-install hook Pod announce")
	f.wantObjects("after the installation",
		"ConfigMap extra", "ConfigMap kept", "ConfigMap once", "Pod a-migrate", "Secret r", "Service r-primary")

	before := f.objects()
	f.want("the preview of the same run", f.changes())
	f.deploy()
	if after := f.objects(); !maps.Equal(after, before) || f.hooksRun() != nil {
		t.Errorf("the same run changed %v to %v and ran %q, want nothing", before, after, f.hooksRun())
	}
	if err := f.kube.CoreV1().Secrets(f.namespace).Delete(t.Context(), "r", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	f.want("the preview of a repair", f.changes(), "Create Secret_r")

	f.set("extra", false)
	f.want("the preview of the upgrade", f.changes(), "Create Secret_r", "Create hook_Pod_announce", "Delete ConfigMap_extra",
		"Update ConfigMap_kept data.release", "Update hook_Pod_a-migrate")
	if second := f.deploy(); !maps.Equal(second.Secrets, first.Secrets) || second.Values["release"] != "2 false admin true" {
		t.Errorf("the upgrade has %v and %v, want revision 2 with %v", second.Values, second.Secrets, first.Secrets)
	}
	f.want("the hooks of the upgrade", f.hooksRun(), "pre-upgrade hook Pod a-migrate", "post-upgrade hook Pod announce")
	f.wantObjects("after the upgrade", "ConfigMap kept", "ConfigMap once", "Pod a-migrate", "Secret r", "Service r-primary")

	f.log, f.registration["templatePath"] = nil, "file:///gone"
	if err := f.delete(); err != nil || len(f.inventory) > 0 {
		t.Fatalf("the deletion returned %v and left %v", err, f.inventory)
	}
	f.want("the hooks of the deletion", f.hooksRun(), "pre-delete hook Pod drain", "post-delete hook Pod sweep")
	f.wantObjects("after the deletion", "ConfigMap kept")
}

func TestFailingHookFailsTheRunAndRunsAgain(t *testing.T) {
	t.Parallel()
	f := newFixture(t, database)
	f.set("fate", map[string]any{"a-migrate": "fail", "drain": "fail"})
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeDeployment, "the pre-install hook in app/templates/hooks.yaml failed", "a-migrate", "exited with 1")
	f.wantObjects("after the failure", "ConfigMap once", "Pod a-migrate")
	f.set("fate", map[string]any{"drain": "fail"})
	f.deploy()
	for range 2 {
		f.log = nil
		f.wantError(f.delete(), core.CodeRecipeDeletion, "pre-delete hook", TagSkipDeleteHooks)
		f.want("the hooks of the deletion", f.hooksRun(), "pre-delete hook Pod drain")
	}
	if f.objects()["Secret r"] == "" {
		t.Error("the objects were deleted although the pre-delete hook failed")
	}
	f.tags = map[string]string{TagSkipDeleteHooks: "true"}
	if err := f.delete(); err != nil {
		t.Fatal(err)
	}
	f.wantObjects("after the deletion without hooks", "ConfigMap kept")
}

func TestHookDoesNotReplaceTheObjectOfAnother(t *testing.T) {
	t.Parallel()
	f := newFixture(t, database)
	theirs := must(f.kube.CoreV1().ConfigMaps(f.namespace).Create(t.Context(),
		&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "once"}}, metav1.CreateOptions{}))
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeDeployment, "was not created by Radial")
	if got := f.objects()["ConfigMap once"]; got != theirs.ResourceVersion {
		t.Errorf("the ConfigMap has the version %q, want it untouched", got)
	}
}

func TestConfinedChartStaysInItsNamespace(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	other := clustertest.Start(t).Namespace(t, "other")
	for _, namespace := range []string{f.namespace, other} {
		must(f.kube.CoreV1().Secrets(namespace).Create(t.Context(),
			&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "s"}, StringData: map[string]string{"a": "the-canary"}}, metav1.CreateOptions{}))
	}
	f.policy = confined{authority.Unconfined, f.namespace}
	hook := podHook("first", "pre-install", "0", "before-hook-creation")
	for _, files := range []map[string]string{
		{"templates/a.yaml": `{{ fail (lookup "v1" "Secret" "` + other + `" "s" | toJson) }}`},
		{"templates/a.yaml": `{{ fail (lookup "v1" "Secret" "` + other + `" "" | toJson) }}`},
		{"templates/a.yaml": `{{ fail (lookup "v1" "Secret" "" "" | toJson) }}`},
		{"templates/a.yaml": `{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: ` + other + `}}` + hook},
		{"templates/a.yaml": `{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: a, namespace: ` +
			f.namespace + `}}`},
		{"crds/a.yaml": definition("confined.example.com", "")},
	} {
		f.chart(files)
		_, err := f.execute()
		f.wantError(err, core.CodeForbidden, "outside the run's namespace")
	}
	f.wantObjects("after the refusals", "Secret s")
	f.chart(map[string]string{"templates/a.yaml": `{{ fail ((lookup "v1" "Secret" .Release.Namespace "s").data.a | b64dec) }}`})
	if _, err := f.execute(); !core.IsCode(err, core.CodeRecipeInvalid) || strings.Contains(err.Error(), "canary") {
		t.Errorf("got %v, want the chart's failure without the secret", err)
	}
}

func definition(group, label string) string {
	return fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
  metadata: {name: widgets.%s, labels: {version: %q}}, spec: {group: %[1]s, scope: Namespaced, names: {kind: Widget, plural: widgets},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`, group, label)
}

func TestCRDsAreInstalledOnceAndNeverDeleted(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	group := f.namespace + ".example.com"
	files := map[string]string{"crds/a.yaml": definition(group, "one"), "templates/a.yaml": `
{{- if .Capabilities.APIVersions.Has "` + group + `/v1/Widget" }}{apiVersion: ` + group + `/v1, kind: Widget,
  metadata: {name: a, annotations: {helm.sh/resource-policy: keep}}}{{ end }}`}
	f.chart(files)
	f.want("the preview", f.changes(), "Create CustomResourceDefinition_widgets."+group, "Create Widget_a")
	f.deploy()
	files["crds/a.yaml"], f.policy = definition(group, "two"), confined{authority.Unconfined, f.namespace}
	f.chart(files)
	if res := f.deploy(); len(res.Outputs) != 1 {
		t.Errorf("got the outputs %v, want only the Widget", res.Outputs)
	}
	if err := f.delete(); err != nil {
		t.Fatal(err)
	}
	crd := must(f.target.Lookup(t.Context(), "apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "widgets."+group))
	if got := core.StringAt(crd, "metadata", "labels", "version"); got != "one" {
		t.Errorf("the definition has the version %q, want the first", got)
	}
}

func TestChartIsEndedAtItsLimits(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	f.options.MemoryMiB = 128
	for want, text := range map[string]string{
		"needs more than 128 MiB": `{{ range until 1000 }}{{ repeat 1000000 "a" }}{{ end }}`,
		"(--helm-memory)":         `{{ repeat 1000000000 "a" }}`,
		"metadata.generateName":   `{apiVersion: v1, kind: Pod, metadata: {generateName: a-}}`,
		"not a string: quote it":  `{apiVersion: v1, kind: Secret, metadata: {name: a, labels: {a: 1}}}`,
	} {
		f.chart(map[string]string{"templates/a.yaml": text})
		_, err := f.execute()
		f.wantError(err, core.CodeRecipeInvalid, want)
	}
	f.options.Timeout = 300 * time.Millisecond
	const endless = `{{ $l := until 10000 }}{{ range $l }}{{ range $l }}{{ range $l }}{{ end }}{{ end }}{{ end }}`
	f.chart(map[string]string{"templates/a.yaml": endless})
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeInvalid, "not rendered within 300ms")
}

func TestChartsErrorQuotesNoPartOfASecret(t *testing.T) {
	t.Parallel()
	f, words := newFixture(t, nil), strings.Repeat("a b c ", 20)
	for text, secret := range map[string]string{
		`{{ tpl .Values.password . }}`:                  "db:\n  host: {{ .Values.no.host }}\n  pw: hunter2\n",
		`{{ tpl (toYaml .Values.password) . }}`:         "db:\n  host: {{ .Values.no.host }}\n  pw: >\n    hunter2\n",
		`{{ tpl (toYaml .Values) . }}`:                  "{{ .Values.no.host }} " + words + "hunter2 " + words,
		`{{ fail (nindent 2 .Values.password) }}`:       "db:\n  pw: hunter2\n",
		`{kind: Secret, data: {{ .Values.password }} }`: "*hunter2",
	} {
		f.chart(map[string]string{"templates/a.yaml": text, "values.yaml": "password: ''"})
		f.set("password", secret)
		if _, err := f.execute(); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want an error without the password", err)
		}
	}
}
