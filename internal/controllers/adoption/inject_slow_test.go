//go:build integration && slow

package adoption

import (
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

func TestReferencedVariablesComeFirst(t *testing.T) {
	t.Parallel()
	s := start(t)
	recipe, d := s.recipe("db"), s.deployment()
	s.create(t, recipe)
	check := func(t *testing.T, index, sets int) {
		t.Helper()
		s.awaitReady(t, d)
		d = s.awaitRolledOut(t, d)
		if n := len(s.replicaSets(t, d)); envOf(d)[index].Name != "OWN" || n != sets {
			t.Fatalf("%d ReplicaSets, want %d and OWN at %d: %s", n, sets, index, marshal(envOf(d)))
		}
	}
	last := len(wantEnv(""))
	text := strings.Replace(manifest("web", "web", "app:1", ""), "custom", "redis://$("+hostVariable+")", 1)
	for range 2 {
		s.applyYAML(t, s.ns, text)
		check(t, last, 1)
	}
	threeWay(t, s, text, text)
	check(t, last, 1)

	t.Run("a wrong order from an older version is reported without a rollout", func(t *testing.T) {
		const env = "/spec/template/spec/containers/0/env/"
		err := s.asController(t).Patch(t.Context(), d.DeepCopy(), kube.RawPatch(types.JSONPatchType,
			marshal([]op{{Op: "move", From: env + strconv.Itoa(last), Path: env + "0"}})), kube.FieldOwner(FieldManager))
		must(t, err)
		check(t, 0, 2)
		if !meta.IsStatusConditionTrue(parseStatus(d).Conditions, radapp.ConditionVariablesNotExpanded) {
			t.Errorf("the VariablesNotExpanded condition is missing: %s", show(d))
		}
	})
	t.Run("a new value corrects it in one rollout", func(t *testing.T) {
		s.rotate(t, recipe, "second")
		s.awaitDeployment(t, d, "reordered", func(d *appsv1.Deployment) bool { return envOf(d)[0].Name != "OWN" })
		check(t, last, 3)
	})
}
