//go:build integration

package recipe

import (
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// handMade is the data of the Secret login. The Recipe of [fixture.adoptLogin] writes another host, the same port and a new key.
var handMade = map[string]string{"host": "the-only-copy", "port": "1", "empty": "", "theirs": "untouched"}

func setupLogin(t *testing.T) *fixture {
	fx := setupCluster(t)
	login := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: fx.ns, Name: "login"}, StringData: maps.Clone(handMade)}
	if err := fx.admin.Create(t.Context(), login); err != nil {
		t.Fatal(err)
	}
	return fx
}

func (fx *fixture) adoptLogin() {
	keys := &runtime.RawExtension{Raw: []byte(`{"host":"{{host}}","port":"1","empty":"x","new":"x"}`)}
	fx.createRecipe("db", radapp.RecipeSpec{SecretName: "login", SecretKeys: keys})
	fx.awaitReady("db")
}

func (fx *fixture) editLogin(change func(*corev1.Secret)) {
	login := fx.secret("login")
	change(login)
	if err := fx.admin.Update(fx.t.Context(), login); err != nil {
		fx.t.Fatal(err)
	}
}

// wantLogin checks that the Secret is as it was made, apart from some keys.
func (fx *fixture) wantLogin(changes map[string]string) {
	fx.t.Helper()
	got, want := map[string]string{}, maps.Clone(handMade)
	maps.Copy(want, changes)
	for key, value := range fx.secret("login").Data {
		got[key] = string(value)
	}
	if !maps.Equal(got, want) {
		fx.t.Fatalf("the Secret has %q, want %q", got, want)
	}
}

func TestOverwrittenKeysAreSavedOnceAndReturnWithoutTheRecipe(t *testing.T) {
	fx := setupLogin(t)
	fx.start()

	for adoptions := 1; adoptions <= 2; adoptions++ {
		fx.adoptLogin()
		fx.editLogin(func(s *corev1.Secret) { s.Data["host"] = []byte("edited") })
		wait.Until(t, "the repair", func() bool { return string(fx.secret("login").Data["host"]) != "edited" })

		fx.delete("db")
		fx.awaitGone("db")
		fx.wantLogin(nil)

		var left corev1.SecretList
		if err := fx.admin.List(t.Context(), &left, kube.InNamespace(fx.ns)); err != nil || len(left.Items) != 1+adoptions {
			t.Fatalf("got %d Secrets and %v, want the hand-made one and %d copies", len(left.Items), err, adoptions)
		}
	}

	if left := fx.secret("login").Annotations; len(left) > 0 {
		t.Errorf("the Secret keeps the annotations %v", left)
	}
	for _, e := range fx.events("db", "SecretKeysRestored") {
		lacksAge := e.Reason == "SecretKeysRestored" && !strings.Contains(e.Note, " ago")
		if lacksAge || strings.Contains(e.Note, handMade["host"]) {
			t.Errorf("got the event %q, want the age and no value", e.Note)
		}
	}
}

func TestAKeyReturnsWhenTheRecipeStopsWritingIt(t *testing.T) {
	fx := setupLogin(t)
	fx.start()
	fx.adoptLogin()

	fx.edit("db", func(r *radapp.Recipe) { r.Spec.SecretKeys.Raw = []byte(`{"theirs":"taken"}`) })
	fx.awaitReady("db")
	fx.wantLogin(map[string]string{"theirs": "taken"})

	fx.edit("db", func(r *radapp.Recipe) { r.Spec.SecretName, r.Spec.SecretKeys = "", nil })
	fx.awaitReady("db")
	fx.wantLogin(nil)
}

func TestRestoringOverwritesNoNewerValueAndReadsNoOtherSecret(t *testing.T) {
	fx := setupLogin(t)
	stop := fx.start()
	fx.adoptLogin()
	stop()

	other := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: fx.ns, Name: "other"}, StringData: map[string]string{"new": "private"}}
	if err := fx.admin.Create(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	fx.editLogin(func(s *corev1.Secret) {
		s.Data["host"] = []byte("newer")
		s.Annotations["radapp.io/saved-keys"] += ",new=other"
	})

	fx.delete("db")
	fx.start()
	fx.awaitGone("db")
	fx.wantLogin(map[string]string{"host": "newer"})
}
