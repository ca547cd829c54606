//go:build integration

package deployment_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestNullPropertiesOfATemplateAreAbsent(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	send := body(`{` + head + `,` + p.k8s() + `,"resources":{
	 "e":{"type":"Applications.Core/environments","apiVersion":"2023-10-01-preview","name":"e","tags":{"gone":null},"properties":{
		"compute":{"kind":"kubernetes","namespace":"` + p.namespace + `","identity":"[null()]"},"extensions":null,
		"recipes":{"Applications.Core/extenders":{"r":{"templateKind":"bicep","templatePath":"file:///none","parameters":{"kept":null}}}}}},
	 "c":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"c"},"data":{"a":"b","gone":"[null()]"}}}},
	 "outputs":{"all":{"type":"array","value":["[reference('e','2023-10-01-preview','full')]","[reference('c').data]"]}}}`)
	p.must(200, "POST", deployments+"/nulls/validate"+version, send)
	if got := p.must(200, "POST", deployments+"/nulls/whatIf"+version, send).raw; strings.Contains(got, "gone") {
		t.Errorf("the preview has a null property: %s", got)
	}
	p.deploy("nulls", send, core.StateSucceeded)
	got := p.must(200, "GET", deployments+"/nulls"+version, "").raw
	if strings.Contains(got, `"gone"`) || !strings.Contains(got, `"kept":null`) {
		t.Errorf("got %s, want no null but that of the recipe's parameter", got)
	}
}
