//go:build integration && slow

package adoption

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

func TestRecipeIsNotReadyUntilItsReplacementExists(t *testing.T) {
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
