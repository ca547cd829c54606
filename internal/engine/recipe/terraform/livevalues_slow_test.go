//go:build integration && slow

package terraform

import (
	"context"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
)

const loginModule = `
variable "namespace" {}
variable "rotation" { default = 1 }
resource "random_password" "main" {
  length  = 20
  keepers = { rotation = var.rotation }
}
resource "random_id" "key" { byte_length = 16 }
resource "kubernetes_secret_v1" "login" {
  metadata {
    name      = "login"
    namespace = var.namespace
  }
  data = {
    password = random_password.main.result, url = "db://app:${urlencode(random_password.main.result)}@db"
    hash     = random_password.main.bcrypt_hash, key = random_id.key.hex
  }
}
output "result" {
  sensitive = true
  value     = { secrets = { password = random_password.main.result } }
}`

// mapState is a [recipe.StateStore] that can be copied.
type mapState map[string][]byte

func (m mapState) Read(_ context.Context, name string) ([]byte, error) { return m[name], nil }

func (m mapState) Write(_ context.Context, values map[string][]byte) error {
	maps.Copy(m, values)
	return nil
}

func TestModuleKeepsThePasswordsThatItsStateLacks(t *testing.T) {
	f, state := newFixture(t, loginModule), mapState{}
	secrets := f.withCluster().CoreV1().Secrets(f.run.Scope.Namespace)
	f.run.State, f.run.Request.HashKey = state, []byte("key")
	login := func() *corev1.Secret {
		secret, err := secrets.Get(f.ctx, "login", metav1.GetOptions{})
		check(t, err)
		return secret
	}
	first := f.apply().Secrets["password"]
	olderState, olderInventory := maps.Clone(state), maps.Clone(f.inventory)

	// The Secret is restored with a new UID, and its password is then rotated on purpose.
	restored := login()
	restored.UID, restored.ResourceVersion = "", ""
	check(t, secrets.Delete(f.ctx, "login", metav1.DeleteOptions{}))
	_, err := secrets.Create(f.ctx, restored, metav1.CreateOptions{})
	check(t, err)
	f.run.Parameters["rotation"] = 2
	password, want := f.apply().Secrets["password"], login()
	entry := f.inventory[core.KubernetesID(core.LocalCluster, want.Namespace, "", "Secret", "login").Key()]
	if password == first || !strings.Contains(string(entry.Handle), string(want.UID)) {
		t.Fatalf("want a new password and the new UID in %s", entry.Handle)
	}

	f.run.State, f.inventory = olderState, olderInventory
	wantJSON(t, f.apply().Secrets["password"], password)
	wantJSON(t, login().Data, want.Data)

	f.run.State, f.inventory = recipe.NewMemoryState(), map[string]core.Output{}
	want = login()
	for range 2 {
		_, err = f.execute()
		wantError(t, err, core.CodeRecipeDeployment, "secret login radapp.io/replace=key`")
	}
	want.Annotations[kubernetes.ReplaceKey] = "key"
	_, err = secrets.Update(f.ctx, want, metav1.UpdateOptions{}) // This conflicts if a run has written the Secret.
	check(t, err)
	wantJSON(t, f.apply().Secrets["password"], password)
	want.Data["key"] = login().Data["key"]
	wantJSON(t, login().Data, want.Data)
	if strings.Contains(f.log, password.(string)) {
		t.Errorf("the log has the password:\n%s", f.log)
	}
}
