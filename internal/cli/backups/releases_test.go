package backups

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestOnlyTheReleasesThatNothingRetriesAreNamed(t *testing.T) {
	const stalled = "status: {conditions: [{type: Stalled, status: 'True'}]}"
	for name, c := range map[string]struct {
		// revisions has the statuses of Helm's release shop-app, and flux the fields of a HelmRelease app.
		revisions, flux string
		removed         []string
		want            string
	}{
		"Helm still waits":          {revisions: "pending-install"},
		"Helm has timed out":        {revisions: "deployed failed", want: "Helm release shop-app in namespace shop has failed"},
		"Helm was repeated":         {revisions: "failed failed failed failed failed failed failed failed failed deployed"},
		"Helm has uninstalled":      {removed: []string{"db"}, want: "no longer has Recipe db"},
		"Flux tries again":          {revisions: "failed", flux: "spec: {targetNamespace: shop}", removed: []string{"db"}},
		"Flux has given up":         {revisions: "failed", flux: "spec: {releaseName: shop-app}, " + stalled, want: "app -n flux --reset"},
		"Flux has another release":  {revisions: "failed", flux: "spec: {}", want: "Helm release shop-app"},
		"a namespace without tools": {},
	} {
		r := releases{namespace: "shop", removed: c.removed}
		for i, status := range strings.Fields(c.revisions) {
			labels := map[string]string{"name": "shop-app", "version": fmt.Sprint(i + 1), "status": status}
			r.revisions = append([]metav1.PartialObjectMetadata{{ObjectMeta: metav1.ObjectMeta{Labels: labels}}}, r.revisions...)
		}
		if c.flux != "" {
			r.flux = make([]unstructured.Unstructured, 1)
			if err := yaml.Unmarshal([]byte("{kind: HelmRelease, metadata: {name: app, namespace: flux}, "+c.flux+"}"), &r.flux[0]); err != nil {
				t.Fatal(err)
			}
		}

		got := r.toRepeat()
		if len(got) != min(len(c.want), 1) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%s: got %q, want only %q", name, got, c.want)
		}
	}
}
