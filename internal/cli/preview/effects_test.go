package preview

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestEffectsNameEachObjectAndAreCounted(t *testing.T) {
	id := func(name string) string { return core.GroupID("g").Resource("Test.X/things", name).String() }
	object := func(namespace, action, reason string) arm.ObjectForecast {
		id := core.KubernetesID("local", namespace, "apps", "Deployment", "web")
		return arm.ObjectForecast{ID: id.String(), Action: action, Reason: reason}
	}
	var b strings.Builder
	var effects Effects
	effects.Write(&b, []arm.ResourceForecast{
		{ID: id("web"), Effect: arm.EffectReplace, Objects: []arm.ObjectForecast{object("new", "Create", ""), object("old", "Delete", "")}},
		{ID: id("db"), Effect: arm.EffectDelete, Objects: []arm.ObjectForecast{object("kept", "Retain", "it is kept")}},
		{ID: id("queue"), Effect: arm.EffectUnknown, Reason: "no time"},
		{Effect: arm.EffectReplace, DataLoss: true},
	})
	const want = `    for web (Test.X/things) in group g:
      + create new/web (apps/Deployment)
      - delete old/web (apps/Deployment)
    with the deletion of db (Test.X/things):
      > retain kept/web (apps/Deployment) (it is kept)
    for queue (Test.X/things) in group g:
      ? unknown: no time
    for a resource that you may not read:
      - objects are deleted or replaced
 In recipes and containers: 1 create, 2 delete, 1 retain, 1 unknown.`
	if got := b.String() + effects.Total(); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
