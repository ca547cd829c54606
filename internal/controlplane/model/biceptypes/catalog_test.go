package biceptypes

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
)

func TestEveryBuiltinTypeIsFoundByItsNamespace(t *testing.T) {
	for name := range manifest.SchemasOf(manifest.Builtin()...) {
		if found := builtinRadius().Resource(name) != nil; found == isNative(name) {
			t.Errorf("%s: found = %t, error = %v", name, found, builtinRadius().Err(name))
		}
	}
}

func TestKubernetesHasObjectsButNoLists(t *testing.T) {
	for name, want := range map[string]bool{
		"core/Secret@v1": true, "rbac.authorization.k8s.io/role@v1": true, "core/SecretList@v1": false, "apps/Deployment@v9": false,
	} {
		if got := builtinKubernetes().Resource(name) != nil; got != want {
			t.Errorf("%s: found = %t, want %t", name, got, want)
		}
	}
}

func BenchmarkFirstBuiltinType(b *testing.B) {
	for b.Loop() {
		Radius(manifest.BuiltinSchemas).Resource("Applications.Core/containers@2023-10-01-preview")
	}
}
