package run

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func TestWorkloadThatOnlyUsesARecipeIsToldToRenameTheAnnotation(t *testing.T) {
	for annotation, want := range map[string]string{
		"radapp.io/uses-db: db":              "rename it to radapp.io/connection-db",
		"radapp.io/uses-api: 'workload:api'": "add a connection",
	} {
		owners := workloadtest.Objects(t, "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, annotations: {"+annotation+"}}}")
		if err := lacksVariables(&pods.Subject{Owners: owners}); !strings.Contains(err.Error(), want) {
			t.Errorf("with %s: got %q, want %q", annotation, err, want)
		}
	}
}
