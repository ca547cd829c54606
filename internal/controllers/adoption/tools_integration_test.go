//go:build integration

package adoption

import (
	"encoding/json"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// threeWay applies a three-way merge patch of the old manifest, the new manifest and the live object, as Helm 3
// does.
func threeWay(t *testing.T, s *system, before, now string) {
	t.Helper()
	asJSON := func(text string) []byte {
		raw, err := yaml.YAMLToJSON([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	if before == "" {
		d := new(appsv1.Deployment)
		if err := json.Unmarshal(asJSON(now), d); err != nil {
			t.Fatal(err)
		}
		d.Namespace = s.ns
		if err := s.user.Create(t.Context(), d, kube.FieldOwner("helm")); err != nil {
			t.Fatal(err)
		}
		return
	}
	live := new(appsv1.Deployment)
	if err := s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: "web"}, live); err != nil {
		t.Fatal(err)
	}
	meta, err := strategicpatch.NewPatchMetaFromStruct(live)
	if err != nil {
		t.Fatal(err)
	}
	patch, err := strategicpatch.CreateThreeWayMergePatch(asJSON(before), asJSON(now), marshal(live), meta, true)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.user.Patch(t.Context(), live, kube.RawPatch(types.StrategicMergePatchType, patch), kube.FieldOwner("helm")); err != nil {
		t.Fatal(err)
	}
}
