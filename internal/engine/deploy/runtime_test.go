package deploy

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/extension"
)

// withOutput returns a template with one output and the imports k and radius.
func withOutput(resources, expression string) string {
	text := templateJSON(`"resources":{` + resources + `},"outputs":{"o":{"type":"string","value":"[string(` + expression + `)]"}}`)
	return strings.Replace(text, `"imports":{`, `"imports":{"radius":{"provider":"Radius","version":"latest"},`, 1)
}

// newRadiusFixture returns a fixture that also resolves the Radius import.
func newRadiusFixture(t *testing.T) *fixture {
	s := newFixture(t)
	s.e.useResolver(extension.WithControlPlane(s.backend, extension.ControlPlane{API: fakeControlPlane{s.backend}, Group: s.base.Scope}))
	return s
}

func TestListFunctionsWaitForResourceAndReturnSecrets(t *testing.T) {
	for _, call := range []string{"invokeResourceMethod('db','listSecrets',createArray())", "list('db','1')"} {
		s := newRadiusFixture(t)
		res := s.mustDeploy(withOutput(cm("c", `{"v":"[`+call+`.key]"}`, "")+
			`,"db":{"import":"radius","type":"Test.X/things@1","properties":{"name":"db"}}`, "toUpper("+call+".key)"))
		if o := res.Outputs[0]; o.Value != "SECRET OF DB" || !o.Secure {
			t.Errorf("%s: got output %+v, want the secret marked as secure", call, o)
		}
		if c := res.Resources[0]; c.Symbol != "c" || len(c.DependsOn) != 1 {
			t.Errorf("%s: the reader does not depend on the resource: %+v", call, c)
		}
	}
}

func TestTargetIsTheResourceBeforeItIsWritten(t *testing.T) {
	const data = `"data":{"n":"[if(not(empty(target('full'))), concat(target().data.n,'+'), 'new')]"}`
	for name, resources := range map[string]string{
		"control plane": `"r":{"type":"Test.X/sync","apiVersion":"1","name":"r","properties":{` + data + `}}`,
		"Radius import": `"r":{"import":"radius","type":"Test.X/sync@1","properties":{"name":"r","properties":{` + data + `}}}`,
		"Kubernetes":    `"r":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"r"},` + data + `}}`,
		"named late": cm("a", `{"n":"r"}`, "") +
			`,"r":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[reference('a').data.n]"},` + data + `}}`,
	} {
		t.Run(name, func(t *testing.T) {
			s, text := newRadiusFixture(t), withOutput(resources, "reference('r').data.n")
			for _, want := range []string{"new", "new+"} {
				s.base.Run = want
				if _, err := s.e.Preview(t.Context(), s.request(text)); err != nil {
					t.Errorf("preview: %v", err)
				}
				if got := s.mustDeploy(text).Outputs[0].Value; got != want {
					t.Errorf("got %v, want %s", got, want)
				}
			}
		})
	}
}

func TestTargetCannotRenameItsResource(t *testing.T) {
	s := newFixture(t)
	text := templateJSON(`"resources":{"r":{"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"[if(empty(target()),'a','b')]"}}}}`)
	s.mustDeploy(text)
	s.base.Run = "run-2"
	s.wantError(text, "may not depend on target()")
}

func TestNullIfNotFoundReadsAMissingResourceAsNull(t *testing.T) {
	const optional = `"existing":true,"@options":{"nullIfNotFound":[],"retryOn":[["NotFound"],2]}`
	resources := func(more string) string {
		return cm("c", `{}`, more) + `,"r":{` + more + `,"type":"Test.X/sync","apiVersion":"1","name":"r"}`
	}
	for _, read := range []string{
		"reference('c')", "reference('c','v1','full')", "reference('r')", "reference('r','1','full')", "listSecrets('r','1')",
	} {
		s, text := newFixture(t), withOutput(resources(optional), "equals(null(),"+read+")")
		if got := s.mustDeploy(text).Outputs[0].Value; got != "True" || len(s.delays) != 2 {
			t.Errorf("%s of a missing resource: got null=%v after %d retries, want True after 2", read, got, len(s.delays))
		}
		s.mustDeploy(withOutput(resources(`"existing":false`), "1"))
		if got := s.mustDeploy(text).Outputs[0].Value; got != "False" {
			t.Errorf("%s of a resource that exists is null", read)
		}
	}
}
