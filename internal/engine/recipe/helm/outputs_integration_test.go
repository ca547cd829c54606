//go:build integration

package helm

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func generatedSecret(name, annotations string) string {
	return fmt.Sprintf("\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: %s, annotations: {%s}}\n"+
		"stringData:\n  password: {{ randAlphaNum 24 }}\n", name, annotations)
}

func (f *fixture) password(name string) string {
	return string(must(f.kube.CoreV1().Secrets(f.namespace).Get(f.Context(), name, metav1.GetOptions{})).Data["password"])
}

func (f *fixture) putPassword(name, password string) {
	secrets := f.kube.CoreV1().Secrets(f.namespace)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, StringData: map[string]string{"password": password}}
	if _, err := secrets.Create(f.Context(), secret, metav1.CreateOptions{}); err != nil {
		must(secrets.Update(f.Context(), secret, metav1.UpdateOptions{}))
	}
}

func TestSecretThatIsRenderedOnceStaysInTheRelease(t *testing.T) {
	t.Parallel()
	const missing = `not (lookup "v1" "Secret" .Release.Namespace "login")`
	for name, c := range map[string]struct{ condition, annotations string }{
		"while it is missing":  {missing, ""},
		"for an installation":  {".Release.IsInstall", ""},
		"while no list has it": {`not (lookup "v1" "Secret" .Release.Namespace "").items`, ""},
		"as a hook":            {missing, `helm.sh/hook: "pre-install,pre-upgrade"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, map[string]string{"templates/a.yaml": settings + "{{ if and (not .Values.off) (" + c.condition + ") }}" +
				generatedSecret("login", c.annotations) + "{{ end }}{{ if .Values.note }}" + generatedSecret("other", "") + "{{ end }}"})
			f.registration["outputs"] = map[string]any{"password": "Secret/l*:data.password"}
			first := f.deploy().Secrets
			f.want("the preview of the same run", f.changes())
			f.set("note", "changed")
			got := f.deploy().Secrets
			if !maps.Equal(got, first) || got["password"] != f.password("login") || got["password"] == f.password("other") {
				t.Errorf("got %v, want %v, and another password in the new Secret", got, first)
			}
			f.registration["outputs"] = nil
			if f.set("off", true); c.annotations == "" {
				f.want("the preview without the Secret", f.changes(), "Delete Secret_login")
			}
			if err := f.delete(); err != nil {
				t.Fatal(err)
			}
			f.wantObjects("after the deletion")
		})
	}
}

func TestPasswordsOfTheThirdReleaseStayInTheirSecrets(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{
		"templates/a.yaml": "{{ if .Values.metrics }}" + generatedSecret("metrics", "") + "{{ end }}" + generatedSecret("admin", ""),
	})
	f.deploy()
	admin := f.password("admin")
	s := must(loadState(t.Context(), f.state, extension.Scope{Cluster: core.LocalCluster, Namespace: f.namespace}))
	for key, g := range s.Generated {
		g.Kind, g.Site, g.Places, s.Placed = "", "", nil, false
		s.Generated[key] = g
	}
	if err := s.save(t.Context()); err != nil || len(s.Generated) != 1 {
		t.Fatalf("got %v and the state %s, want one value", err, must(json.Marshal(s)))
	}
	var metrics []string
	for _, enabled := range []bool{true, false, true} {
		f.set("metrics", enabled)
		if f.deploy(); enabled {
			metrics = append(metrics, f.password("metrics"))
		}
		if f.password("admin") != admin {
			t.Fatalf("the administrator has a new password with metrics=%t", enabled)
		}
	}
	if metrics[0] == admin || metrics[1] != metrics[0] {
		t.Errorf("got %q for the metrics, want twice a password other than %s", metrics, admin)
	}
}

func TestPreviewNamesThePasswordThatAHookChanges(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/a.yaml": `{apiVersion: v1, kind: Secret,
  stringData: {user: a, password: "{{ .Values.p }}"}, metadata: {name: a, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}`})
	f.deploy()
	f.set("p", "another-password")
	f.want("the preview", f.changes(), "Update hook_Secret_a data.password")
}

func TestOutputWaitsForTheSecretOfAnOperator(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	group := f.namespace + ".example.com"
	f.chart(map[string]string{
		"crds/a.yaml": definition(group, "one"), "templates/a.yaml": `{apiVersion: ` + group + `/v1, kind: Widget, metadata: {name: r-cluster}}`,
	})
	f.putPassword("neighbour-app", "not-for-this-release")
	f.registration["outputs"] = map[string]any{"password": "Secret/*-app:data.password"}
	f.setOption("timeout", "100ms")
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeOutputs, "Secret r-cluster-app does not exist", "helmRelease.timeout")
	f.setOption("timeout", "")
	f.log = nil
	done := make(chan map[string]any)
	go func() {
		res, _ := f.attempt()
		done <- res.Secrets
	}()
	wait.Until(t, "the wait for the Secret", func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return slices.ContainsFunc(f.log, func(line string) bool { return strings.HasPrefix(line, "waiting for the output") })
	})
	f.putPassword("r-cluster-app", "from-the-operator")
	if got := <-done; got["password"] != "from-the-operator" {
		t.Errorf("got %v, want the operator's password", got)
	}
	f.putPassword("r-cluster-app", "after-the-rotation")
	if res := f.deploy(); res.Secrets["password"] != "after-the-rotation" || len(res.Sources) != 1 || len(res.Outputs) != 1 {
		t.Errorf("got %v from %v with the outputs %v, want the new password from a Secret that is no output",
			res.Secrets, res.Sources, res.Outputs)
	}
}

func TestReferencesSelectByName(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/a.yaml": `
{apiVersion: v1, kind: Service, metadata: {name: r-app}, spec: {ports: [{name: metrics, port: 1}, {name: db, port: 2}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: r}
spec:
  paused: true
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}}
    spec:
      imagePullSecrets: [{name: registry}]
      containers: [{name: c, image: any, envFrom: [{secretRef: {name: theirs}}],
        env: [{name: A, value: a}, {name: db.user, value: ann}]}]`})
	f.putPassword("theirs", "of-the-user")
	f.putPassword("registry", "of-the-registry")
	f.set("auth", map[string]any{"existingSecret": "theirs", "unset": ""})
	f.properties, f.policy = map[string]any{"login": "theirs"}, confined{authority.Unconfined, f.namespace}
	f.setOption("timeout", "1s")
	cases := map[string]string{
		"Service/{{release.fullname}}:spec.ports.db.port":                                    "2",
		"Deployment/{{release.name}}:spec.template.spec.containers.c.env.db.user.value":      "ann",
		"{{release.name}}/{{Service/{{values.auth.unset}}|{{values.no}}|r-*:metadata.name}}": "r/r-app",
		"Secret/theirs:data.password":                                                        "of-the-user",
		"Secret:data.password":                                                               "of-the-user",
		"Secret/{{values.auth.existingSecret}}|r-app:data.password":                          "of-the-user",
		"Secret/{{context.resource.properties.login}}:data.password":                         "of-the-user",
		"Secret/{{values.auth.unset}}:data.password":                                         "has no value",
		"Secret/{{nothing}}:data.password":                                                   "is none of release.name",
		"Secret/reg*:data.password":                                                          "renders no Secret",
		"Service:spec.ports.absent.port":                                                     "has no field",
		"Namespace/default:metadata.uid":                                                     "outside the run's namespace",
	}
	for text, want := range cases {
		f.registration["outputs"] = map[string]any{"secrets": map[string]any{"a": text}}
		if res, err := f.execute(); fmt.Sprint(res.Secrets["a"]) != want && (len(want) < 4 || !strings.Contains(fmt.Sprint(err), want)) {
			t.Errorf("%s: got %v, %v, want %s", text, res.Secrets, err, want)
		}
	}
}

func TestOutputsReadValuesAtAnyDepthAndSealTheSecretOnes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"templates/a.yaml": generatedSecret("login", "")})
	f.registration["outputs"] = map[string]any{
		"port":   "{{values.auth.port}}",
		"text":   `{{"{{"}}values.auth.port}} {{ values.auth.note }}`,
		"nested": map[string]any{"zone": "Europe/Berlin", "all": []any{"{{values.auth.port}}", "Secret:metadata.name"}},
		"url":    "db://{{values.auth.password}}@{{Secret:metadata.name}}",
		"whole":  "{{values.auth}}",
		"login":  map[string]any{"key": "{{Secret:data.password}}"},
	}
	_, err := f.execute()
	f.wantError(err, core.CodeRecipeOutputs, "{{values.auth.port}} has no value")
	f.wantObjects("after the refusal")

	f.set("auth", map[string]any{"port": 5432, "password": "hunter2-long", "note": `{{"{{"}}context.resource.name}}`})
	ctx, engine, request := f.request()
	preview := must(engine.Preview(ctx, request))
	f.want("the names of results that only the run knows", slices.Sorted(maps.Keys(preview.Names.Always)),
		"login", "nested", "port", "text", "url", "whole")

	got := f.deploy()
	f.want("the values", []string{string(must(json.Marshal(got.Values)))},
		`{"nested":{"all":[5432,"login"],"zone":"Europe/Berlin"},"port":5432,"text":"{{values.auth.port}} {{context.resource.name}}"}`)
	if got.Secrets["url"] != "db://hunter2-long@login" || core.StringAt(got.Secrets, "login", "key") != f.password("login") {
		t.Errorf("got the secrets %v, want both passwords", got.Secrets)
	}
}
