package setup

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/recipes"
)

func TestWriteRecipesKeepsThePathsOfLegacyTemplates(t *testing.T) {
	dir := t.TempDir()
	local, err := WriteRecipes(dir)
	if err != nil {
		t.Fatal(err)
	}
	for path, embedded := range map[string]string{
		filepath.Join(dir, "redis.json"):             "legacy/redis.json",
		filepath.Join(dir, "redis", "main.tf"):       "redis/main.tf",
		strings.TrimPrefix(local[0].Path, "file://"): "redis/template.json",
	} {
		got, err := os.ReadFile(path)
		if want, _ := fs.ReadFile(recipes.Files(), embedded); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s does not have the content of %s: %v", path, embedded, err)
		}
	}
}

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
