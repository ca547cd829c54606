//go:build integration

package adoption

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
)

func TestEveryKindGetsADerivedVariableThatItRefersTo(t *testing.T) {
	t.Parallel()
	const pod = `initContainers: [], containers: [{name: web, image: "app:1", envFrom: [], args: ["--mode=$(CONNECTION_REDIS_SSLMODE)"]}]`
	s := start(t)
	s.create(t, s.recipe("db"))
	for _, k := range kinds {
		c := s.applyWorkload(t, k, "", pod, radapp.ReasonReady).containers[0]
		got := s.env(t, *c.Container)["CONNECTION_REDIS_SSLMODE"]
		if name := c.jobSecret(); name != "" {
			got = string(s.secret(t, name).Data["CONNECTION_REDIS_SSLMODE"])
		}
		if got != "verify-full" {
			t.Errorf("%s has the sslmode %q, want verify-full", k.Kind, got)
		}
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
