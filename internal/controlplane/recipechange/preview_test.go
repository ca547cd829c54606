package recipechange

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestEffectOnAResourceIsThatOfItsMostSevereChange(t *testing.T) {
	with := func(actions ...recipe.Action) (p resource.RefreshPreview) {
		for _, action := range actions {
			p.Changes = append(p.Changes, recipe.Change{Action: action})
		}
		return p
	}
	for name, c := range map[string]struct {
		preview  resource.RefreshPreview
		effect   string
		dataLoss bool
	}{
		"not refreshed":        {resource.RefreshPreview{Skipped: "it is retained"}, arm.EffectSkip, false},
		"same inputs":          {resource.RefreshPreview{Unchanged: true}, arm.EffectNone, false},
		"same objects":         {with(recipe.ActionNone), arm.EffectNone, false},
		"only outputs":         {resource.RefreshPreview{Outputs: []string{"host"}}, arm.EffectUpdate, false},
		"new object":           {with(recipe.ActionNone, recipe.ActionCreate), arm.EffectUpdate, false},
		"changed object":       {with(recipe.ActionUpdate), arm.EffectUpdate, false},
		"unknown over changed": {with(recipe.ActionUpdate, recipe.ActionUnknown), arm.EffectUnknown, false},
		"retained object":      {with(recipe.ActionUnknown, recipe.ActionRetain), arm.EffectReplace, false},
		"replaced object":      {with(recipe.ActionReplace, recipe.ActionUnknown), arm.EffectReplace, true},
		"deleted object":       {with(recipe.ActionCreate, recipe.ActionDelete), arm.EffectReplace, true},
	} {
		if got := Forecast(t.Context(), c.preview); got.Effect != c.effect || got.DataLoss != c.dataLoss {
			t.Errorf("%s: effect %s with data loss %t, want %s and %t", name, got.Effect, got.DataLoss, c.effect, c.dataLoss)
		}
	}
}

func TestSummaryContainsNoSecret(t *testing.T) {
	const secret = "correct-horse-battery"
	ctx, _ := redact.With(t.Context())
	redact.Add(ctx, secret)
	got := Forecast(ctx, resource.RefreshPreview{
		Changes: []recipe.Change{{Address: "user[" + secret + "]", Paths: []string{"data." + secret}, Reason: "it names " + secret}},
		Outputs: []string{secret},
	})
	if text := fmt.Sprint(got); strings.Contains(text, secret) || !strings.Contains(text, "it names") {
		t.Errorf("the summary is %s, want the change without the secret", text)
	}
}

func TestSecondResourceThatCreatesAnObjectFails(t *testing.T) {
	object := func(id string, action recipe.Action) arm.ResourceForecast {
		return arm.ResourceForecast{Effect: arm.EffectUpdate, Objects: []arm.ObjectForecast{{ID: id, Action: string(action)}}}
	}
	resources := []arm.ResourceForecast{
		object("shared", recipe.ActionCreate), object("own", recipe.ActionCreate), object("shared", recipe.ActionUpdate),
		object("", recipe.ActionCreate), object("", recipe.ActionCreate), object("shared", recipe.ActionCreate),
	}
	failCollisions(resources)
	if i := slices.IndexFunc(resources, func(r arm.ResourceForecast) bool { return r.Effect == arm.EffectFail }); i != len(resources)-1 {
		t.Errorf("the first failure is at %d, want it only at the last resource: %v", i, resources)
	}
}
