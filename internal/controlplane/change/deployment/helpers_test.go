//go:build integration

package deployment_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/engine/recipe"
)

// wantNoSecrets fails the test if data contains a secret, plain or base64-encoded.
func wantNoSecrets(t *testing.T, where string, data []byte, secrets ...string) {
	t.Helper()
	for _, s := range secrets {
		for form, needle := range map[string]string{"plain": s, "in base64": base64.StdEncoding.EncodeToString([]byte(s))} {
			if i := bytes.Index(data, []byte(needle)); i >= 0 {
				t.Errorf("%s contains a secret (%s): …%q…", where, form, data[max(0, i-80):min(len(data), i+len(needle)+20)])
			}
		}
	}
}

// wantNoSecretsInDir checks every file under dir for secrets.
func wantNoSecretsInDir(t *testing.T, dir string, secrets ...string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		files++
		wantNoSecrets(t, filepath.Base(path), raw, secrets...)
		return nil
	})
	if err != nil || files == 0 {
		t.Fatalf("scanned %d files with error %v, want at least one and no error", files, err)
	}
}

// blockingRecipe returns a recipe that runs until release is closed or it is canceled.
func blockingRecipe(began chan<- struct{}, release <-chan struct{}) func(ctx context.Context, r recipe.Request) (recipe.Result, error) {
	return func(ctx context.Context, r recipe.Request) (recipe.Result, error) {
		select {
		case began <- struct{}{}:
		default:
		}
		select {
		case <-release:
			return recipe.Result{Values: map[string]any{"host": "h"}}, nil
		case <-ctx.Done():
			return recipe.Result{}, context.Cause(ctx)
		}
	}
}

func hasConfigMap(list []corev1.ConfigMap, name string) bool {
	for _, m := range list {
		if m.Name == name {
			return true
		}
	}
	return false
}

func configMapOf(namespace, name string, data map[string]string) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Data: data}
}
