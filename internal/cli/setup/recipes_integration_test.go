//go:build integration

package setup

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/recipes"
)

// The package has a cluster of its own, and no other test in it needs the default class.
func TestRecipesClaimVolumesOnlyWithADefaultStorageClass(t *testing.T) {
	cfg := clustertest.Start(t).Config
	classes := kubernetes.NewForConfigOrDie(cfg).StorageV1().StorageClasses()
	for _, isDefault := range []string{"false", "true"} {
		patch := `{"metadata":{"annotations":{"storageclass.kubernetes.io/is-default-class":"` + isDefault + `"}}}`
		if _, err := classes.Patch(t.Context(), "devcluster", types.MergePatchType, []byte(patch), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		local := []Registration{registration(recipes.Recipe{Storage: true}, Template{}), registration(recipes.Recipe{}, Template{})}
		err := FitStorage(t.Context(), cfg, local)
		if err != nil || (Created{Recipes: local}).WithoutVolumes() != (isDefault == "false") || local[1].Parameters != nil {
			t.Errorf("with is-default-class %s: got %v, %v", isDefault, local, err)
		}
	}
}
