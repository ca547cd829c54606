//go:build integration

package setup

import (
	"testing"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/recipes"
)

func TestRecipesClaimVolumesOnlyWithADefaultStorageClass(t *testing.T) {
	cfg := clustertest.Start(t).Config
	classes := kubernetes.NewForConfigOrDie(cfg).StorageV1().StorageClasses()
	for _, isDefault := range []string{"false", "true"} {
		class, err := classes.Create(t.Context(), &storagev1.StorageClass{Provisioner: "example.test/disks", ObjectMeta: metav1.ObjectMeta{
			Name: "disks", Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": isDefault},
		}}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		local := []Registration{registration(recipes.Recipe{Storage: true}, Template{}), registration(recipes.Recipe{}, Template{})}
		err = FitStorage(t.Context(), cfg, local)
		if err != nil || (Created{Recipes: local}).WithoutVolumes() != (isDefault == "false") || local[1].Parameters != nil {
			t.Errorf("with is-default-class %s: got %v, %v", isDefault, local, err)
		}
		if err := classes.Delete(t.Context(), class.Name, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}
