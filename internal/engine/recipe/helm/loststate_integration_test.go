//go:build integration

package helm

import (
	"reflect"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestRunWithoutStateOverwritesNoGeneratedValue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ annotations, more, refused string }{
		"a password and its URL": {more: `url: "db://app:{{ $p }}@db", other: "{{ randAlphaNum 24 }}"`},
		"a hook":                 {annotations: "helm.sh/hook: pre-install"},
		"a hash of the password": {more: `auth: "{{ htpasswd "app" $p }}"`},
		"only inside a text":     {more: `url: "db://app:{{ randAlphaNum 24 }}@db"`, refused: "url"},
		"a certificate":          {more: `ca: {{ (genCA "ca" 30).Key | quote }}`, refused: "ca"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, map[string]string{"templates/a.yaml": settings + "\n---\n" + `{{ $p := randAlphaNum 24 }}
{apiVersion: v1, kind: Secret, metadata: {name: login, annotations: {` + c.annotations + `}},
  stringData: {password: "{{ $p }}", ` + c.more + ` }}`})
			secrets := f.kube.CoreV1().Secrets(f.namespace)
			f.deploy()
			before := must(secrets.Get(t.Context(), "login", metav1.GetOptions{}))
			f.state, f.inventory = recipe.NewMemoryState(), map[string]core.Output{}

			if c.refused != "" {
				_, err := f.execute()
				f.wantError(err, core.CodeRecipeDeployment, `"`+c.refused+`"`, "remove the key")
				delete(before.Data, c.refused)
				must(secrets.Update(t.Context(), before, metav1.UpdateOptions{})) // This conflicts if the run has written the Secret.
			}

			for _, note := range []string{"first", "second"} {
				f.set("note", note)
				f.deploy()
				after := must(secrets.Get(t.Context(), "login", metav1.GetOptions{}))
				delete(after.Data, c.refused)
				delete(after.Data, "auth") // A hash may have a new salt.
				delete(before.Data, "auth")
				if !reflect.DeepEqual(after.Data, before.Data) {
					t.Fatalf("the %s run left %q, want %q", note, after.Data, before.Data)
				}
			}
		})
	}
}
