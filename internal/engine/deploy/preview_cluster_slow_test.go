//go:build integration && slow

package deploy

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// Each object is deployed or not, changed in the cluster or not, and changed in the template or not, all at random.
func TestPreviewAgreesWithFullDryRuns(t *testing.T) {
	forEachCaller(t, func(f *previewFixture, _ bool) {
		random, api := fuzztest.Rand(f), f.client.CoreV1().RESTClient()
		deployed, wanted := map[string]string{}, map[string]string{}
		var drifts []func()
		var deletions []string
		for n := range 16 * len(objectKinds) {
			k, name := objectKinds[n%len(objectKinds)], fmt.Sprint("o", n)
			patch := func(kind types.PatchType, body string) {
				drifts = append(drifts, func() { f.send(api.Patch(kind), k, name, body) })
			}
			group, kind, _ := strings.Cut(k.typ, "/")
			whole := fmt.Sprintf(`{"apiVersion":%q,"kind":%q,"metadata":{"name":%q},%s}`,
				strings.TrimPrefix(group+"/v1", "core/"), kind, name, k.body)
			deployed[name] = k.declare(name, k.body, "")
			wanted[name] = deployed[name]
			if n < len(objectKinds) {
				continue // One object of each kind is always unchanged.
			}
			switch random.IntN(12) {
			case 0:
				delete(deployed, name)
			case 1: // Another client has created it.
				delete(deployed, name)
				patch(types.ApplyYAMLPatchType, whole)
			case 2: // Another client shares its fields.
				patch(types.ApplyYAMLPatchType, whole)
			case 3:
				drifts = append(drifts, func() { f.send(api.Delete(), k, name, "{}") })
			case 4:
				patch(types.MergePatchType, []string{
					`{"metadata":{"labels":{"l":null}}}`, `{"metadata":{"labels":{"other":"1"}}}`, `{"metadata":{"labels":null}}`,
					`{"metadata":{"annotations":{"radapp.io/resource-id":"another owner"}}}`, `{"metadata":{"managedFields":[{}]}}`,
				}[random.IntN(5)])
			case 5, 6, 7:
				patch(types.StrategicMergePatchType, k.drifts[random.IntN(len(k.drifts))])
			}
			switch edit := k.edits[random.IntN(len(k.edits))]; random.IntN(12) {
			case 0:
				delete(wanted, name)
			case 1:
				delete(wanted, name)
				deletions = append(deletions, fmt.Sprintf(
					`{"import":"k","id":"/planes/Kubernetes/import.namespace/%s/type/%s%%2F%s/properties.metadata.name/%s"}`,
					f.namespace, group, kind, name))
			case 2:
				wanted[name] = k.declare(name, strings.Replace(k.body, edit[0], edit[1], 1), `"@options":{"onlyIfNotExists":[]},`)
			case 3, 4, 5, 6:
				wanted[name] = k.declare(name, strings.Replace(k.body, edit[0], edit[1], 1), "")
			}
		}
		f.mustDeploy(f.requestFor(deployed, ""))
		for _, drift := range drifts {
			drift()
		}

		more := `,"deletedResources":[` + strings.Join(deletions, ",") + `]`
		changes, err := f.agreedPreview(f.requestFor(wanted, more))
		if err != nil { // One refused object hides the changes of all others.
			for _, refused := range core.AsError(err).Details {
				delete(wanted, refused.Target)
			}
			changes, err = f.agreedPreview(f.requestFor(wanted, more))
			f.check(err)
		}
		if text := string(mustJSON(changes)); strings.Contains(text, secretCanary) || strings.Contains(text, "Y2FuYXJ5LXZhbHVl") {
			f.Errorf("the changes show the value of a Secret: %s", text)
		}
		if requests := f.requests.take(); requests["write"] > 0 {
			f.Errorf("got requests %v, want no writes", requests)
		}
	})
}
