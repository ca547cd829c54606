package adoption

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestRecipeIsNotReadyUntilItsReplacementExists(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	s := start(t)
	s.environment(t, "other", "*")
	for field, value := range map[string]string{
		"type": "Applications.Messaging/rabbitMQQueues", "environment": "other", "application": "other", "recipe": "other",
	} {
		r, d := s.recipe(field), s.deployment(connect("redis", field))
		d.Name = field
		s.create(t, r, d)
		before := observe(s.awaitReady(t, d)).dataHash
		unblock := s.recipes.block(field)
		s.recipes.rotate("new-" + field)
		s.merge(t, r, `{"spec":{"`+field+`":"`+value+`"}}`)
		during := await(t, s.user, &radapp.RecipeList{}, kube.ObjectKeyFromObject(r), "the edit", func(now *radapp.Recipe) bool {
			return now.Status.ObservedGeneration == r.Generation
		})
		if meta.IsStatusConditionTrue(during.Status.Conditions, radapp.ConditionReady) || s.server.Recipes.Deletes(r.Status.Resource) > 0 {
			t.Errorf("%s: the Recipe is Ready, or its resource deleted, before the replacement exists: %s", field, marshal(during.Status))
		}
		unblock()
		s.awaitDeployment(t, d, "the data of the new "+field, func(d *appsv1.Deployment) bool {
			return observe(d).reportedReady() && observe(d).dataHash != before
		})
	}
}

func TestEveryKindConnectsToAnExistingDatabase(t *testing.T) {
	t.Parallel()
	s := start(t)
	r := s.recipe("db")
	r.Spec.Values = &runtime.RawExtension{Raw: []byte(`{"host":"db.example.com","port":6379,"tls":true}`)}
	r.Spec.ValuesFrom = &radapp.ValuesSource{SecretName: "legacy"}
	s.create(t, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "legacy"},
		StringData: map[string]string{"password": "first", "url": wantEnv("first")["CONNECTION_REDIS_URL"]}}, r)
	s.recipes.rotate("provisioned") // A run of the recipe would show in the password.
	for _, k := range kinds {
		s.wantConnected(t, s.applyWorkload(t, k, "", plainPod, radapp.ReasonReady))
	}
}
