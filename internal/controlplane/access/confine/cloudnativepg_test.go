package confine

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

func TestADatabaseClusterGetsNoMoreThanAPod(t *testing.T) {
	for text, refused := range map[string]bool{
		`spec: {instances: 3, securityContext: {runAsNonRoot: true}}`:                                      false,
		`spec: {securityContext: {privileged: true}}`:                                                      true,
		`spec: {seccompProfile: {type: Unconfined}}`:                                                       true,
		`spec: {serviceAccountName: radial-server}`:                                                        true,
		`metadata: {annotations: {cnpg.io/podPatch: "[]"}}`:                                                true,
		`spec: {managed: {services: {additional: [serviceTemplate: {spec: {externalIPs: [192.0.2.1]}}]}}}`: true,

		// Kubernetes drops a field in another letter case, so it must not hide the real one.
		`spec: {securityContext: {privileged: true}, securitycontext: null}`: true,
		`spec: {serviceAccountName: radial-server, serviceaccountname: pg}`:  true,
	} {
		a := extension.Access{Group: "postgresql.cnpg.io", Kind: "Cluster", Namespace: "shop", Name: "pg", Write: true}
		if err := yaml.Unmarshal([]byte(text), &a.Object); err != nil {
			t.Fatal(err)
		}
		if err := new(Policy).checkObject(a, false); core.IsCode(err, core.CodeForbidden) != refused {
			t.Errorf("%s: got %v, want a refusal: %t", text, err, refused)
		}
	}
}
