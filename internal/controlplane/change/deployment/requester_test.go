//go:build integration

package deployment_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
)

func TestDriftLendsNoRightsOfTheLastRunToItsRequester(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	w.setMetadata(w.namespace, "annotations", confine.GroupsAnnotation, "default")
	for _, c := range []struct{ name, namespace, refusal string }{
		{"granted", w.namespace, ""}, {"foreign", w.foreign, "is not granted"}, {"platform", w.platform, "belongs to the platform"},
	} {
		maps, query := w.client.CoreV1().ConfigMaps(c.namespace), "?id="+stacks+"/"+c.name
		w.token = w.tokens["root"]
		w.apply(c.name, stackBody(objectIn(c.namespace, "core/ConfigMap", `,"data":{"key":"applied"}`), ""), "succeeded")
		if _, err := maps.Patch(t.Context(), "x", types.MergePatchType, []byte(`{"data":{"key":"by-hand"}}`), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		if got := w.send("POST", arm.DriftCheckPath+query, "").raw; !strings.Contains(got, "by-hand") {
			t.Fatalf("%s: root's check got %s, want the value", c.name, got)
		}
		w.token = w.tokens["contributor"]
		listed, checked := w.send("GET", arm.DriftPath+query, "").raw, w.send("POST", arm.DriftCheckPath+query, "").raw
		if strings.Contains(listed, "by-hand") != (c.refusal == "") || strings.Contains(checked, "by-hand") != (c.refusal == "") {
			t.Errorf("%s: a Contributor got the list %s and the check %s", c.name, listed, checked)
		}
		repaired := w.send("POST", arm.DriftRepairPath+query, "").raw
		live, err := maps.Get(t.Context(), "x", metav1.GetOptions{})
		if err != nil || (live.Data["key"] == "applied") != (c.refusal == "") || !strings.Contains(repaired, c.refusal) {
			t.Errorf("%s: a Contributor's repair got %s, and left %v (%v)", c.name, repaired, live.Data, err)
		}
	}
}

func TestDeletionOfAStackLendsNoRightsOfItsWriter(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	w.assignNamespace(w.accounts, "Contributor")
	w.sendOwned("controller", w.accounts, "own", objectIn("", "core/ConfigMap", ""), "")
	w.token = w.tokens["contributor"]
	owner, _ := w.send("GET", stacks+"/own"+version, "").body["owner"].(map[string]any)
	uid, _ := owner["uid"].(string)
	w.must(403, "DELETE", stacks+"/own"+version, "", arm.HeaderOwnerUID, uid)

	w.token = w.tokens["root"]
	w.await(w.must(202, "DELETE", stacks+"/own"+version, "", arm.HeaderOwnerUID, uid).header.Get("Azure-AsyncOperation"))
	w.apply("of-root", stackBody(objectIn(w.platform, "core/ConfigMap", ""), ""), "succeeded")
	for _, c := range []struct{ who, want string }{{"plane-owner", "belongs to the platform"}, {"root", "Succeeded"}} {
		w.token = w.tokens[c.who]
		got := w.await(w.send("DELETE", group+ucp+"&cascade=true", "").header.Get("Azure-AsyncOperation"))
		_, err := w.client.CoreV1().ConfigMaps(w.platform).Get(t.Context(), "x", metav1.GetOptions{})
		if !strings.Contains(got.raw, c.want) || (err != nil) != (c.who == "root") {
			t.Errorf("the cascade of %s got %s, and the object of root's stack %v", c.who, got.raw, err)
		}
	}
}
