//go:build integration

package recipe

import (
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

func serverDown(o *Options) {
	closed := httptest.NewServer(nil)
	closed.Close()
	o.Server = client.New(closed.URL, client.Options{})
}

func serverAnswers(code core.Code) func(*Options) {
	return func(o *Options) { o.Server = failingPuts{o.Server, code} }
}

// reconcileAnew reconciles the Recipe db once, as after a restart.
func (fx *fixture) reconcileAnew(server func(*Options)) {
	fx.t.Helper()
	if _, err := fx.reconcile(fx.newReconciler(server), "db"); err != nil {
		fx.t.Fatal(err)
	}
}

func (fx *fixture) setLogin(host, password string) {
	fx.t.Helper()
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: fx.ns, Name: "login"}}
	manifest := "apiVersion: v1\nkind: Secret\nmetadata: {name: login}\nstringData: {server: " + host + ", password: " + password + "}"
	if err := fx.admin.Patch(fx.t.Context(), s, kube.RawPatch(types.ApplyPatchType, []byte(manifest)), kube.FieldOwner("team")); err != nil {
		fx.t.Fatal(err)
	}
}

func TestOnlyAPasswordIsDeliveredWithoutTheServer(t *testing.T) {
	fx := setupCluster(t)
	stop := fx.start()
	fx.setLogin("one", "first")
	fx.release(manifestWith("", `values: {port: 6379}, valuesFrom: {secretName: login},
  secretKeys: {url: "{{password|url}}@{{server}}:{{port}}"}`))
	stop()

	for _, c := range []struct {
		host, password string
		server         func(*Options)
		reason, url    string
	}{
		{"one", "a/b", serverDown, radapp.ReasonReady, "a%2Fb@one:6379"},
		{"two", "third", serverDown, radapp.ReasonServerUnavailable, "a%2Fb@one:6379"},
		{"one", "third", serverDown, radapp.ReasonReady, "third@one:6379"},
		{"two", "fourth", serverDown, radapp.ReasonServerUnavailable, "third@one:6379"},
		{"two", "fourth", serverAnswers(core.CodeApprovalRequired), radapp.ReasonWaitingForApproval, "third@one:6379"},
		{"two", "fourth", serverDown, radapp.ReasonWaitingForApproval, "third@one:6379"},
	} {
		fx.setLogin(c.host, c.password)
		fx.reconcileAnew(c.server)
		r, url := fx.get("db"), string(fx.secret("db").Data["url"])
		if condition(r, radapp.ConditionReady).Reason != c.reason || url != c.url || condition(r, radapp.ConditionPasswordUnconfirmed) == nil {
			t.Fatalf("with %s at %s, got %s and %+v, want %s and %s", c.password, c.host, url, r.Status.Conditions, c.url, c.reason)
		}
		if pending := condition(r, radapp.ConditionValuesPending); (pending != nil) != (c.host != "one") {
			t.Fatalf("with the host %s, got %+v, want pending values only for a new host", c.host, pending)
		}
	}

	fx.start()
	r := fx.awaitReady("db")
	if condition(r, radapp.ConditionPasswordUnconfirmed) != nil || condition(r, radapp.ConditionValuesPending) != nil {
		t.Errorf("got %+v with the server, want confirmed values", r.Status.Conditions)
	}
	fx.release(manifestWith("", "values: {port: 6379}"))
	if fx.secret("db.checkpoint.radapp.io") != nil {
		t.Error("the checkpoint has outlived spec.valuesFrom")
	}
}

func TestAPasswordForARecipeWaitsForTheServer(t *testing.T) {
	fx := setupCluster(t)
	stop := fx.start()
	fx.setLogin("one", "first")
	fx.release(manifestWith("", "parametersFrom: [{secretName: login, keys: {adminPassword: password}}]"))
	stop()

	fx.setLogin("one", "second")
	fx.reconcileAnew(serverDown)
	r := fx.get("db")
	if c := condition(r, radapp.ConditionReconciling); c == nil || c.Reason != "Progressing" || !strings.Contains(c.Message, "Secret login") {
		t.Errorf("got %+v, want a wait that names the Secret and is no failure", r.Status.Conditions)
	}
}

func TestAnUnchangedHookIsReadyWithoutTheServer(t *testing.T) {
	for name, hook := range map[string]string{"Helm": "helm.sh/hook: pre-upgrade", "Argo CD": "argocd.argoproj.io/hook: PreSync"} {
		t.Run(name, func(t *testing.T) {
			fx := setupCluster(t)
			stop := fx.start()
			first := fx.release(manifestWith(hook, ""))
			stop()

			replace := func(spec string, server func(*Options), ready bool) {
				t.Helper()
				fx.delete("db")
				fx.reconcileAnew(serverDown)
				fx.awaitGone("db")
				if err := fx.patch("helm", types.ApplyPatchType, manifestWith(hook, spec)); err != nil {
					t.Fatal(err)
				}
				fx.reconcileAnew(server)
				if r := fx.get("db"); isReady(r) != ready {
					t.Fatalf("with %q, got %+v, want Ready to be %t", spec, r.Status.Conditions, ready)
				}
			}
			const larger = "parameters: {size: L}"
			replace("", serverDown, true)
			replace(larger, serverDown, false)
			replace("", serverDown, true)
			if !hasFinalizer(first) { // The server may have accepted this change.
				replace(larger, serverAnswers(core.CodeUnavailable), false)
				replace("", serverDown, false)
			}

			fx.start()
			r := fx.await("db", "paired", func(r *radapp.Recipe) bool { return isReady(r) && r.Status.Resource == first.Status.Resource })
			if fx.resource(r).Owner.UID != string(r.UID) || fx.plane.Recipes.Deletes(r.Status.Resource) > 0 {
				t.Error("the last hook has not taken the resource over")
			}
		})
	}
}
