//go:build integration

package adoption

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

func TestOwnPasswordRollsOutOnceWithoutTheServer(t *testing.T) {
	t.Parallel()
	s := start(t)
	login := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "login"}, StringData: map[string]string{"password": "first"}}
	db, d := s.recipe("db"), s.deployment(connect("redis", "db"))
	db.Spec.Values = &runtime.RawExtension{Raw: []byte(`{"host":"db1","port":6379}`)}
	db.Spec.ValuesFrom = &radapp.ValuesSource{SecretName: login.Name}
	s.create(t, login, db, d)
	s.awaitRolledOut(t, s.awaitReady(t, d))

	s.stop()
	s.server.Stop()
	s.startControllers(t)
	for _, password := range []string{"second", "third"} {
		s.merge(t, login, `{"stringData":{"password":"`+password+`"}}`)
		d = s.awaitRolledOut(t, s.awaitVariable(t, d, "CONNECTION_REDIS_PASSWORD", password))
	}

	s.server.Start()
	await(t, s.user, &radapp.RecipeList{}, kube.ObjectKeyFromObject(db), "a confirmed password", func(r *radapp.Recipe) bool {
		return recipeReady(r) && unconfirmedPassword(r) == ""
	})
	confirmed := s.awaitDeployment(t, d, "only Ready", func(d *appsv1.Deployment) bool { return len(parseStatus(d).Conditions) == 1 })
	const revision = "deployment.kubernetes.io/revision"
	if observe(confirmed).observedHash != observe(d).observedHash || confirmed.Annotations[revision] != d.Annotations[revision] {
		t.Errorf("the server's return has caused a rollout: %s", show(confirmed))
	}
}
