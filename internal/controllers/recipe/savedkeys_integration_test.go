//go:build integration

package recipe

import (
	"os/exec"
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestOverwrittenKeysAreSavedOnceAndTheEventRestoresThem(t *testing.T) {
	fx := setupCluster(t)
	original := map[string][]byte{"host": []byte("the-only-copy"), "theirs": []byte("untouched")}
	handMade := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: fx.ns, Name: "login"}, Data: original}
	if err := fx.admin.Create(t.Context(), handMade.DeepCopy()); err != nil {
		t.Fatal(err)
	}
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{SecretName: "login"})
	fx.awaitReady("db")

	edited := fx.secret("login")
	edited.Data["host"] = []byte("edited")
	if err := fx.admin.Update(t.Context(), edited); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the repair", func() bool { return string(fx.secret("login").Data["host"]) != "edited" })
	fx.delete("db")
	fx.awaitGone("db")

	var left corev1.SecretList
	if err := fx.admin.List(t.Context(), &left, kube.InNamespace(fx.ns)); err != nil || len(left.Items) != 2 {
		t.Fatalf("got %d Secrets and %v, want the hand-made one and one copy", len(left.Items), err)
	}
	var step string
	for _, e := range fx.events("db", reasonKeysSaved) {
		if e.Reason == reasonKeysSaved {
			_, step, _ = strings.Cut(e.Note, "run: ")
		}
	}
	restore := exec.CommandContext(t.Context(), "sh", "-c", `kubectl() { "$0" kubectl "$@"; }; `+step, proctest.Program(t, "devcluster"))
	restore.Env = append(restore.Environ(), "KUBECONFIG="+clustertest.Start(t).Kubeconfig, "HOME="+t.TempDir())
	if out, err := restore.CombinedOutput(); err != nil {
		t.Fatalf("%s failed: %v\n%s", step, err, out)
	}
	if got := fx.secret("login").Data; !reflect.DeepEqual(got, original) {
		t.Errorf("the Secret has %q after %q, want %q", got, step, original)
	}
}
