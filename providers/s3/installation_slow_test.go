//go:build integration && slow

package s3

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/testenv/ankkatest"
)

func TestManifestsPassStrictValidation(t *testing.T) {
	k := ankkatest.Start(t)
	for file, o := range map[string]client.Object{"deployment.yaml": &appsv1.Deployment{}, "settings.yaml": &corev1.ConfigMap{}} {
		manifest(t, file, o)
		if err := k.Admin.Create(t.Context(), o, client.DryRunAll, client.FieldValidation("Strict")); err != nil {
			t.Errorf("the API server rejected %s: %v", file, err)
		}
	}
}
