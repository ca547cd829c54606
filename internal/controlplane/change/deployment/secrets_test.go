//go:build integration

package deployment_test

import (
	"encoding/base64"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// A template can receive a kubeConfig as an object and convert it to a string itself.
func TestKubeConfigObjectIsNeverStored(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const token = "token-in-an-object-0123456789"
	object := `{"apiVersion":"v1","kind":"Config","clusters":[{"name":"c","cluster":{"server":"` + clustertest.RejectingURL(t) + `"}}],
		"users":[{"name":"u","user":{"token":"` + token + `"}}],"contexts":[{"name":"x","context":{"cluster":"c","user":"u"}}],
		"current-context":"x"}`
	for kind, status := range map[string]int{"object": 400, "secureObject": 201} {
		template := `{` + head + `,"parameters":{"kc":{"type":"` + kind +
			`"}},"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0",
				"config":{"namespace":"x","scope":{"type":"UserOwned","kubeConfig":"[string(parameters('kc'))]"}}}},
		 "resources":{"c":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"c"}}}}}`
		a := p.send("PUT", deployments+"/"+kind+version, body(template, "kc", object))
		if a.status != status || strings.Contains(a.raw, token) {
			t.Errorf("as %s: status %d, want %d: %s", kind, a.status, status, a.raw)
		}
		if a.status == 201 {
			end := p.await(a.header.Get("Azure-AsyncOperation"))
			for _, want := range []string{"cannot be reached", "([secret])", `import \"k8s\"`} { // The address is part of a secure object.
				if !strings.Contains(end.raw, want) {
					t.Errorf("want %s in the error for an unreachable cluster, got %s", want, end.raw)
				}
			}
		}
		wantNoSecrets(t, "GET", []byte(p.send("GET", deployments+"/"+kind+version, "").raw), token)
	}
	p.stop()
	wantNoSecretsInDir(t, p.dir, token)
	wantNoSecrets(t, "the log", []byte(p.log.String()), token)
}

// The template copies a secure parameter to plain outputs, a nested deployment and a ConfigMap.
func TestCopiedSecureValuesAreRedacted(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const secret = "passed-on-Horse-Battery"
	template := `{` + head + `,` + p.k8s() + `,"parameters":{"password":{"type":"securestring"}},"resources":{
	 "c":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"passed"},"data":{"a":"[parameters('password')]"}}},
	 "n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"passed-n",
	 	"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},
	 	"parameters":{"p":{"value":"[parameters('password')]"}},
	  "template":{` + head +
		`,"parameters":{"p":{"type":"securestring"}},"resources":{},
			"outputs":{"plain":{"type":"string","value":"[parameters('p')]"},"sure":{"type":"securestring","value":"[parameters('p')]"}}}}}},
	 "outputs":{"plain":{"type":"string","value":"[concat('with ', parameters('password'))]"},
	 	"deep":{"type":"object","value":{"a":["[parameters('password')]"]}},"live":{"type":"string","value":"[reference('c').data.a]"}}}`
	send := body(template, "password", `"`+secret+`"`)
	end := p.await(p.begin("passed", send))
	output := end.raw + p.send("GET", deployments+"/passed"+version, "").raw + p.send("GET", deployments+"/passed-n"+version, "").raw +
		p.send("GET", deployments+"/passed/operations"+version, "").raw
	wantNoSecrets(t, "answers", []byte(output), secret)
	wantNoSecrets(t, "preview",
		[]byte(p.send("POST", deployments+"/passed/whatIf"+version, strings.Replace(send, secret, "other-"+secret, 1)).raw), secret)
	wantNoSecrets(t, "preview of a new deployment",
		[]byte(p.send("POST", deployments+"/passed2/whatIf"+version, strings.Replace(send, `"name":"passed"`, `"name":"passed2"`, 1)).raw),
		secret)
	stack := `{"properties":{"template":` + template + `,"parameters":{"password":{"value":"` + secret + `"}}}}`
	a := p.send("PUT", stacks+"/passed"+version, stack)
	end = p.await(a.header.Get("Azure-AsyncOperation"))
	wantNoSecrets(t, "the stack", []byte(end.raw+p.send("GET", stacks+"/passed"+version, "").raw), secret)
	p.stop()
	wantNoSecretsInDir(t, p.dir, secret)
	wantNoSecrets(t, "the log", []byte(p.log.String()), secret)
}

func TestWeakPasswordWithholdsOnlyTheOutputsThatComeFromIt(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	output := func(name, value string) string { return `"` + name + `":{"type":"string","value":"` + value + `"}` }
	template := `{` + head + `,` + p.k8s() + `,"parameters":{"password":{"type":"securestring"}},"resources":{
	 "c":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"redis"},
	 	"data":{"a":"[parameters('password')]","b":"[concat('-a ', parameters('password'))]","host":"redis.shop.svc"}}}},
	 "outputs":{` + strings.Join([]string{
		output("constant", "redis"), output("name", "[reference('c').metadata.name]"), output("host", "[reference('c').data.host]"),
		output("copy", "[parameters('password')]"), output("read", "[reference('c').data.a]"), output("part", "[reference('c').data.b]"),
		output("url", "redis://:redis@db"),
	}, ",") + `}}`
	p.await(p.begin("weak", body(template, "password", `"redis"`)))
	got := p.send("GET", deployments+"/weak"+version, "")
	for name, want := range map[string]any{
		"constant": "redis", "name": "redis", "host": "redis.shop.svc", "copy": nil, "read": nil, "part": nil, "url": nil,
	} {
		if value := at(got.body, "properties", "outputs", name, "value"); value != want {
			t.Errorf("the output %s is %v, want %v: %s", name, value, want, got.raw)
		}
	}
}

// The last-applied annotation that kubectl writes contains the Secret's values.
func TestPreviewRedactsLastAppliedAnnotation(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const secret = "noted-Horse-Battery"
	encoded := base64.StdEncoding.EncodeToString([]byte(secret))
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "noted", Annotations: map[string]string{
		"kubectl.kubernetes.io/last-applied-configuration": `{"data":{"a":"` + encoded + `"}}`}}, Data: map[string][]byte{"a": []byte(secret)}}
	if _, err := p.client.CoreV1().Secrets(p.namespace).Create(t.Context(), s, metav1.CreateOptions{FieldManager: "kubectl"}); err != nil {
		t.Fatal(err)
	}
	a := p.must(200, "POST", deployments+"/noted/whatIf"+version,
		body(`{`+head+`,`+p.k8s()+
			`,"resources":{"s":{"import":"k8s","type":"core/Secret@v1","properties":{"metadata":{"name":"noted","labels":{"a":"b"}}}}}}`))
	if at(a.body, "properties", "changes", 0, "changeType") != "Modify" {
		t.Errorf("preview = %s, want Modify", a.raw)
	}
	wantNoSecrets(t, "preview", []byte(a.raw), secret, encoded)
}

func TestSecureParametersNeverLeak(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	params := []string{"name", `"shop"`, "password", `"` + password + `"`}
	p.deploy("shop", body(p.shop(), params...), core.StateSucceeded)
	// These templates fail on values that contain the secret.
	faulty := strings.Replace(p.shop(), `"stringData":{"password":"[parameters('password')]"}`,
		`"stringData":{"password":"[parameters('password')]"},"type":"[concat(parameters('password'),'/x y/')]",
			"immutable":"[parameters('password')]"`, 1)
	var output strings.Builder
	keep := func(a response) { output.WriteString(a.raw) }
	for name, template := range map[string]string{
		"faulty": faulty, "cut": strings.Replace(p.shop(), "concat('t-',parameters('password'))",
			"first(split(parameters('password'),'zz')).no", 1),
	} {
		keep(p.await(p.begin(name, body(template, params...))))
		keep(p.must(200, "GET", deployments+"/"+name+version, ""))
		keep(p.must(200, "GET", deployments+"/"+name+"/operations"+version, ""))
		keep(p.send("POST", deployments+"/"+name+"/whatIf"+version, body(template, params...)))
		keep(p.send("POST", deployments+"/"+name+"/validate"+version, body(template, params...)))
	}
	keep(p.send("POST", deployments+"/shop/whatIf"+version, body(p.shop(), "name", `"shop"`, "password", `"another-`+password+`"`)))
	keep(p.must(200, "GET", deployments+version, ""))
	keep(p.must(200, "GET", deployments+"/shop/operations"+version, ""))
	p.stop()
	output.WriteString(p.log.String())
	wantNoSecrets(t, "responses and logs", []byte(output.String()), password)
	wantNoSecretsInDir(t, p.dir, password)
}
